{{- /*
Stops an upgrade or a rollback that would take away a member of the cluster. A rollback renders nothing and runs the
hooks of its target, so every revision has this one. Under `kubectl apply` it could stop nothing.
*/ -}}
{{- if include "deposito.reachesCluster" . }}
{{- $name := include "deposito.name" . }}
{{- $replicas := int .Values.replicas }}
{{- $running := lookup "apps/v1" "StatefulSet" .Release.Namespace $name | dig "spec" "replicas" 0 | int }}
{{- $hook := include "deposito.hook" (ternary "pre-upgrade,pre-rollback" "pre-rollback" (lt $replicas $running)) | fromYaml }}
{{- $api := printf "%s:%d" (include "deposito.serviceHost" .) (int .Values.service.consolePort) }}
{{- $args := list .Release.Namespace $name (toString $replicas) $api (printf "%s:9001" (include "deposito.podHost" (list . $replicas))) }}
{{ include "deposito.job" (dict "root" . "name" "check-replicas" "script" "check-replicas" "isInline" true "args" $args "annotations" $hook "retries" 0 "keepSeconds" 86400) }}
{{- end }}
