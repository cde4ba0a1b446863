{{/* A pod that is missing or unscheduled is no target of Prometheus, so FairwayUnreachable cannot fire for it.
     The shared rules record the exceptions; only fairway-health-rules.yml has fairway:node_info:lost. */}}
{{- define "fairway.podRules" -}}
{{- $name := include "fairway.name" . -}}
name: {{ $name }}-pods
rules:
  {{- range until (int .Values.replicaCount) }}
  - alert: FairwayPodMissing
    expr: |
      absent(up{job="fairway", namespace="{{ $.Release.Namespace }}", instance="{{ $name }}-{{ . }}"})
      unless on (job, namespace, instance) (fairway:node_info:maintenance or fairway:node_info:lost)
    for: 3m
    labels: {severity: critical}
    annotations:
      summary: "The name server {{ $name }}-{{ . }} has no running pod."
      description: "To see why:\nkubectl describe -n {{ $.Release.Namespace }} statefulset/{{ $name }} pod/{{ $name }}-{{ . }}"
  {{- end }}
{{- end -}}
