{{/* At most 52 characters: a StatefulSet appends 11 to make a label of its pods. */}}
{{- define "fairway.name" -}}
{{- $name := ternary .Release.Name (printf "%s-fairway" .Release.Name) (contains "fairway" .Release.Name) -}}
{{- .Values.fullnameOverride | default $name | replace "." "-" | trunc 52 | trimSuffix "-" -}}
{{- end -}}

{{- define "fairway.selector" -}}
app.kubernetes.io/name: fairway
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end -}}

{{- define "fairway.labels" -}}
{{ include "fairway.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end -}}

{{- define "fairway.image" -}}
{{- with .Values.image.digest -}}
{{ $.Values.image.repository }}@{{ . }}
{{- else -}}
{{ printf "%s:%v" .Values.image.repository (.Values.image.tag | default .Chart.AppVersion) }}
{{- end -}}
{{- end -}}

{{/* The names that the cluster's DNS has for the status page. The kubelet replaces $(FAIRWAY_POD). */}}
{{- define "fairway.hosts" -}}
{{- $service := printf "%s-pods" (include "fairway.name" .) -}}
{{- $space := printf "%s.%s" $service .Release.Namespace -}}
{{- $names := list -}}
{{- range list $service $space (print $space ".svc") (print $space ".svc." (.Values.clusterDomain | default "cluster.local")) -}}
  {{- $names = concat $names (list . (print "$(FAIRWAY_POD)." .)) -}}
{{- end -}}
{{- join " " $names -}}
{{- end -}}
