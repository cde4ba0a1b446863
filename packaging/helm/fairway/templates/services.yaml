apiVersion: v1
kind: Service
metadata:
  name: {{ include "fairway.name" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "fairway.labels" . | nindent 4 }}
  {{- with .Values.service.annotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  {{- include "fairway.serviceSpec" (dict "own" (include "fairway.dnsSpec" .) "values" .Values.service) | nindent 2 }}
---
# The status page and the metrics need no token, so they stay inside the cluster.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "fairway.name" . }}-pods
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "fairway.labels" . | nindent 4 }}
    app.kubernetes.io/component: pods
spec:
  {{- include "fairway.serviceSpec" (dict "own" (include "fairway.podsSpec" .) "values" .Values.podsService) | nindent 2 }}
{{- if pick (include "fairway.settings" . | fromJson).ports "control" "cluster" }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ include "fairway.name" . }}-control
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "fairway.labels" . | nindent 4 }}
  {{- with .Values.controlService.annotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  {{- include "fairway.serviceSpec" (dict "own" (include "fairway.controlSpec" .) "values" .Values.controlService) | nindent 2 }}
{{- end }}
