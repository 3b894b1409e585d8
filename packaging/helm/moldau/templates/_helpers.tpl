{{/* (.Values.tls).x tolerates a missing section, as after `helm upgrade --reuse-values` from an older chart. */}}

{{/* At most 52 characters: Kubernetes adds a hash to it in a label. */}}
{{- define "moldau.name" -}}
{{- $default := ternary .Release.Name (printf "%s-moldau" .Release.Name) (contains "moldau" .Release.Name) | trunc 52 | trimSuffix "-" }}
{{- .Values.fullnameOverride | default $default -}}
{{- end }}

{{/* What follows a pod's name in its DNS name. */}}
{{- define "moldau.domain" -}}
{{ include "moldau.name" . }}-nodes.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{/* The StatefulSets, as YAML: each one's pod settings, by the suffix of its name. */}}
{{- define "moldau.pools" -}}
{{- $brokers := pick .Values "replicas" "storage" "resources" "nodeSelector" "tolerations" "affinity" }}
"": {{ toJson $brokers }}
{{- if (.Values.separateControllers).enabled }}
{{- $own := deepCopy .Values.separateControllers }}
{{- $_ := set $own "replicas" .Values.controllers }}
{{- $_ = set $own "storage" (merge ($own.storage | default dict) .Values.storage) }}
{{- range $key, $value := $brokers }}
{{- if not (hasKey $own $key) }}{{ $_ = set $own $key $value }}{{ end }}
{{- end }}
"-controller": {{ toJson $own }}
{{- end }}
{{- end }}

{{/* Selects brokers and controllers. Pods of an older chart lack part-of, and must keep their DNS names during an upgrade. */}}
{{- define "moldau.allNodesSelector" -}}
app.kubernetes.io/{{ if (.Values.separateControllers).enabled }}part-of{{ else }}name{{ end }}: moldau
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{/* Selects the brokers, or the pool that `.suffix` names. */}}
{{- define "moldau.selector" -}}
app.kubernetes.io/name: moldau{{ .suffix | default "" }}
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "moldau.labels" -}}
{{ include "moldau.selector" . }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end }}

{{/* Not empty if the listeners use TLS or SASL. */}}
{{- define "moldau.secured" -}}
{{ or (.Values.tls).secretName (.Values.sasl).secretName "" }}
{{- end }}

{{/* Empty if the schema registry is off, and in the pool of separate controllers. */}}
{{- define "moldau.registryPort" -}}
{{ if and (.Values.schemaRegistry).enabled (not .suffix) }}{{ .Values.schemaRegistry.port | default 8081 | int }}{{ end }}
{{- end }}

{{/* Of the nodes' pods, the apply job and the backup, as JSON. A null in podSecurityContext removes a default. */}}
{{- define "moldau.podSecurityContext" -}}
{{- $context := dict "runAsNonRoot" true "runAsUser" 1000 "runAsGroup" 1000 "fsGroup" 1000 "fsGroupChangePolicy" "OnRootMismatch"
    "seccompProfile" (dict "type" "RuntimeDefault") }}
{{- range $key, $value := .Values.podSecurityContext }}
{{- $context = ternary (omit $context $key) (set $context $key $value) (kindIs "invalid" $value) }}
{{- end }}
{{- toJson $context }}
{{- end }}

{{/* The Secrets to mount, by path, as YAML. */}}
{{- define "moldau.secrets" -}}
{{- with (.Values.tls).secretName }}
/etc/moldau/tls: {{ quote . }}
{{- end }}
{{- with (.Values.sasl).secretName }}
/etc/moldau/sasl: {{ quote . }}
{{- end }}
{{- range .Values.extraSecrets }}
/etc/kafka/secrets/{{ . }}: {{ quote . }}
{{- end }}
{{- end }}

{{/* The keys that `tls` and `sasl` stand for, as YAML. */}}
{{- define "moldau.securityKeys" -}}
{{- $protocol := "PLAINTEXT" }}
{{- if (.Values.tls).secretName }}
{{- $protocol = "SSL" }}
ssl.keystore.type: PEM
{{- with (.Values.tls).combinedKey }}
ssl.keystore.location: {{ print "/etc/moldau/tls/" . | quote }}
{{- end }}
ssl.truststore.type: PEM
ssl.truststore.location: /etc/moldau/tls/ca.crt
listener.name.client.ssl.client.auth: {{ (.Values.tls).clientAuth | default "none" }}
listener.name.internal.ssl.client.auth: required
listener.name.controller.ssl.client.auth: required
{{- else if or (.Values.tls).combinedKey (ne ((.Values.tls).clientAuth | default "none") "none") }}
{{- fail "tls.clientAuth and tls.combinedKey need tls.secretName" }}
{{- end }}
{{- if (.Values.sasl).secretName }}
{{- $protocol = print "SASL_" $protocol }}
sasl.enabled.mechanisms: PLAIN
sasl.mechanism.inter.broker.protocol: PLAIN
sasl.mechanism.controller.protocol: PLAIN
listener.name.client.sasl.enabled.mechanisms: {{ toJson (.Values.sasl).mechanisms }}
{{- end }}
{{- if include "moldau.secured" . }}
inter.broker.listener.name: INTERNAL
listener.security.protocol.map: CLIENT:{{ $protocol }},INTERNAL:{{ $protocol }},CONTROLLER:{{ $protocol }}
{{- else if .Values.externalListeners }}
listener.security.protocol.map: PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT
{{- end }}
{{- range .Values.externalListeners }},{{ upper .name }}:{{ $protocol }}{{ end }}
{{- end }}

{{/* The part of server.properties that all pods share. It has no cluster id: the nodes agree on one. */}}
{{- define "moldau.properties" -}}
{{- $controllers := int .Values.controllers }}
{{- $separate := not (empty (.Values.separateControllers).enabled) }}
{{- if $separate }}
{{- if or (lt $controllers 1) (lt (int .Values.replicas) 1) (gt (int .Values.replicas) 1000) }}
{{- fail "separateControllers needs at least 1 controller, and 1 to 1000 replicas" }}
{{- end }}
{{- else if or (lt $controllers 1) (gt $controllers (int .Values.replicas)) }}
{{- fail "controllers must be at least 1 and at most replicas. For a single pod, use --set replicas=1,controllers=1" }}
{{- end }}
{{- $voters := list }}
{{- range until $controllers }}
{{- $voters = append $voters (printf "%d@%s%s-%d.%s:9093" (add . (ternary 1000 0 $separate))
    (include "moldau.name" $) (ternary "-controller" "" $separate) . (include "moldau.domain" $)) }}
{{- end }}
{{- $keys := dict
    "controller.quorum.voters" (join "," $voters)
    "controller.listener.names" "CONTROLLER"
    "log.dirs" "/var/lib/kafka/data/log" }}
{{- $keys = merge $keys (include "moldau.securityKeys" . | fromYaml) }}
{{- if (.Values.rack).enabled }}
{{- $_ := set $keys "replica.selector.class" "org.apache.kafka.common.replica.RackAwareReplicaSelector" }}
{{- end }}
{{- if (.Values.podMonitor).enabled }}
{{- $_ := set $keys "moldau.admin.listener" ":9404" }}
{{- end }}
{{- /* A load balancer may pass its clients' addresses on. */}}
{{- $ranges := list }}
{{- range .Values.externalListeners }}{{ $ranges = concat $ranges (.loadBalancerSourceRanges | default list) }}{{ end }}
{{- with $ranges }}
{{- $_ := set $keys "moldau.trusted.networks" (prepend (uniq .) "private") }}
{{- end }}
{{- range $key, $value := .Values.config }}
{{- $_ := set $keys $key $value }}
{{- end }}
{{- range $listener := .Values.externalListeners }}
{{- if not (regexMatch (printf `\b%s:` (upper .name)) (get $keys "listener.security.protocol.map" | toString | upper)) }}
{{- fail (printf "Add the external listener %s to listener.security.protocol.map in config." (upper .name)) }}
{{- end }}
{{- /* It inherits the keys of CLIENT, so that it is not less strict by accident. */}}
{{- range $key := keys $keys }}
{{- $own := replace "listener.name.client." (printf "listener.name.%s." $listener.name) $key }}
{{- if not (hasKey $keys $own) }}{{ $_ := set $keys $own (get $keys $key) }}{{ end }}
{{- end }}
{{- $protocol := regexFind (printf `(^|[^\w-])%s:\w+` (upper .name)) (get $keys "listener.security.protocol.map" | toString | upper) }}
{{- $certificates := get $keys (printf "listener.name.%s.ssl.client.auth" .name) | default (get $keys "ssl.client.auth") | toString }}
{{- $hasLogin := or (contains ":SASL_" $protocol) (and (hasSuffix ":SSL" $protocol) (eq $certificates "required")) }}
{{- $hasRanges := and (eq .type "LoadBalancer") .loadBalancerSourceRanges }}
{{- if not (or $hasLogin $hasRanges (hasKey ($.Values.config | default dict) "moldau.trusted.networks")) }}
{{- fail (printf "Anyone who reaches the external listener %s could read and delete everything. Set sasl.secretName, tls.clientAuth=required, or its loadBalancerSourceRanges. If something else guards it, set moldau.trusted.networks in config." .name) }}
{{- end }}
{{- end }}
{{- range $key, $value := $keys }}
{{- if not (kindIs "invalid" $value) }}
{{ $key }}={{ include "moldau.value" (list $key $value $) }}
{{- end }}
{{- end }}
{{- end }}
