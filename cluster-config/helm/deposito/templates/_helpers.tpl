{{/* The name of the StatefulSet and the Service, and the start of all other names. */}}
{{- define "deposito.name" -}}
{{- $own := ternary .Release.Name (printf "%s-deposito" .Release.Name) (contains "deposito" .Release.Name) -}}
{{- .Values.fullnameOverride | default $own -}}
{{- end }}

{{/* The labels by which the server's pods are selected. The pods of the job and the test have another component. */}}
{{- define "deposito.selector" -}}
app.kubernetes.io/name: deposito
app.kubernetes.io/instance: {{ .Release.Name | quote }}
app.kubernetes.io/component: server
{{- end }}

{{- define "deposito.labels" -}}
app.kubernetes.io/name: deposito
app.kubernetes.io/instance: {{ .Release.Name | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" }}
{{- end }}

{{/* Takes the root context and what follows the name. */}}
{{- define "deposito.metadata" -}}
{{- $root := first . -}}
name: {{ printf "%s%s" (include "deposito.name" $root) (last .) | quote }}
namespace: {{ $root.Release.Namespace | quote }}
labels:
  {{- include "deposito.labels" $root | nindent 2 }}
{{- end }}

{{- define "deposito.scheme" -}}
{{ if .Values.tls.existingSecret }}https{{ else }}http{{ end }}
{{- end }}

{{- define "deposito.serviceHost" -}}
{{ include "deposito.name" . }}.{{ .Release.Namespace }}.svc
{{- end }}

{{/* Takes the root context, and a pod's number or a range of them. */}}
{{- define "deposito.podHost" -}}
{{- $root := first . -}}
{{- $name := include "deposito.name" $root -}}
{{ $name }}-{{ last . }}.{{ $name }}-pods.{{ $root.Release.Namespace }}.svc.{{ $root.Values.clusterDomain }}
{{- end }}

{{/* Takes the first and the last number. */}}
{{- define "deposito.range" -}}
{{ if eq (first .) (last .) }}{{ first . }}{{ else }}{{ printf "{%d...%d}" (first .) (last .) }}{{ end }}
{{- end }}

{{- define "deposito.rootKeySecret" -}}
{{ .Values.rootKey.existingSecret | default (printf "%s-secrets" (include "deposito.name" .)) }}
{{- end }}

{{- define "deposito.clusterSecret" -}}
{{ .Values.clusterSecrets.existingSecret | default (printf "%s-secrets" (include "deposito.name" .)) }}
{{- end }}

{{- define "deposito.rootKeyVariables" -}}
- name: DEPOSITO_ROOT_USER
  valueFrom:
    secretKeyRef: { name: {{ include "deposito.rootKeySecret" . | quote }}, key: rootUser }
- name: DEPOSITO_ROOT_PASSWORD
  valueFrom:
    secretKeyRef: { name: {{ include "deposito.rootKeySecret" . | quote }}, key: rootPassword }
{{- end }}

{{/* The file for --config. An Ingress gives the public URLs, unless `config` names others. */}}
{{- define "deposito.config" -}}
{{- $urls := dict -}}
{{- with .Values.ingress.s3 }}{{ if .host }}{{ $_ := set $urls "s3" (dict "url" (include "deposito.ingressUrl" .)) }}{{ end }}{{ end -}}
{{- with .Values.ingress.console }}{{ if .host }}{{ $_ := set $urls "consoleUrl" (include "deposito.ingressUrl" .) }}{{ end }}{{ end -}}
{{- mergeOverwrite $urls .Values.config | toJson -}}
{{- end }}

{{- define "deposito.ingressUrl" -}}
{{ if .tlsSecret }}https{{ else }}http{{ end }}://{{ .host }}
{{- end }}

{{/* What all pods have in common. With `deposito.container`, it meets the restricted Pod Security Standard. */}}
{{- define "deposito.pod" -}}
automountServiceAccountToken: false
# Service links would add variables that start with DEPOSITO_.
enableServiceLinks: false
securityContext:
  runAsNonRoot: true
  {{- range $field, $id := .Values.podSecurityContext }}
  {{ $field }}: {{ int64 $id }}
  {{- end }}
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: { type: RuntimeDefault }
{{- with .Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
{{- range $field := list "nodeSelector" "tolerations" "priorityClassName" }}
{{- with get $.Values $field }}
{{ $field }}: {{ toJson . }}
{{- end }}
{{- end }}
{{- end }}

{{- define "deposito.container" -}}
image: {{ printf "%s:%s" .Values.image.repository (.Values.image.tag | default .Chart.AppVersion) | quote }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: { drop: [ALL] }
{{- end }}

{{/* The annotations of a Job that is a hook. Takes its events. Helm prints its log, which may have warnings. */}}
{{- define "deposito.hook" -}}
helm.sh/hook: {{ . }}
helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
helm.sh/hook-output-log-policy: hook-failed,hook-succeeded
{{- end }}

{{/* Empty under `helm template`, where the chart can look nothing up. */}}
{{- define "deposito.reachesCluster" -}}
{{ if lookup "batch/v1" "Job" .Release.Namespace "" }}true{{ end }}
{{- end }}

{{/*
A Job that runs a script. Takes name, annotations, retries and keepSeconds, and all that `deposito.scriptPod` takes.
Kubernetes cannot change a Job, so its name has a hash of its pod, and of `otherInputs`. A fixedName replaces that name.
*/}}
{{- define "deposito.job" -}}
{{- $labels := include "deposito.labels" .root }}
{{- $pod := include "deposito.scriptPod" . }}
{{- $stem := printf "%s-%s" (include "deposito.name" .root | trunc 39) .name }}
{{- $inputs := list $labels $pod .otherInputs }}
{{- $name := printf "%s-%.8s" $stem (toJson $inputs | sha256sum) }}
{{- $stored := lookup "batch/v1" "Job" .root.Release.Namespace $name }}
{{- /* A Job that has failed never runs again, so the next attempt needs another name. */}}
{{- range $stored | dig "status" "conditions" list }}
{{- if eq .type "Failed" }}{{ $name = printf "%s-%.8s" $stem (append $inputs $.root.Release.Revision | toJson | sha256sum) }}{{ end }}
{{- end }}
{{- /* `helm template --dry-run=server` renders revision 1 every time, so an equal name proves nothing there. */}}
{{- if and $stored (eq .root.Release.Revision 1) (not .root.Values.stableJobNames) }}
{{- $name = printf "%s-%s" $stem (randAlphaNum 8 | lower) }}
{{- end }}
{{- $name = .fixedName | default $name -}}
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}
  namespace: {{ quote .root.Release.Namespace }}
  labels:
    {{- $labels | nindent 4 }}
    app.kubernetes.io/component: {{ .name }}
  annotations: {{ toJson .annotations }}
spec:
  backoffLimit: {{ .retries }}
  # Ends a Job that waits for a Secret or a root key that is gone.
  activeDeadlineSeconds: 86400
  {{- if hasKey . "keepSeconds" }}
  ttlSecondsAfterFinished: {{ .keepSeconds }}
  {{- end }}
  {{- if and (include "deposito.reachesCluster" .root) (not (hasKey .annotations "helm.sh/hook")) }}
  {{- /* `helm upgrade --force` replaces the Job by this text, which fails if Kubernetes has generated its selector. */}}
  {{- $labels = printf "%s\njob-name: %s" $labels $name }}
  manualSelector: true
  selector:
    matchLabels: { job-name: {{ $name }} }
  {{- end }}
  template:
    metadata:
      labels:
        {{- $labels | nindent 8 }}
        app.kubernetes.io/component: {{ .script }}
    spec:
      {{- $pod | nindent 6 }}
{{- end }}

{{/*
The spec of a pod that runs a script of files/ with the root key. Takes root, script, args and passwords.
With isInline, the spec holds the script's text, for a pod that runs while the ConfigMap is still another revision's.
*/}}
{{- define "deposito.scriptPod" -}}
{{- $tls := .root.Values.tls -}}
{{- $verifies := and $tls.existingSecret (not $tls.insecureSkipVerify) -}}
{{ include "deposito.pod" .root }}
restartPolicy: Never
{{- with .root.Values.nodeAffinity }}
affinity:
  nodeAffinity: {{ toJson . }}
{{- end }}
containers:
  - name: {{ .script }}
    {{- include "deposito.container" .root | nindent 4 }}
    {{- if .isInline }}
    command: [bash, -c, {{ .root.Files.Get (printf "files/%s.sh" .script) | toJson }}, {{ .script }}]
    {{- else }}
    command: [bash, /etc/deposito/{{ .script }}.sh]
    {{- end }}
    args: {{ toJson .args }}
    env:
      {{- include "deposito.rootKeyVariables" .root | nindent 6 }}
      - { name: STORE_SCHEME, value: {{ include "deposito.scheme" .root }} }
      - { name: STORE_ADDRESS, value: "{{ include "deposito.serviceHost" .root }}:{{ .root.Values.service.s3Port }}" }
      - { name: MC_CONFIG_DIR, value: /etc/deposito }
      - { name: MC_INSECURE, value: {{ quote $tls.insecureSkipVerify }} }
    {{- /* The defaults are here, because --reuse-values ignores those of values.yaml that an earlier chart lacked. */}}
    {{- $resources := dict "requests" (dict "cpu" "100m" "memory" "128Mi") "limits" (dict "memory" "512Mi") }}
    resources: {{ mergeOverwrite $resources (.root.Values.jobResources | default dict) | toJson }}
    volumeMounts:
      - { name: files, mountPath: /etc/deposito, readOnly: true }
volumes:
  - name: files
    projected:
      sources:
        - configMap: { name: "{{ include "deposito.name" .root }}-set-up" }
        {{- range .passwords }}
        - secret: {{ toJson . }}
        {{- end }}
        {{- if $verifies }}
        - secret:
            name: {{ quote $tls.existingSecret }}
            items: [{ key: ca.crt, path: certs/CAs/ca.crt }]
        {{- end }}
{{- end }}
