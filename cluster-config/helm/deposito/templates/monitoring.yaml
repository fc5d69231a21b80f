{{- $metadata := include "deposito.metadata" (list . "") | fromYaml }}
{{- $metadata = mergeOverwrite $metadata (dict "labels" .Values.monitoring.labels) }}
{{- if .Values.monitoring.serviceMonitor }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  {{- toYaml $metadata | nindent 2 }}
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: deposito
      app.kubernetes.io/instance: {{ .Release.Name | quote }}
      app.kubernetes.io/component: pods
  endpoints:
    - port: console
      path: /metrics
      scheme: {{ include "deposito.scheme" . }}
      interval: {{ .Values.monitoring.interval }}
      # Unlike the root key, the admin token also works while the cluster has no majority.
      authorization:
        credentials: { name: {{ include "deposito.clusterSecret" . | quote }}, key: adminToken }
      {{- if .Values.tls.insecureSkipVerify }}
      tlsConfig: { insecureSkipVerify: true }
      {{- else if .Values.tls.existingSecret }}
      tlsConfig:
        serverName: {{ include "deposito.serviceHost" . }}
        ca:
          secret: { name: {{ quote .Values.tls.existingSecret }}, key: ca.crt }
      {{- end }}
      relabelings:
        # The alert rules need one job for each cluster, whose name starts with "deposito".
        - { action: replace, targetLabel: job, replacement: "deposito/{{ .Release.Namespace }}/{{ $metadata.name }}" }
        # A pod's address changes at each restart.
        - { action: replace, targetLabel: instance, sourceLabels: [__meta_kubernetes_pod_name] }
{{- end }}
{{- if .Values.monitoring.alertRules }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  {{- toYaml $metadata | nindent 2 }}
spec:
  {{- .Files.Get "files/alerts.yaml" | nindent 2 }}
{{- end }}
