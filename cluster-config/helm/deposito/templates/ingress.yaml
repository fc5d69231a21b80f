{{- range $port := list "s3" "console" }}
{{- $route := get $.Values.ingress $port }}
{{- if $route.host }}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  {{- include "deposito.metadata" (list $ (printf "-%s" $port)) | nindent 2 }}
  {{- with $.Values.ingress.annotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  {{- with $.Values.ingress.className }}
  ingressClassName: {{ quote . }}
  {{- end }}
  {{- with $route.tlsSecret }}
  tls:
    - { hosts: [{{ quote $route.host }}], secretName: {{ quote . }} }
  {{- end }}
  rules:
    - host: {{ quote $route.host }}
      http:
        paths:
          - path: /
            pathType: Prefix
            backend:
              service:
                name: {{ include "deposito.name" $ | quote }}
                port: { name: {{ $port }} }
{{- end }}
{{- end }}
