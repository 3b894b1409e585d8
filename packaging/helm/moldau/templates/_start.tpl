{{/* The container's command, for bash. It adds the keys that differ between pods, and those that come from Secrets. */}}
{{- define "moldau.start" -}}
for name in KAFKA_{NODE_ID,PROCESS_ROLES,LISTENERS,ADVERTISED_LISTENERS}; do
  [ -z "${!name:-}" ] || echo "moldau chart: ignoring $name from extraEnvFrom: the chart sets it for each pod." >&2
done
export KAFKA_NODE_ID="${HOSTNAME##*-}" KAFKA_PROCESS_ROLES=broker
host="$HOSTNAME.{{ include "moldau.domain" . }}"
{{- if .suffix }}
KAFKA_NODE_ID=$((1000 + KAFKA_NODE_ID)) KAFKA_PROCESS_ROLES=controller
export KAFKA_LISTENERS=CONTROLLER://:9093
unset KAFKA_ADVERTISED_LISTENERS
{{- else if include "moldau.secured" . }}
export KAFKA_LISTENERS=CLIENT://:9092,INTERNAL://:9094 KAFKA_ADVERTISED_LISTENERS="CLIENT://$host:9092,INTERNAL://$host:9094"
{{- else }}
export KAFKA_LISTENERS=PLAINTEXT://:9092 KAFKA_ADVERTISED_LISTENERS="PLAINTEXT://$host:9092"
{{- end }}
{{- if not (.Values.separateControllers).enabled }}
if [ "$KAFKA_NODE_ID" -lt {{ int .Values.controllers }} ]; then
  KAFKA_PROCESS_ROLES+=,controller KAFKA_LISTENERS+=,CONTROLLER://:9093
fi
{{- end }}
{{- with include "moldau.registryPort" . }}
export KAFKA_MOLDAU_SCHEMA_REGISTRY_LISTENER={{ if include "moldau.secured" $ }}CLIENT{{ else }}PLAINTEXT{{ end }}://:{{ . }}
{{- end }}
{{- $clientListeners := list "CLIENT" }}
{{- range ternary .Values.externalListeners list (not .suffix) }}
{{- $clientListeners = append $clientListeners (upper .name) }}
{{- if .host }}
host="{{ replace "{id}" "${KAFKA_NODE_ID}" .host }}"
{{- else }}
host=$HOST_IP
[[ $host != *:* ]] || host="[$host]"
{{- end }}
port={{ if and .nodePort (not .advertisedPort) }}$(({{ int .nodePort }} + 1 + KAFKA_NODE_ID)){{ else }}{{ int (.advertisedPort | default .port) }}{{ end }}
KAFKA_LISTENERS+=,{{ upper .name }}://:{{ int .port }} KAFKA_ADVERTISED_LISTENERS+=",{{ upper .name }}://$host:$port"
{{- end }}
source /etc/kafka/docker/run
{{- if and (.Values.rack).enabled (not .suffix) }}
{{- range $machine, $rack := (.Values.rack).byNode }}
[ "$NODE_NAME" != {{ include "moldau.shellWord" $machine }} ] || RACK={{ include "moldau.shellWord" $rack }}
{{- end }}
[ -n "${RACK:-}" ] || fail "the pod has no label {{ (.Values.rack).topologyKey }}, and rack.byNode has no entry for $NODE_NAME."
set_default broker.rack "$RACK"
{{- end }}
{{- if and (.Values.tls).secretName (not (.Values.tls).combinedKey) }}
# The node reloads a key store only from one file, so keep a joined copy of the key and the certificate.
store=/etc/moldau/keystore/node.pem
update_key_store() (
  read_secret /etc/moldau/tls/tls.key tls.secretName
  pem=$secret
  read_secret /etc/moldau/tls/tls.crt tls.secretName
  pem+=$'\n'$secret
  [[ -f $store && $(<"$store") == "$pem" ]] || { umask 077 && echo "$pem" >"$store.new" && mv "$store.new" "$store"; }
)
if is_set ssl.keystore.key || is_set ssl.keystore.certificate.chain; then
  read_secret /etc/moldau/tls/tls.key tls.secretName
  set_default ssl.keystore.key "$secret"
  read_secret /etc/moldau/tls/tls.crt tls.secretName
  set_default ssl.keystore.certificate.chain "$secret"
else
  update_key_store
  set_default ssl.keystore.location "$store"
  node_pid=$BASHPID  # Kubernetes would collapse two dollar signs into one
  while sleep 5 && [ -d "/proc/$node_pid" ]; do update_key_store || true; done &
fi
{{- end }}
{{- if (.Values.sasl).secretName }}
require_file /etc/moldau/sasl/node sasl.secretName
users=
for path in /etc/moldau/sasl/*; do
  read_secret "$path" sasl.secretName
  [ -n "$secret" ] || fail "the password in $path is empty."
  if [ "${path##*/}" = node ]; then
    login=$(jaas_option username node; jaas_option password "$secret"; jaas_option user_node "$secret")
  else
    users+=$(jaas_option "user_${path##*/}" "$secret")
  fi
done
set_default_jaas INTERNAL PLAIN "$login"
set_default_jaas CONTROLLER PLAIN "$login"
{{- range $listener := $clientListeners }}
{{- range ($.Values.sasl).mechanisms }}
{{- if eq . "PLAIN" }}
set_default_jaas {{ $listener }} PLAIN "$users"
{{- else if hasPrefix "SCRAM-" . }}
set_default_jaas {{ $listener }} {{ . }} ""
{{- end }}
{{- end }}
{{- end }}
{{- end }}
start_node
{{- end }}

{{/* For bash, after the image's script: sets `properties` to the client properties with which a command acts as the nodes do. */}}
{{- define "moldau.nodeLogin" -}}
protocol=PLAINTEXT properties=
add() {
  local value=${2//\\/\\\\}
  properties+="$1=${value//$'\n'/\\n}"$'\n'
}
{{- if (.Values.tls).secretName }}
protocol=SSL
add ssl.truststore.type PEM
add ssl.truststore.location /etc/moldau/tls/ca.crt
add ssl.keystore.type PEM
{{- with (.Values.tls).combinedKey }}
add ssl.keystore.location /etc/moldau/tls/{{ include "moldau.shellWord" . }}
{{- else }}
read_secret /etc/moldau/tls/tls.key tls.secretName
add ssl.keystore.key "$secret"
read_secret /etc/moldau/tls/tls.crt tls.secretName
add ssl.keystore.certificate.chain "$secret"
{{- end }}
[ -z "${KAFKA_SSL_KEY_PASSWORD:-}" ] || add ssl.key.password "$KAFKA_SSL_KEY_PASSWORD"
{{- end }}
{{- if (.Values.sasl).secretName }}
protocol=SASL_$protocol
read_secret /etc/moldau/sasl/node sasl.secretName
add sasl.mechanism PLAIN
add sasl.jaas.config "org.apache.kafka.common.security.plain.PlainLoginModule required$(jaas_option username node; jaas_option password "$secret");"
{{- end }}
add security.protocol $protocol
{{- end }}

{{/* Kubernetes reads $$ as $ in a command, and expands $(NAME). */}}
{{- define "moldau.shellWord" -}}
'{{ toString . | replace "'" "'\\''" | replace "$" "$$" }}'
{{- end }}
