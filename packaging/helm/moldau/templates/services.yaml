# Gives each pod its DNS name. The nodes must find each other before any of them is ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "moldau.name" . }}-nodes
  labels: {{- include "moldau.labels" . | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "moldau.allNodesSelector" . | nindent 4 }}
  ports:
    - {name: kafka, port: 9092}
    - {name: controller, port: 9093}
    {{- if include "moldau.secured" . }}
    - {name: internal, port: 9094}
    {{- end }}
    - {name: admin, port: 9404}
---
# The bootstrap address for clients.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "moldau.name" . | quote }}
  labels: {{- include "moldau.labels" . | nindent 4 }}
spec:
  selector: {{- include "moldau.selector" . | nindent 4 }}
  ports:
    - {name: kafka, port: 9092}
    {{- with include "moldau.registryPort" . }}
    - {name: schema-registry, port: {{ . }}, targetPort: schema-registry}  # by name, so that it skips pods that still lack the port
    {{- end }}
