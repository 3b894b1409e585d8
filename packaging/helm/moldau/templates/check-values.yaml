{{- /* Refuses values that the schema allows but that would have no effect. It renders nothing. */}}
{{- $listeners := "Use externalListeners, tls and sasl." }}
{{- range $key, $advice := dict "listeners" $listeners "advertised.listeners" $listeners
    "node.id" "The id comes from the pod's number." "process.roles" "Use controllers and separateControllers."
    "moldau.schema.registry.listener" "Use schemaRegistry." }}
  {{- if not (kindIs "invalid" (index ($.Values.config | default dict) $key)) }}
    {{- fail (printf "Remove %s from config: the chart sets it for each pod. %s" $key $advice) }}
  {{- end }}
  {{- range $.Values.extraEnv }}
    {{- if eq .name (print "KAFKA_" ($key | upper | replace "." "_")) }}
      {{- fail (printf "Remove %s from extraEnv: the chart sets it for each pod. %s" .name $advice) }}
    {{- end }}
  {{- end }}
{{- end }}

{{- if and (.Values.separateControllers).enabled (gt (len (include "moldau.name" .)) 41) }}
  {{- fail (printf "With separateControllers, %s may have at most 41 characters. Shorten the release's name, or set fullnameOverride." (include "moldau.name" .)) }}
{{- end }}

{{- $names := list "client" "internal" "controller" "plaintext" "kafka" "admin" }}
{{- $ports := list 9092 9093 9094 9404 }}
{{- with include "moldau.registryPort" . | int }}
  {{- if has . $ports }}
    {{- fail (printf "schemaRegistry needs a port of its own. These are taken: %v" $ports) }}
  {{- end }}
  {{- $ports = append $ports . }}
{{- end }}
{{- range .Values.externalListeners }}
  {{- if or (has .name $names) (has (int .port) $ports) }}
    {{- fail (printf "The external listener %s needs a name and a port of its own. These are taken: %v %v" .name $names $ports) }}
  {{- end }}
  {{- $names = append $names .name }}
  {{- $ports = append $ports (int .port) }}
  {{- if ne (eq .type "NodePort") (hasKey . "nodePort") }}
    {{- fail (printf "The external listener %s must have both type NodePort and nodePort, or neither." .name) }}
  {{- end }}
  {{- if and (or (not .nodePort) .advertisedPort) (or (not .host) (and (gt (int $.Values.replicas) 1) (not (contains "{id}" (toString .host))))) }}
    {{- fail (printf "The external listener %s needs a host for each broker, such as kafka-{id}.example.com." .name) }}
  {{- end }}
{{- end }}

{{- range $label, $_ := merge (include "moldau.labels" . | fromYaml) (include "moldau.allNodesSelector" . | fromYaml) }}
  {{- if hasKey ($.Values.podLabels | default dict) $label }}
    {{- fail (printf "Remove %s from podLabels: the chart sets it." $label) }}
  {{- end }}
{{- end }}

{{- range $machine, $rack := (.Values.rack).byNode }}
  {{- include "moldau.requireText" (list (print "rack.byNode." $machine) $rack) }}
{{- end }}

{{- $volumes := list }}
{{- range .Values.extraVolumes }}
  {{- if or (has .name $volumes) (regexMatch "^(data|config|keystore|secret-[0-9]+)$" .name) }}
    {{- fail (printf "The name %s in extraVolumes is taken. The chart's own are data, config, keystore and secret-N." .name) }}
  {{- end }}
  {{- $volumes = append $volumes .name }}
{{- end }}
{{- range .Values.extraVolumeMounts }}
  {{- if not (has .name $volumes) }}
    {{- fail (printf "extraVolumeMounts names %s, which extraVolumes lacks." .name) }}
  {{- end }}
{{- end }}
