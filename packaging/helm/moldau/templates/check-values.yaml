{{- /* Refuses values that the schema allows but that would have no effect. It renders nothing. */}}
{{- $listeners := "Use externalListeners, tls and sasl." }}
{{- range $key, $advice := dict "listeners" $listeners "advertised.listeners" $listeners
    "node.id" "The id comes from the pod's number." "process.roles" "Use controllers and separateControllers." }}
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
  {{- fail (printf "With separateControllers, %s may have at most 41 characters. Shorten the release's name." (include "moldau.name" .)) }}
{{- end }}
