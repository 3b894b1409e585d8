{{- /* Runs `moldau backup run` with the identity of the nodes. */}}
{{- if (.Values.backup).enabled }}
{{- $name := include "moldau.name" . }}
{{- $pool := dict "Release" .Release "suffix" "-backup" }}
{{- $labels := include "moldau.labels" $pool }}
{{- $store := required "backup.enabled needs backup.secretName, a Secret with the file store.properties." .Values.backup.secretName }}
{{- $secrets := set (include "moldau.secrets" . | fromYaml) "/etc/moldau/backup" $store }}
{{- $servers := list }}
{{- range until (int .Values.replicas) }}
{{- $servers = append $servers (printf "%s-%d.%s:%s" $name . (include "moldau.domain" $) (empty (include "moldau.secured" $) | ternary "9092" "9094")) }}
{{- end }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}-backup
  labels: {{- $labels | nindent 4 }}
spec:
  replicas: 1
  strategy: {type: Recreate}  # two processes would keep stopping each other
  selector:
    matchLabels: {{- include "moldau.selector" $pool | nindent 6 }}
  template:
    metadata:
      labels: {{- $labels | nindent 8 }}
        {{- with .Values.podLabels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      {{- if or (.Values.serviceAccount).create (.Values.serviceAccount).name }}
      serviceAccountName: {{ .Values.serviceAccount.name | default $name | quote }}
      {{- else }}
      serviceAccountName: default  # if the field were only removed, Kubernetes would keep the former account
      {{- end }}
      automountServiceAccountToken: false
      enableServiceLinks: false
      imagePullSecrets: {{ toJson .Values.imagePullSecrets }}
      nodeSelector: {{ toJson .Values.nodeSelector }}
      tolerations: {{ toJson .Values.tolerations }}
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ quote . }}
      {{- end }}
      securityContext: {{ include "moldau.podSecurityContext" . }}
      containers:
        - name: backup
          image: {{ .Values.image | quote }}
          imagePullPolicy: {{ .Values.imagePullPolicy }}
          env:
            - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
            {{- include "moldau.extraEnv" . | nindent 12 }}
          envFrom: {{ toJson .Values.extraEnvFrom }}
          ports:
            - {name: metrics, containerPort: 9405}
          resources: {{ toJson .Values.backup.resources }}
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          command:
            - bash
            - -c
            - |
              source /etc/kafka/docker/run
              {{- include "moldau.nodeLogin" . | nindent 14 }}
              exec moldau backup run /etc/moldau/backup/store.properties --metrics "[$POD_IP]:9405"
                {{- with .Values.backup.keep }} --keep {{ include "moldau.shellWord" . }}{{ end }}
                {{- range .Values.backup.extraArgs }} {{ include "moldau.shellWord" . }}{{ end }} \
                -b {{ join "," $servers }} --command-config /proc/self/fd/0 <<<"$properties"
          volumeMounts:
            {{- range $index, $path := keys $secrets | sortAlpha }}
            - {name: secret-{{ $index }}, mountPath: {{ quote $path }}, readOnly: true}
            {{- end }}
      volumes:
        {{- range $index, $path := keys $secrets | sortAlpha }}
        - name: secret-{{ $index }}
          secret: {secretName: {{ get $secrets $path | quote }}, defaultMode: 288}
        {{- end }}
{{- if (.Values.podMonitor).enabled }}
---
# A job of its own, because the alert rules expect only nodes in the cluster's job.
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ $name }}-backup
  labels: {{ merge (dict) (.Values.podMonitor.labels | default dict) (fromYaml $labels) | toJson }}
spec:
  selector:
    matchLabels: {{- include "moldau.selector" $pool | nindent 6 }}
  podMetricsEndpoints:
    - port: metrics
      path: /metrics
      {{- with .Values.podMonitor.interval }}
      interval: {{ quote . }}
      {{- end }}
{{- end }}
{{- end }}
