{{/* The keys of server.properties: which are secret, and how their values are written. key-types.yaml has their types. */}}

{{/* Takes a list of a key, a type of key-types.yaml and the context. Not empty if the key has that type, also after a listener's prefix. */}}
{{- define "moldau.hasType" -}}
{{- $names := get ((last .).Files.Get "key-types.yaml" | fromYaml) (index . 1) | join "|" | replace "." `\.` }}
{{- regexFind (printf `^(listener\.name\..+\.)?(%s)$` $names) (first .) }}
{{- end }}

{{/* Takes a list of a key and the context. Not empty if the key is a password. Plugins' keys have no type, so their names decide. */}}
{{- define "moldau.isPassword" -}}
{{- or (include "moldau.hasType" (list (first .) "password" (last .)))
    (regexFind `password|secret|jaas\.config|keystore\.key|access\.key|session\.token` (first .)) }}
{{- end }}

{{/* Takes a list of a key, its value and the context. Not empty if the key is a password, or the value is a URL with one. */}}
{{- define "moldau.isSecret" -}}
{{- if or (include "moldau.isPassword" (list (first .) (last .))) (regexMatch `://[^/@\s]*:[^/@\s]*@` (toString (index . 1))) }}yes{{ end }}
{{- end }}

{{/* Not empty if `config` holds a secret. */}}
{{- define "moldau.configIsSecret" -}}
{{- range $key, $value := .Values.config }}{{ include "moldau.isSecret" (list $key $value $) }}{{ end }}
{{- end }}

{{/* The secrets that extraEnv has as text, by variable, as JSON. A value with $(NAME) stays in the pod, where Kubernetes expands it. */}}
{{- define "moldau.secretEnv" -}}
{{- $secrets := dict }}
{{- range .Values.extraEnv }}
{{- if and .value (hasPrefix "KAFKA_" .name) (not (contains "$(" (replace "$$" "" .value))) }}
{{- $key := regexReplaceAll "^KAFKA_(CFG_)?" .name "" | lower | replace "_" "." }}
{{- if include "moldau.isSecret" (list $key .value $) }}{{ $_ := set $secrets .name (replace "$$" "$" .value) }}{{ end }}
{{- end }}
{{- end }}
{{- toJson $secrets }}
{{- end }}

{{/* Takes a list of a text and the context. The text may have passwords, and everyone who can list pods sees its checksum.
     derivePassword is scrypt with the release as its salt, so each guess is slow. Unlike bcrypt, it gives the same result each time. */}}
{{- define "moldau.checksum" -}}
{{- $release := (last .).Release }}
{{- derivePassword 1 "maximum" (first .) (print $release.Namespace "/" $release.Name) "checksum" | sha256sum }}
{{- end }}

{{/* extraEnv as YAML, with references in place of its secrets. */}}
{{- define "moldau.extraEnv" -}}
{{- $secrets := include "moldau.secretEnv" . | fromJson }}
{{- range .Values.extraEnv }}
{{- if and .value (hasKey $secrets .name) }}
- {{ dict "name" .name "valueFrom" (dict "secretKeyRef" (dict "name" (print (include "moldau.name" $) "-env") "key" .name)) | toJson }}
{{- else }}
- {{ toJson . }}
{{- end }}
{{- end }}
{{- end }}

{{/* Takes a list of a value's name and the value. Helm reads the numbers of a values file as floats, which are exact below 2^53. */}}
{{- define "moldau.requireExact" -}}
{{- if and (kindIs "float64" (last .)) (or (ge (last .) 0x1p53) (le (last .) -0x1p53)) }}
{{- fail (printf "%s is so large that Helm rounds it. Put it in quotes, or use --set-string." (first .)) }}
{{- end }}
{{- end }}

{{/* Takes a list of a value's name and the value. A template cannot tell what was typed. The message omits the value, which may be secret. */}}
{{- define "moldau.requireText" -}}
{{- if not (kindIs "string" (last .)) }}
{{- fail (printf "%s must be text: without quotes, YAML turns 007 into 7 and no into false. Put it in quotes, or use --set-string." (first .)) }}
{{- end }}
{{- end }}

{{/* Takes a list of a key, its value and the context, and writes the value in the syntax of a properties file. */}}
{{- define "moldau.value" -}}
{{- $key := first . }}
{{- $value := index . 1 }}
{{- $context := last . }}
{{- if kindIs "map" $value }}
{{- fail (printf `config.%s is a map. Write each key in full, as in "log.retention.ms: 1000" or --set 'config.log\.retention\.ms=1000'` $key) }}
{{- else if kindIs "slice" $value }}
{{- range $index, $entry := $value }}
{{- if $index }}{{ eq $key "super.users" | ternary ";" "," }}{{ end }}
{{- include "moldau.value" (list $key $entry $context) }}
{{- end }}
{{- else if kindIs "string" $value }}
{{- if regexMatch `(^|[^\\])(\\\\)*\\$` (trim $value) }}
{{- fail (printf "config.%s ends with a backslash, which would join it to the next key. Double the backslash." $key) }}
{{- end }}
{{- regexReplaceAll `\\\n[ \t]*` ($value | replace "\r" "" | trim) "" | replace "\n" `\n` }}
{{- else }}
{{- /* The pattern has the names and paths among the keys of plugins and config providers. */}}
{{- if or (include "moldau.hasType" (list $key "text" $context)) (include "moldau.isPassword" (list $key $context))
    (regexMatch `^config\.providers\.|\.(name|prefix|root|region|file|location)$` $key) }}
{{- include "moldau.requireText" (list (print "config." $key) $value) }}
{{- end }}
{{- include "moldau.requireExact" (list (print "config." $key) $value) }}
{{- /* Printed directly, a large float would get an exponent. */}}
{{- toJson $value }}
{{- end }}
{{- end }}

{{/* Takes a list of a path and a part of `apply` as a map. YAML has turned a name such as 007 into "7", even as a key. */}}
{{- define "moldau.checkApply" -}}
{{- $path := first . }}
{{- $value := last . }}
{{- if kindIs "map" $value }}
{{- range $key, $entry := $value }}
{{- if and (ne $path "apply.brokers") (regexMatch `^(true|false|-?[0-9]+(\.[0-9]+)?(e[+-][0-9]+)?)$` $key) }}
{{- fail (printf "YAML may have changed the name %s in %s, as it turns 007 into 7. Give apply as text: `apply: |`, or --set-file." $key $path) }}
{{- end }}
{{- include "moldau.checkApply" (list (print $path "." $key) $entry) }}
{{- end }}
{{- else if kindIs "slice" $value }}
{{- range $value }}{{ include "moldau.checkApply" (list $path .) }}{{ end }}
{{- else if regexMatch `^apply\.((acls|quotas)\.(topic|group|user|.*-(id|token|principal))|users\..*\.password-(env|file)|.*\.config\..*\.(name|password))$` $path }}
{{- if not (kindIs "invalid" $value) }}{{ include "moldau.requireText" . }}{{ end }}
{{- else }}
{{- include "moldau.requireExact" . }}
{{- end }}
{{- end }}
