{{- /* Refuses the values that values.schema.json cannot, or could only without saying what to do. */ -}}
{{- $values := .Values }}

{{- if and (hasKey $values "enabled") (not $values.enabled) }}
{{- fail (printf "enabled is false, but only a parent chart can leave this one out: add `condition: %s.enabled` to its dependency" .Chart.Name) }}
{{- end }}

{{- /* Kubernetes appends 11 characters to a StatefulSet's name, in a label of at most 63. */}}
{{- if not (regexMatch "^[a-z]([a-z0-9-]{0,50}[a-z0-9])?$" (include "deposito.name" .)) }}
{{- fail (printf "the name %s must start with a letter, and have at most 52 letters, digits and hyphens: set fullnameOverride" (include "deposito.name" .)) }}
{{- end }}

{{- if and $values.rootKey.existingSecret (or $values.rootKey.user $values.rootKey.password) }}
{{- fail "rootKey.existingSecret gives the user and the password: remove rootKey.user and rootKey.password" }}
{{- end }}

{{- $passwords := dict }}
{{- with $values.rootKey.password }}{{ $_ := set $passwords "rootKey.password" . }}{{ end }}
{{- range $values.users }}
{{- if eq (hasKey . "password") (hasKey . "existingSecret") }}
{{- fail (printf "the user %s needs either password or existingSecret: set one of them" .name) }}
{{- end }}
{{- if hasKey . "password" }}{{ $_ := set $passwords (printf "the password of %s" .name) .password }}{{ end }}
{{- end }}
{{- /* The schema's error would print the password. */}}
{{- range $what, $password := $passwords }}
{{- if or (lt (len $password) 8) (regexMatch "\\p{Cc}|^\\s|\\s$" $password) }}
{{- fail (printf "%s must have 8 or more bytes, no control characters, and no space at either end" $what) }}
{{- end }}
{{- end }}

{{- range $list := list "buckets" "policies" "users" }}
{{- $seen := dict }}
{{- range get $values $list }}
{{- if hasKey $seen .name }}{{ fail (printf "%s has %s twice: keep one" $list .name) }}{{ end }}
{{- $_ := set $seen .name true }}
{{- end }}
{{- end }}

{{- if and $values.persistence.existingClaim (gt (mul $values.replicas $values.persistence.disks) 1) }}
{{- fail "persistence.existingClaim is one volume: set replicas and persistence.disks to 1" }}
{{- end }}

{{- if and $values.tls.insecureSkipVerify (not $values.tls.existingSecret) }}
{{- fail "tls.insecureSkipVerify does not turn on TLS: set tls.existingSecret" }}
{{- end }}

{{- range $port := list "s3" "console" }}
{{- $route := get $values.ingress $port }}
{{- if and $route.tlsSecret (not $route.host) }}
{{- fail (printf "ingress.%s has a tlsSecret, but no host: set ingress.%s.host" $port $port) }}
{{- end }}
{{- end }}

{{- range $name, $_ := $values.env }}
{{- if regexMatch "^(DEPOSITO_(ROOT_USER|ROOT_PASSWORD|JOIN_SECRET|ADMIN_TOKEN)|MINIO_(ROOT_USER|ROOT_PASSWORD|ACCESS_KEY|SECRET_KEY|VOLUMES))(_FILE)?$" $name }}
{{- fail (printf "env.%s is the chart's to set: use rootKey, clusterSecrets or persistence" $name) }}
{{- end }}
{{- end }}

{{- range $label, $_ := include "deposito.selector" . | fromYaml }}
{{- if hasKey $values.podLabels $label }}{{ fail (printf "podLabels has %s, which selects the pods: remove it" $label) }}{{ end }}
{{- end }}
