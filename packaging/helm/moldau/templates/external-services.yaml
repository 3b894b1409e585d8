{{- /* Each external listener has a bootstrap service (-1 here) and one service for each broker. */}}
{{- range $listener := .Values.externalListeners }}
{{- range $number := untilStep -1 (int $.Values.replicas) 1 }}
{{- $id := ternary "bootstrap" (toString $number) (lt $number 0) }}
{{- $name := printf "%s-%s-%s" (include "moldau.name" $) $listener.name $id }}
{{- if gt (len $name) 63 }}
{{- fail (printf "The service name %s has more than 63 characters. Shorten the name of the listener or the release." $name) }}
{{- end }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels: {{- include "moldau.labels" $ | nindent 4 }}
  annotations: {{ $listener.annotations | default dict | toJson | replace "{id}" $id }}
spec:
  type: {{ $listener.type }}
  {{- with $listener.loadBalancerSourceRanges }}
  loadBalancerSourceRanges: {{ toJson . }}
  {{- end }}
  selector: {{- include "moldau.selector" $ | nindent 4 }}
  {{- if ge $number 0 }}
    statefulset.kubernetes.io/pod-name: {{ include "moldau.name" $ }}-{{ $id }}
  publishNotReadyAddresses: true  # a terminating pod still leads partitions while it waits for /safe-to-stop
  {{- end }}
  ports:
    - name: kafka
      port: {{ int ($listener.advertisedPort | default $listener.port) }}
      targetPort: {{ int $listener.port }}
      {{- with $listener.nodePort }}
      nodePort: {{ add . 1 $number }}
      {{- end }}
{{- end }}
{{- end }}
