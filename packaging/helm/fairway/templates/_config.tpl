{{/* The port of the first address of a `listen` that is reachable from outside the pod. */}}
{{- define "fairway.port" -}}
{{- $port := "" -}}
{{- range (kindIs "slice" .listen | ternary .listen (list .listen)) -}}
  {{- if and (not $port) (regexMatch `^(0\.0\.0\.0|\[::\]):[0-9]+$` (toString .)) -}}
    {{- $port = regexFind "[0-9]+$" . -}}
  {{- end -}}
{{- end -}}
{{- required (printf "config: a pod must listen on all addresses. Set %s.listen to [\"0.0.0.0:%d\"]" .section .example) $port -}}
{{- end -}}

{{/* Refuses settings that are unsafe with several pods. */}}
{{- define "fairway.checkReplicas" -}}
{{- $all := toJson (fromYaml .Values.config) -}}
{{- range .Values.files }}{{ $all = print $all (toJson (fromYaml .)) }}{{ end -}}
{{- range $key, $why := dict
      "hooks" "each pod would run them"
      "external_dns_token_file" "only one pod would receive the records"
      "cluster" "each node needs its own name and certificate" -}}
  {{- if contains (printf "%q:" $key) $all -}}
    {{- fail (printf "replicaCount must be 1 with `%s`, because %s. Install one release for each name server" $key $why) -}}
  {{- end -}}
{{- end -}}
{{- range prepend (values .Values.files) .Values.config -}}
  {{- if (fromYaml .).teams -}}
    {{- fail "replicaCount must be 1 with `teams`, because only one pod would receive a write. Install one release for each name server, with `cluster.etcd`" -}}
  {{- end -}}
{{- end -}}
{{- include "fairway.checkFollowers" . -}}
{{- end -}}

{{/*
Refuses to replace a configuration with the default of values.yaml, as an upgrade without --reuse-values would.
Such an upgrade also drops fullnameOverride, so the ConfigMap is found by its labels.
*/}}
{{- define "fairway.checkUpgrade" -}}
{{- $default := "dns: {listen: [\"0.0.0.0:5353\"]}\nhttp: {listen: [\"0.0.0.0:9553\"]}\n" -}}
{{- $selector := include "fairway.selector" . | fromYaml -}}
{{- if and .Release.IsUpgrade (eq (toString .Values.config) $default) -}}
  {{- range (lookup "v1" "ConfigMap" .Release.Namespace "").items -}}
    {{- $labels := pick (.metadata.labels | default dict) "app.kubernetes.io/name" "app.kubernetes.io/instance" -}}
    {{- $running := dig "data" "fairway.yaml" $default . -}}
    {{- if and (deepEqual $labels $selector) (not (deepEqual (fromYaml $running) (fromYaml $default))) -}}
      {{- fail (printf "this upgrade would replace the configuration of %s with the chart's default, which has no zone. Add --reuse-values, or repeat all values with --set-file config=fairway.yaml" $.Release.Name) -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- end -}}

{{/* The parts of `config` that the manifests need, as JSON: the ports, and the settings that only a restart applies. */}}
{{- define "fairway.settings" -}}
{{- if not (kindIs "string" .Values.config) -}}
  {{- fail "config must be the text of fairway.yaml. Write `config: |`, or use --set-file config=fairway.yaml" -}}
{{- end -}}
{{- $config := fromYaml .Values.config -}}
{{- with $config.Error }}{{ fail (printf "config is not valid YAML: %s" .) }}{{ end -}}
{{- if gt (int .Values.replicaCount) 1 }}{{ include "fairway.checkReplicas" . }}{{ end -}}
{{- $dns := $config.dns | default dict -}}
{{- $http := $config.http | default dict -}}
{{- $control := $config.control | default dict -}}
{{- $state := $config.state | default dict -}}
{{- if not (regexMatch "^/var/lib/fairway(/|$)" ($state.directory | default "/var/lib/fairway")) -}}
  {{- fail "config: the state volume is at /var/lib/fairway. Remove state.directory" -}}
{{- end -}}
{{- $ports := dict
      "dns" (include "fairway.port" (dict "section" "dns" "example" 5353 "listen" ($dns.listen | default "0.0.0.0:53")))
      "http" (include "fairway.port" (dict "section" "http" "example" 9553 "listen" $http.listen)) -}}
{{- with $control.listen -}}
  {{- $_ := set $ports "control" (include "fairway.port" (dict "section" "control" "example" 9554 "listen" .)) -}}
{{- end -}}
{{- with $config.cluster -}}
  {{- $node := ($config.node | default dict).name | default "" | toString -}}
  {{- $listen := .listen | default (print "0.0.0.0" (regexFind ":[0-9]+$" (dig "nodes" $node "url" "" . | trimSuffix "/"))) -}}
  {{- $_ := set $ports "cluster" (include "fairway.port" (dict "section" "cluster" "example" 9555 "listen" $listen)) -}}
{{- end -}}
{{- $restart := list $dns.listen $dns.threads $http.listen $control.socket $control.listen $state.directory $state.journal
      ($config.probes | default dict).threads ($config.log | default dict).format -}}
{{- toJson (dict "ports" $ports "restart" (toJson $restart) "socket" $control.socket) -}}
{{- end -}}
