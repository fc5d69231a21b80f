# Gives each pod a name. The pods need these names to become ready, so they resolve before that.
apiVersion: v1
kind: Service
metadata:
  {{- include "deposito.metadata" (list . "-pods") | nindent 2 }}
    app.kubernetes.io/component: pods
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    {{- include "deposito.selector" . | nindent 4 }}
  ports:
    - { name: s3, port: 9000, targetPort: s3 }
    - { name: console, port: 9001, targetPort: console }
    {{- range until (int .Values.persistence.disks) }}
    - { name: peer-{{ add1 . }}, port: {{ add 19000 . }} }
    {{- end }}
---
# For clients. It routes to the pods that are ready.
apiVersion: v1
kind: Service
metadata:
  {{- include "deposito.metadata" (list . "") | nindent 2 }}
  {{- with .Values.service.annotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  type: {{ .Values.service.type }}
  selector:
    {{- include "deposito.selector" . | nindent 4 }}
  ports:
    {{- $scheme := include "deposito.scheme" . }}
    - { name: s3, port: {{ .Values.service.s3Port }}, targetPort: s3, appProtocol: {{ $scheme }} }
    - { name: console, port: {{ .Values.service.consolePort }}, targetPort: console, appProtocol: {{ $scheme }} }
