{{/* At most 52 characters: Kubernetes adds a hash to it in a label. */}}
{{- define "moldau.name" -}}
{{- ternary .Release.Name (printf "%s-moldau" .Release.Name) (contains "moldau" .Release.Name) | trunc 52 | trimSuffix "-" -}}
{{- end }}

{{/* What follows a pod's name in its DNS name. */}}
{{- define "moldau.domain" -}}
{{ include "moldau.name" . }}-nodes.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{- define "moldau.selector" -}}
app.kubernetes.io/name: moldau
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "moldau.labels" -}}
{{ include "moldau.selector" . }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end }}

{{/* The part of server.properties that all pods share. It has no cluster id: the nodes agree on one. */}}
{{- define "moldau.properties" -}}
{{- $controllers := int .Values.controllers }}
{{- if or (lt $controllers 1) (gt $controllers (int .Values.replicas)) }}
{{- fail "controllers must be at least 1 and at most replicas" }}
{{- end }}
{{- $voters := list }}
{{- range until $controllers }}
{{- $voters = append $voters (printf "%d@%s-%d.%s:9093" . (include "moldau.name" $) . (include "moldau.domain" $)) }}
{{- end }}
{{- $factor := min 3 .Values.replicas }}
{{- $keys := dict
    "controller.quorum.voters" (join "," $voters)
    "controller.listener.names" "CONTROLLER"
    "log.dirs" "/var/lib/kafka/data/log"
    "default.replication.factor" $factor
    "offsets.topic.replication.factor" $factor
    "min.insync.replicas" (max 1 (sub $factor 1)) }}
{{- range $key, $value := .Values.config }}
{{- $_ := set $keys $key $value }}
{{- end }}
{{- range $key, $value := $keys }}
{{- /* YAML's numbers are floats here, and large ones would be printed with an exponent. */}}
{{ $key }}={{ kindIs "string" $value | ternary $value (toJson $value) }}
{{- end }}
{{- end }}
