{{- with include "moldau.secretEnv" . | fromJson }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "moldau.name" $ }}-env
  labels: {{- include "moldau.labels" $ | nindent 4 }}
stringData: {{ toJson . }}
{{- end }}
