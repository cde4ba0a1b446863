{{- $groups := list -}}
{{- if dig "shared" true .Values.prometheusRule -}}
  {{- $file := dig "healthOnly" false .Values.prometheusRule | ternary "fairway-health-rules.yml" "fairway-rules.yml" -}}
  {{- $groups = (.Files.Get $file | required (print "the chart lacks " $file) | fromYaml).groups -}}
{{- end -}}
{{- /* The rule relies on the labels that the chart's ServiceMonitor sets. */ -}}
{{- if and .Values.serviceMonitor.enabled (int .Values.replicaCount) -}}
  {{- $groups = append $groups (include "fairway.podRules" . | fromYaml) -}}
{{- end -}}
{{- if and .Values.prometheusRule.enabled $groups -}}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "fairway.name" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "fairway.labels" . | nindent 4 }}
    {{- with .Values.prometheusRule.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  {{- dict "groups" $groups | toYaml | nindent 2 }}
{{- end }}
