{{- /* The files of the set-up and the test, and the Jobs of the set-up. files/set-up.sh reads the entries by their names. */ -}}
{{- $name := include "deposito.name" . }}
{{- $own := dict }}
{{- $passwords := list }}
{{- /* These change with the passwords. A hash of the passwords would let those who see a Job's name guess them. */}}
{{- $passwordVersions := list }}
{{- /* By this checksum a Job tells whether the files are still its own. It is no secret, so it covers no password. */}}
{{- $inputs := list .Values.buckets .Values.policies .Values.withdrawRemoved }}
{{- range .Values.users }}{{ $inputs = append $inputs (omit . "password") }}{{ end }}
{{- $checksum := toJson $inputs | sha256sum }}
{{- /* A refused upgrade leaves the earlier Job. If the earlier values return, their Job needs another name. */}}
{{- $storedFiles := lookup "v1" "ConfigMap" .Release.Namespace (printf "%s-set-up" $name) }}
{{- $filesSince := toString .Release.Revision }}
{{- if eq $checksum (dig "data" "checksum" "" $storedFiles) }}
{{- $filesSince = dig "metadata" "annotations" "unchanged-since-revision" $filesSince $storedFiles }}
{{- end }}
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "deposito.metadata" (list . "-set-up") | nindent 2 }}
  annotations: { unchanged-since-revision: {{ quote $filesSince }} }
data:
  {{- (.Files.Glob "files/{connect,grants,set-up,test}.sh").AsConfig | nindent 2 }}
  checksum: {{ quote $checksum }}
  record.json: '{"Version":"2012-10-17","Statement":[{"Effect":"Deny","Action":["s3:*"],"Resource":["arn:aws:s3:::*"]}]}'
  {{- if .Values.withdrawRemoved }}
  withdraw-removed: "true"
  {{- end }}
  {{- range $index, $bucket := .Values.buckets }}
  bucket-{{ $index }}.name: {{ toJson .name }}
  {{- with .versioning }}
  bucket-{{ $index }}.versioning: {{ ternary "enable" "suspend" (eq . "enabled") }}
  {{- end }}
  {{- if hasKey . "public" }}
  bucket-{{ $index }}.anonymous: {{ ternary "download" "none" .public }}
  {{- end }}
  {{- end }}
  {{- range $index, $policy := .Values.policies }}
  policy-{{ $index }}.name: {{ toJson .name }}
  policy-{{ $index }}.json: {{ dict "Version" "2012-10-17" "Statement" .statements | toJson | toJson }}
  {{- end }}
  {{- range $index, $user := .Values.users }}
  user-{{ $index }}.name: {{ toJson .name }}
  user-{{ $index }}.policies: {{ join "," .policies | toJson }}
  {{- $path := printf "user-%d.password" $index }}
  {{- /* The Secret changes before the ConfigMap. With the index as key, a running Job could read another user's password. */}}
  {{- $key := sha256sum .name }}
  {{- $source := .existingSecret | default (dict "name" (printf "%s-users" $name) "key" $key) }}
  {{- /* Kubernetes stops refreshing a pod's files, and so the checksum, once a required key is gone. */}}
  {{- $passwords = append $passwords (dict "name" $source.name "optional" (not .existingSecret) "items" (list (dict "key" $source.key "path" $path))) }}
  {{- /* The manifests of applications may name a password by its index, so the Secret has both keys. */}}
  {{- with .password }}{{ $own = merge $own (dict $key (b64enc .) $path (b64enc .)) }}{{ end }}
  {{- with .existingSecret }}
  {{- $version := lookup "v1" "Secret" $.Release.Namespace .name | dig "metadata" "resourceVersion" "" }}
  {{- /* A parent chart may change that Secret in this very upgrade. */}}
  {{- $passwordVersions = append $passwordVersions (ternary $version $.Release.Revision $.Chart.IsRoot) }}
  {{- end }}
  {{- end }}
{{- with $own }}
{{- $stored := lookup "v1" "Secret" $.Release.Namespace (printf "%s-users" $name) }}
{{- $since := toString $.Release.Revision }}
{{- if deepEqual . $stored.data }}{{ $since = dig "metadata" "annotations" "unchanged-since-revision" $since $stored }}{{ end }}
{{- $passwordVersions = append $passwordVersions $since }}
---
apiVersion: v1
kind: Secret
metadata:
  {{- include "deposito.metadata" (list $ "-users") | nindent 2 }}
  annotations: { unchanged-since-revision: {{ quote $since }} }
data:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- if or .Values.buckets .Values.policies .Values.users .Values.withdrawRemoved }}
{{- /* It retries, because the pod that answers may be stopped by the same upgrade. */}}
{{- $job := dict "root" . "script" "set-up" "args" (list $checksum) "passwords" $passwords "otherInputs" (list $filesSince $passwordVersions) "retries" 3 }}
{{- /* Under `kubectl apply`, earlier Jobs stay and changed passwords cannot be seen. Only a new name is sure to run. */}}
{{- if not (or (include "deposito.reachesCluster" .) .Values.stableJobNames) }}
{{- $_ := set $job "otherInputs" (randAlphaNum 16) }}
{{- end }}
---
{{- /*
An ordinary Job runs while Helm waits for an application that needs its bucket. It stays for a day, because Helm cannot
wait for an object that is gone. Argo CD runs it at each sync, as its hook. Flux would take its deletion for drift.
*/}}
{{- $annotations := dict "argocd.argoproj.io/hook" "Sync" "argocd.argoproj.io/hook-delete-policy" "HookSucceeded" "helm.toolkit.fluxcd.io/driftDetection" "disabled" }}
{{ include "deposito.job" (merge (dict "name" "set-up" "annotations" $annotations "keepSeconds" 86400) $job) }}
---
{{- /*
Helm does not wait for an ordinary Job. This hook repeats the set-up, so that Helm succeeds only once the values hold.
Under Helm, a failed one stays with its log. Otherwise it goes soon, so that the next `kubectl apply` creates it again.

A hook outlives an upgrade that timed out, and could undo the rollback. Helm deletes it only for a hook of the same name.
`kubectl apply` cannot replace a Job, so the name is fixed only if Helm itself reaches the cluster.
*/}}
{{- $hook := include "deposito.hook" "post-install,post-upgrade,post-rollback" | fromYaml }}
{{- $confirm := merge (dict "name" "confirm" "annotations" $hook) $job }}
{{- if include "deposito.reachesCluster" . }}
{{- $_ := set $confirm "fixedName" (printf "%s-set-up" $name) }}
{{- else if .Values.stableJobNames }}
{{- $_ := set $confirm "keepSeconds" 0 }}
{{- /* Argo CD waits for the first Job, and could miss the end of this one. */}}
{{- $_ := set $hook "argocd.argoproj.io/hook" "Skip" }}
{{- else }}
{{- $_ := set $confirm "keepSeconds" 60 }}
{{- end }}
{{ include "deposito.job" $confirm }}
{{- end }}
