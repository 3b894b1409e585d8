{{- /* After each installation and upgrade, this job runs `moldau apply` with the identity of the nodes. */}}
{{- if .Values.apply }}
{{- include "moldau.checkApply" (list "apply" .Values.apply) }}
{{- $name := include "moldau.name" . }}
{{- $labels := include "moldau.labels" (dict "Release" .Release "suffix" "-apply") }}
{{- $secrets := set (include "moldau.secrets" . | fromYaml) "/etc/moldau/apply" (print $name "-apply") }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}-apply
  labels: {{- $labels | nindent 4 }}
stringData:
  cluster.yaml: |
    {{- kindIs "string" .Values.apply | ternary .Values.apply (toYaml .Values.apply) | nindent 4 }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-apply
  labels: {{- $labels | nindent 4 }}
  annotations:
    helm.sh/hook: post-install,post-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-succeeded,hook-failed
spec:
  backoffLimit: 3  # a rolling restart may interrupt it
  activeDeadlineSeconds: 1800
  template:
    metadata:
      labels: {{- $labels | nindent 8 }}
        {{- with .Values.podLabels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      restartPolicy: Never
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
        - name: apply
          image: {{ .Values.image | quote }}
          imagePullPolicy: {{ .Values.imagePullPolicy }}
          env: {{- include "moldau.extraEnv" . | nindent 12 }}
          envFrom: {{ toJson .Values.extraEnvFrom }}
          resources: {requests: {cpu: 100m, memory: 64Mi}, limits: {memory: 512Mi}}
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          command:
            - bash
            - -c
            - |
              source /etc/kafka/docker/run
              servers=
              for id in {{ until (int .Values.replicas) | join " " }}; do
                host={{ $name }}-$id.{{ include "moldau.domain" . }}
                echo "waiting for $host"
                until timeout 10 wget -q -O /dev/null "http://$host:9404/ready" 2>/dev/null; do sleep 1; done
                servers+=${servers:+,}$host:{{ if include "moldau.secured" . }}9094{{ else }}9092{{ end }}
              done
              {{- include "moldau.nodeLogin" . | nindent 14 }}
              printf %s "$properties" |
                moldau apply /etc/moldau/apply/cluster.yaml --timeout 60 -b "$servers" --command-config /proc/self/fd/0
          volumeMounts:
            {{- range $index, $path := keys $secrets | sortAlpha }}
            - {name: secret-{{ $index }}, mountPath: {{ quote $path }}, readOnly: true}
            {{- end }}
      volumes:
        {{- range $index, $path := keys $secrets | sortAlpha }}
        - name: secret-{{ $index }}
          secret: {secretName: {{ get $secrets $path | quote }}, defaultMode: 288}
        {{- end }}
{{- end }}
