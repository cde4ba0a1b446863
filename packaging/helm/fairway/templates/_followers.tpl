{{/*
The required checks of `expression`, as words: "elects" for Sentinel and MongoDB, and "role" for any other check that may
report a primary. `checks` has the named ones.
*/}}
{{- define "fairway.roleSources" -}}
{{- $e := .expression -}}
{{- $parts := list -}}
{{- if kindIs "string" $e -}}
  {{- $parts = list (get .checks $e | default (dict "type" "exec")) -}}
{{- else if kindIs "slice" $e -}}
  {{- $parts = $e -}}
{{- else if and (kindIs "map" $e) (ne (toString $e.required) "false") -}}
  {{- $type := toString $e.type -}}
  {{- $hasRole := or (has $type (list "postgres" "patroni" "mysql" "exec" "push")) (contains `"role"` (toJson $e.facts)) -}}
  {{- if or (eq $type "mongodb") (and (eq $type "redis") (eq (toString $e.mode) "sentinel")) -}}
    {{- "elects " -}}
  {{- else if and $hasRole (not (has (toString $e.role) (list "any" "standby"))) -}}
    {{- "role " -}}
  {{- end -}}
  {{- $parts = values (pick $e "check" "all" "any" "of" "not") -}}
{{- end -}}
{{- range $parts }}{{ include "fairway.roleSources" (dict "expression" . "checks" $.checks) }}{{ end -}}
{{- end -}}

{{/*
Refuses `follow: primary` in several pods, which share no state. Sentinel and MongoDB demote a replaced primary themselves, so
every pod finds the same one. Templates count as services, because Kubernetes objects may use them.
*/}}
{{- define "fairway.checkFollowers" -}}
{{- $all := dict "checks" dict "templates" dict "services" dict -}}
{{- range prepend (values .Values.files) .Values.config -}}
  {{- $file := fromYaml . -}}
  {{- range $section, $entries := $all -}}
    {{- if kindIs "map" (get $file $section) }}{{ $_ := merge $entries (get $file $section) }}{{ end -}}
  {{- end -}}
{{- end -}}
{{- range list $all.services $all.templates -}}
  {{- range $name, $own := . -}}
    {{- $service := deepCopy (get $all.templates (toString ($own | default dict).use) | default dict) -}}
    {{- range $key, $value := $own }}{{ $_ := set $service $key $value }}{{ end -}}
    {{- if and $service.stateful (kindIs "map" $service.policy) (contains `"follow":` (toJson $service.policy)) -}}
      {{- $sources := include "fairway.roleSources" (dict "expression" $service.stateful "checks" $all.checks) -}}
      {{- if or (contains "role" $sources) (not (contains "elects" $sources)) -}}
        {{- fail (printf "replicaCount must be 1 with `follow: primary` in %s, because a pod that returns from an outage would send clients to the replaced primary. Install one release for each name server, and link them with `cluster`" $name) -}}
      {{- end -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- end -}}
