{{- if (.Values.podMonitor).enabled }}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ include "moldau.name" . | quote }}
  labels: {{ merge (dict) (.Values.podMonitor.labels | default dict) (include "moldau.labels" . | fromYaml) | toJson }}
spec:
  selector:
    matchLabels: {{- include "moldau.allNodesSelector" . | nindent 6 }}
  podMetricsEndpoints:
    - port: admin
      path: /metrics
      {{- with .Values.podMonitor.interval }}
      interval: {{ quote . }}
      {{- end }}
{{- end }}
