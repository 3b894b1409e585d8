{{- range $suffix, $pool := include "moldau.pools" . | fromYaml }}
{{- with dict "Values" $.Values "Release" $.Release "suffix" $suffix }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ print (include "moldau.name" .) $suffix | quote }}
  labels: {{- include "moldau.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "moldau.selector" . | nindent 6 }}
{{- end }}
{{- end }}
