{{- $secret := include "moldau.configIsSecret" . -}}
apiVersion: v1
kind: {{ if $secret }}Secret{{ else }}ConfigMap{{ end }}
metadata:
  name: {{ include "moldau.name" . | quote }}
  labels: {{- include "moldau.labels" . | nindent 4 }}
{{ if $secret }}stringData{{ else }}data{{ end }}:
  server.properties: |
    {{- include "moldau.properties" . | trim | nindent 4 }}
