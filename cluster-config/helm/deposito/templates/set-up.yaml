{{- /* The files of the job and the test, and the job. files/set-up.sh reads the entries by their names. */ -}}
{{- $name := include "deposito.name" . }}
{{- $own := dict }}
{{- $passwords := list }}
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "deposito.metadata" (list . "-set-up") | nindent 2 }}
data:
  {{- (.Files.Glob "files/*.sh").AsConfig | nindent 2 }}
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
  {{- $source := .existingSecret | default (dict "name" (printf "%s-users" $name) "key" $path) }}
  {{- $passwords = append $passwords (dict "name" $source.name "items" (list (dict "key" $source.key "path" $path))) }}
  {{- with .password }}{{ $_ := set $own $path (b64enc .) }}{{ end }}
  {{- end }}
{{- with $own }}
---
apiVersion: v1
kind: Secret
metadata:
  {{- include "deposito.metadata" (list $ "-users") | nindent 2 }}
data:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- if or .Values.buckets .Values.policies .Values.users }}
---
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "deposito.metadata" (list . "-set-up") | nindent 2 }}
  annotations:
    helm.sh/hook: post-install,post-upgrade
    # A job that has failed stays, with its log.
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  # The pod that answers may be stopped by the same upgrade.
  backoffLimit: 3
  template:
    metadata:
      labels:
        {{- include "deposito.labels" . | nindent 8 }}
        app.kubernetes.io/component: set-up
    spec:
      {{- include "deposito.scriptPod" (dict "root" . "script" "set-up" "args" list "passwords" $passwords) | nindent 6 }}
{{- end }}
