{{- /* A section that is missing, as after `helm upgrade --reuse-values` from an older chart, means the default. */}}
{{- if ne (toString (.Values.networkPolicy).enabled) "false" }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "moldau.name" . | quote }}
  labels: {{- include "moldau.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- include "moldau.allNodesSelector" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    # The release's own pods, which include its jobs, reach every port.
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/instance: {{ .Release.Name | quote }}
            matchExpressions:
              - {key: app.kubernetes.io/name, operator: In, values: [moldau, moldau-controller, moldau-apply, moldau-backup, moldau-check]}
    - from: {{ (.Values.networkPolicy).clients | default list | toJson }}
      ports:
        - port: 9092
        - port: 9404
        {{- with include "moldau.registryPort" . }}
        - port: {{ . }}
        {{- end }}
    {{- with .Values.externalListeners }}
    - ports:
        {{- range . }}
        - port: {{ int .port }}
        {{- end }}
    {{- end }}
{{- end }}
