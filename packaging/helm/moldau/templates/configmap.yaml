apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "moldau.name" . }}
  labels: {{- include "moldau.labels" . | nindent 4 }}
data:
  server.properties: |
    {{- include "moldau.properties" . | trim | nindent 4 }}
