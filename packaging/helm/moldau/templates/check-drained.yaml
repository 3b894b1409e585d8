{{- /* Before `replicas` is lowered, this pod fails the upgrade unless each removed broker reports that it has no replica. */}}
{{- $name := include "moldau.name" . }}
{{- $installed := lookup "apps/v1" "StatefulSet" .Release.Namespace $name | dig "spec" "replicas" 0 | int }}
{{- if gt $installed (int .Values.replicas) }}
apiVersion: v1
kind: Pod
metadata:
  name: {{ $name }}-check-drained
  labels: {{- include "moldau.labels" (dict "Release" .Release "suffix" "-check") | nindent 4 }}
    {{- with .Values.podLabels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  annotations:
    helm.sh/hook: pre-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
spec:
  restartPolicy: Never
  automountServiceAccountToken: false
  {{- /* The upgrade may change these, but its objects do not exist yet. */}}
  {{- with (lookup "apps/v1" "StatefulSet" .Release.Namespace $name).spec.template.spec }}
  {{- pick . "serviceAccountName" "imagePullSecrets" "nodeSelector" "tolerations" "securityContext" | toYaml | nindent 2 }}
  containers:
    - name: check
      {{- pick (first .containers) "image" "imagePullPolicy" "securityContext" | toYaml | nindent 6 }}
  {{- end }}
      resources: {limits: {cpu: 100m, memory: 64Mi}}
      command:
        - bash
        - -c
        - |
          for id in {{ untilStep (int .Values.replicas) $installed 1 | join " " }}; do
            if ! count=$(timeout 20 wget -q -O - "http://{{ $name }}-$id.{{ include "moldau.domain" . }}:9404/replicas"); then
              echo "Broker $id does not report its replicas. If it is lost, run 'moldau broker decommission $id' and upgrade with --no-hooks."
              exit 1
            elif [ "$count" != 0 ]; then
              echo "Broker $id still holds $count replicas. Run 'moldau broker decommission $id --drain-only' and repeat the upgrade."
              exit 1
            fi
          done
{{- end }}
