{{- range $suffix, $pool := include "moldau.pools" . | fromYaml }}
{{- with dict "Values" $.Values "Release" $.Release "Files" $.Files "suffix" $suffix }}
{{- $onlyBrokers := and (not (empty (.Values.separateControllers).enabled)) (not $suffix) }}
{{- $canSpare := ternary (ge (int .Values.replicas) 2) (ge (int .Values.controllers) 3) $onlyBrokers }}
{{- $wait := ternary (int .Values.safeToStopWaitSeconds) 0 $canSpare -}}
{{- $secrets := include "moldau.secrets" . | fromYaml -}}
{{- $joinsKeyStore := and (.Values.tls).secretName (not (.Values.tls).combinedKey) }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ print (include "moldau.name" .) $suffix | quote }}
  labels: {{- include "moldau.labels" . | nindent 4 }}
spec:
  serviceName: {{ include "moldau.name" . }}-nodes
  replicas: {{ $pool.replicas }}
  podManagementPolicy: Parallel  # no pod is ready before a majority of the controllers runs
  selector:
    matchLabels: {{- include "moldau.selector" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "moldau.labels" . | nindent 8 }}
        {{- if (.Values.separateControllers).enabled }}
        app.kubernetes.io/part-of: moldau
        {{- end }}
        {{- with .Values.podLabels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      annotations:
        checksum/config: {{ include "moldau.checksum" (list (include "moldau.properties" .) $) | quote }}
        {{- with include "moldau.secretEnv" . | fromJson }}
        checksum/env: {{ include "moldau.checksum" (list (toJson .) $) | quote }}
        {{- end }}
        {{- with .Values.podAnnotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      {{- if or (.Values.serviceAccount).create (.Values.serviceAccount).name }}
      serviceAccountName: {{ .Values.serviceAccount.name | default (include "moldau.name" .) | quote }}
      {{- else }}
      serviceAccountName: default  # if the field were only removed, Kubernetes would keep the former account
      {{- end }}
      automountServiceAccountToken: false
      enableServiceLinks: false  # a service named kafka would add KAFKA_* variables
      terminationGracePeriodSeconds: {{ add $wait .Values.terminationGracePeriodSeconds }}
      imagePullSecrets: {{ toJson .Values.imagePullSecrets }}
      nodeSelector: {{ toJson $pool.nodeSelector }}
      tolerations: {{ toJson $pool.tolerations }}
      {{- if $pool.affinity }}
      affinity: {{ toJson $pool.affinity }}
      {{- else }}
      affinity:
        podAntiAffinity:
          {{- if not .Values.shareMachines }}
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {{- include "moldau.selector" . | nindent 18 }}
          {{- else }}
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {{- include "moldau.selector" . | nindent 20 }}
          {{- end }}
      {{- end }}
      {{- if (.Values.rack).enabled }}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: {{ (.Values.rack).topologyKey | quote }}
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{- include "moldau.selector" . | nindent 14 }}
      {{- end }}
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ quote . }}
      {{- end }}
      securityContext: {{ include "moldau.podSecurityContext" . }}
      containers:
        - name: moldau
          image: {{ .Values.image | quote }}
          imagePullPolicy: {{ .Values.imagePullPolicy }}
          command:
            - bash
            - -c
            - |
              {{- include "moldau.start" . | nindent 14 }}
          env:
            - {name: NODE_NAME, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
            {{- if .Values.externalListeners }}
            - {name: HOST_IP, valueFrom: {fieldRef: {fieldPath: status.hostIP}}}
            {{- end }}
            {{- if (.Values.rack).enabled }}
            - {name: RACK, valueFrom: {fieldRef: {fieldPath: "metadata.labels['{{ (.Values.rack).topologyKey }}']"}}}
            {{- end }}
            {{- include "moldau.extraEnv" . | nindent 12 }}
          envFrom: {{ toJson .Values.extraEnvFrom }}
          ports:
            - {name: kafka, containerPort: 9092}
            - {name: controller, containerPort: 9093}
            {{- if include "moldau.secured" . }}
            - {name: internal, containerPort: 9094}
            {{- end }}
            - {name: admin, containerPort: 9404}
            {{- with include "moldau.registryPort" . }}
            - {name: schema-registry, containerPort: {{ . }}}
            {{- end }}
            {{- range ternary .Values.externalListeners list (not $suffix) }}
            - {name: {{ quote .name }}, containerPort: {{ int .port }}}
            {{- end }}
          startupProbe:
            httpGet: {path: /live, port: admin}
            periodSeconds: 2
            timeoutSeconds: 10
            failureThreshold: 150
          livenessProbe:
            httpGet: {path: /live, port: admin}
            timeoutSeconds: 10
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /ready, port: admin}
            periodSeconds: 2
            timeoutSeconds: 5
          {{- if gt $wait 0 }}
          # A rolling update goes on as soon as the previous pod is ready, which is before its replicas are back in the ISR.
          lifecycle:
            preStop:
              exec:
                command:
                  - sh
                  - -c
                  - timeout {{ $wait }} sh -c 'until wget -q -O /dev/null http://127.0.0.1:9404/safe-to-stop; do sleep 1; done' || true
          {{- end }}
          resources: {{ toJson $pool.resources }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /var/lib/kafka/data}
            - {name: config, mountPath: /mnt/shared/config, readOnly: true}
            {{- if $joinsKeyStore }}
            - {name: keystore, mountPath: /etc/moldau/keystore}
            {{- end }}
            {{- range $index, $path := keys $secrets | sortAlpha }}
            - {name: secret-{{ $index }}, mountPath: {{ quote $path }}, readOnly: true}
            {{- end }}
            {{- range .Values.extraVolumeMounts }}
            - {{ toJson . }}
            {{- end }}
      # Mode 288 is 0440: the node reads the files through fsGroup.
      volumes:
        {{- if $joinsKeyStore }}
        - {name: keystore, emptyDir: {medium: Memory, sizeLimit: 4Mi}}
        {{- end }}
        - name: config
          {{- if include "moldau.configIsSecret" . }}
          secret: {secretName: {{ include "moldau.name" . | quote }}, defaultMode: 288}
          {{- else }}
          configMap: {name: {{ include "moldau.name" . | quote }}, defaultMode: 288}
          {{- end }}
        {{- range $index, $path := keys $secrets | sortAlpha }}
        - name: secret-{{ $index }}
          secret: {secretName: {{ get $secrets $path | quote }}, defaultMode: 288}
        {{- end }}
        {{- range .Values.extraVolumes }}
        - {{ toJson . }}
        {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with $pool.storage.className }}
        storageClassName: {{ . | quote }}
        {{- end }}
        resources:
          requests:
            storage: {{ $pool.storage.size }}
{{- end }}
{{- end }}
