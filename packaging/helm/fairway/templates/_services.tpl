{{/* The spec of a Service: each key of the `spec` in `values` replaces that of the YAML text `own`. */}}
{{- define "fairway.serviceSpec" -}}
{{- $spec := fromYaml .own -}}
{{- range $key, $value := (.values | default dict).spec }}{{ $_ := set $spec $key $value }}{{ end -}}
{{- toYaml $spec -}}
{{- end -}}

{{- define "fairway.dnsSpec" -}}
{{- $type := (.Values.service.spec | default dict).type | default .Values.service.type -}}
type: {{ $type }}
{{- if ne $type "ClusterIP" }}
externalTrafficPolicy: {{ .Values.service.externalTrafficPolicy }}
{{- end }}
{{- with .Values.service.loadBalancerIP }}
loadBalancerIP: {{ toJson . }}
{{- end }}
selector:
  {{- include "fairway.selector" . | nindent 2 }}
ports:
  - {name: dns-udp, port: 53, targetPort: dns-udp, protocol: UDP}
  - {name: dns-tcp, port: 53, targetPort: dns-tcp, protocol: TCP}
{{- end -}}

{{- define "fairway.podsSpec" -}}
clusterIP: None
publishNotReadyAddresses: true
selector:
  {{- include "fairway.selector" . | nindent 2 }}
ports:
  - {name: http, port: {{ (include "fairway.settings" . | fromJson).ports.http }}, targetPort: http}
{{- end -}}

{{/* Operators, ExternalDNS and the other nodes must reach a pod that is not ready yet. */}}
{{- define "fairway.controlSpec" -}}
type: {{ .Values.controlService.type }}
{{- with .Values.controlService.loadBalancerSourceRanges }}
loadBalancerSourceRanges: {{ toJson . }}
{{- end }}
publishNotReadyAddresses: true
selector:
  {{- include "fairway.selector" . | nindent 2 }}
ports:
  {{- range $name, $port := pick (include "fairway.settings" . | fromJson).ports "control" "cluster" }}
  - {name: {{ $name }}, port: {{ $port }}, targetPort: {{ $name }}}
  {{- end }}
{{- end -}}
