{{- $urls := list }}
{{- range until (int .Values.replicas) }}
{{- $urls = append $urls (printf "%s://%s:9000" (include "deposito.scheme" $) (include "deposito.podHost" (list $ .))) }}
{{- end }}
apiVersion: v1
kind: Pod
metadata:
  {{- include "deposito.metadata" (list . "-test") | nindent 2 }}
    app.kubernetes.io/component: test
  annotations:
    helm.sh/hook: test
spec:
  activeDeadlineSeconds: 240
  {{- include "deposito.scriptPod" (dict "root" . "script" "test" "args" $urls "passwords" list) | nindent 2 }}
