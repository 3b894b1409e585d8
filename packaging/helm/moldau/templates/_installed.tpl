{{/* The installed server.properties. `lookup` finds nothing under `helm template`. */}}
{{- define "moldau.installedProperties" -}}
{{- $name := include "moldau.name" . }}
{{- with lookup "v1" "ConfigMap" .Release.Namespace $name }}
{{- dig "data" "server.properties" "" . }}
{{- else }}
{{- lookup "v1" "Secret" .Release.Namespace $name | dig "data" "server.properties" "" | b64dec }}
{{- end }}
{{- end }}

{{/* Takes a list of a key and a properties text, and writes the key's value. */}}
{{- define "moldau.property" -}}
{{- regexFind (printf "(?m)^%s=.*" (regexQuoteMeta (first .))) (last .) | trimPrefix (print (first .) "=") }}
{{- end }}

{{/* A quantity in bytes. Kubernetes stores 1024Mi as 1Gi, so the texts cannot be compared. */}}
{{- define "moldau.bytes" -}}
{{- $unit := regexFind "[A-Za-z]*$" (toString .) }}
{{- $factors := dict "m" 1e-3 "" 1 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "P" 1e15 "Ki" 0x1p10 "Mi" 0x1p20 "Gi" 0x1p30 "Ti" 0x1p40 "Pi" 0x1p50 }}
{{- mulf (toString . | trimSuffix $unit) (get $factors $unit) | int64 }}
{{- end }}
