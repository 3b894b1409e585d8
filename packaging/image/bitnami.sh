# Translates the variables and mounts of the image bitnami/kafka. `run` sources this file. A key that the user has set always wins.
# Bitnami's default users and passwords are public, so they are left out.
# shellcheck shell=bash disable=SC2154  # `run` sets `file` and `secret`

BITNAMI_VARIABLES=(KAFKA_CLIENT_{USERS,PASSWORDS,LISTENER_NAME} KAFKA_{INTER_BROKER,CONTROLLER}_{USER,PASSWORD} KAFKA_CERTIFICATE_PASSWORD
  KAFKA_TLS_{TYPE,CLIENT_AUTH,TRUSTSTORE_FILE} KAFKA_{INITIAL_CONTROLLERS,SKIP_KRAFT_STORAGE_INIT,ENABLE_KRAFT})

# NAME_FILE and NAME_COMMAND supply the value of NAME.
read_indirect_variables() {
  local name variable value
  for name in "${BITNAMI_VARIABLES[@]}" KAFKA_{,KRAFT_}CLUSTER_ID KAFKA_CFG_SASL_ENABLED_MECHANISMS KAFKA_OPTS; do
    variable=${name}_FILE
    [ -n "${!variable:-}" ] || continue
    read_secret "${!variable}" "$variable"
    export "$name=$secret"
    unset "$variable"
  done
  for name in NODE_ID CONTROLLER_QUORUM_VOTERS; do
    variable=KAFKA_${name}_COMMAND
    [ -n "${!variable:-}" ] || continue
    value=$(bash -c "${!variable}") || fail "the command in $variable failed."
    export "KAFKA_CFG_$name=$value"
    unset "$variable"
  done
}

# Bitnami does not turn the underscore of these two listener names into a dot.
rename_listener_variables() {
  local listener variable
  for listener in SASL_SSL SASL_PLAINTEXT; do
    [[ ,$(setting listeners) =~ [,\ ]$listener:// ]] || continue
    for variable in "${!KAFKA_CFG_LISTENER_NAME_@}"; do
      [[ $variable == KAFKA_CFG_LISTENER_NAME_${listener}_* ]] || continue
      export "${variable/SASL_/SASL__}=${!variable}"
      unset "$variable"
    done
  done
}

# bitnami_path NAME: the file in either of Bitnami's configuration directories.
bitnami_path() {
  if [ -e "/bitnami/kafka/config/$1" ]; then echo "/bitnami/kafka/config/$1"; else echo "/opt/bitnami/kafka/config/$1"; fi
}

translate_client_auth() {
  local variable
  [ -z "${KAFKA_TLS_CLIENT_AUTH:-}" ] || set_default ssl.client.auth "$KAFKA_TLS_CLIENT_AUTH"
  for variable in "${!KAFKA_TLS_@}"; do
    [[ -n ${!variable} && ${variable,,} =~ ^kafka_tls_(.+)_client_auth$ ]] || continue
    set_default "listener.name.${BASH_REMATCH[1]}.ssl.client.auth" "${!variable}"
    unset "$variable"
  done
}

translate_stores() {
  local type=${KAFKA_TLS_TYPE:-JKS} password=${KAFKA_CERTIFICATE_PASSWORD:-} keys trust
  [[ $type == JKS || $type == PEM ]] || fail "KAFKA_TLS_TYPE=$type: must be JKS or PEM."
  keys=$(bitnami_path "certs/kafka.keystore.${type,,}")
  trust=${KAFKA_TLS_TRUSTSTORE_FILE:-$(bitnami_path "certs/kafka.truststore.${type,,}")}
  if [[ -e $keys || -n ${KAFKA_TLS_TRUSTSTORE_FILE:-} ]] && ! is_set ssl.truststore.location && ! is_set ssl.truststore.certificates; then
    require_file "$trust" "the trust store"
    set_default ssl.truststore.type "$type"
    set_default ssl.truststore.location "$trust"
  fi
  [ -e "$keys" ] || return 0
  [ -n "$file" ] || set_default ssl.client.auth required
  set_default ssl.keystore.type "$type"
  [ -z "$password" ] || set_default ssl.key.password "$password"
  if [ "$type" = JKS ]; then
    set_default ssl.keystore.location "$keys"
    [ -z "$password" ] || set_default ssl.keystore.password "$password"
    [ -z "$password" ] || set_default ssl.truststore.password "$password"
  elif ! is_set ssl.keystore.location; then
    read_secret "$keys" "the certificate"
    set_default ssl.keystore.certificate.chain "$secret"
    read_secret "$(bitnami_path certs/kafka.keystore.key)" "the private key"
    set_default ssl.keystore.key "$secret"
  fi
}

# Prints the names of the SASL listeners that the node serves or connects to.
sasl_listeners() {
  local map entry
  map=$(setting listener.security.protocol.map || echo SASL_SSL:SASL_SSL,SASL_PLAINTEXT:SASL_PLAINTEXT)
  for entry in ${map//,/ }; do
    if [[ $entry == *:SASL_* && ,$(setting listeners || setting advertised.listeners),$(setting controller.listener.names), =~ [,\ ]"${entry%:*}"[:,] ]]; then
      echo "${entry%:*}"
    fi
  done
}

# admit MECHANISM USER PASSWORD: adds a PLAIN user to `options`, or a SCRAM user to `scram_users`.
admit() {
  if [ "$1" = PLAIN ]; then options+=$(jaas_option "user_$2" "$3"); else scram_users["$1=[name=$2"]=$3; fi
}

# add_node_login MECHANISM ROLE: the node's own user, from KAFKA_ROLE_USER and KAFKA_ROLE_PASSWORD.
add_node_login() {
  local user=KAFKA_$2_USER password=KAFKA_$2_PASSWORD
  [[ -n ${!user:-} && -n ${!password:-} ]] || fail "set $user and $password. This image has no default users or passwords."
  options+=$(jaas_option username "${!user}")$(jaas_option password "${!password}")
  admit "$1" "${!user}" "${!password}"
}

# translate_listener_users LISTENER
translate_listener_users() {
  local prefix=listener.name.${1,,} role='' own='' mechanisms mechanism options i
  if [[ ,$(setting controller.listener.names), == *,"$1",* ]]; then
    role=CONTROLLER
    own=$(setting sasl.mechanism.controller.protocol) || fail "set KAFKA_CFG_SASL_MECHANISM_CONTROLLER_PROTOCOL for the listener $1."
    set_default "$prefix.sasl.enabled.mechanisms" "$own"
  elif [ "$1" = "$(setting inter.broker.listener.name || setting security.inter.broker.protocol)" ]; then
    role=INTER_BROKER
    own=$(setting sasl.mechanism.inter.broker.protocol) || fail "set KAFKA_CFG_SASL_MECHANISM_INTER_BROKER_PROTOCOL for the listener $1."
  fi
  set_default sasl.enabled.mechanisms PLAIN,SCRAM-SHA-256,SCRAM-SHA-512
  mechanisms=$(setting "$prefix.sasl.enabled.mechanisms" || setting sasl.enabled.mechanisms)
  for mechanism in ${mechanisms//,/ }; do
    [[ $mechanism == PLAIN || $mechanism == SCRAM-* ]] || continue
    options=
    if [ "$role" != CONTROLLER ]; then
      for i in "${!users[@]}"; do admit "$mechanism" "${users[i]}" "${passwords[i]}"; done
    fi
    if [[ ${KAFKA_OPTS:-} == *java.security.auth.login.config* ]] || is_set "$prefix.${mechanism,,}.sasl.jaas.config"; then continue; fi
    [ "$mechanism" != "$own" ] || add_node_login "$mechanism" "$role"
    set_default_jaas "$1" "$mechanism" "$options"
  done
}

# Bitnami's earlier images wrote a JAAS file from the variables, so KAFKA_OPTS may name that file although it is not mounted.
translate_jaas_file() {
  local jaas option=-Djava.security.auth.login.config
  if [[ ${KAFKA_OPTS:-} =~ $option=(/opt/bitnami/kafka/conf(ig)?/kafka_jaas\.conf)([[:space:]]|$) && ! -e ${BASH_REMATCH[1]} ]]; then
    KAFKA_OPTS=${KAFKA_OPTS/"$option=${BASH_REMATCH[1]}"/}
  fi
  jaas=$(bitnami_path kafka_jaas.conf)
  if [[ -e $jaas && ${KAFKA_OPTS:-} != *"$option"* ]]; then export KAFKA_OPTS="${KAFKA_OPTS:-} $option=$jaas"; fi
}

translate_users() {
  local users passwords listener user
  local -A scram_users=()
  [ -n "${KAFKA_CLIENT_USERS:-}${KAFKA_CLIENT_PASSWORDS:-}${KAFKA_INTER_BROKER_PASSWORD:-}${KAFKA_CONTROLLER_PASSWORD:-}" ] || return 0
  IFS=',; ' read -ra users <<<"${KAFKA_CLIENT_USERS:-}"
  IFS=',; ' read -ra passwords <<<"${KAFKA_CLIENT_PASSWORDS:-}"
  [ ${#users[@]} = ${#passwords[@]} ] || fail "KAFKA_CLIENT_USERS has ${#users[@]} entries, but KAFKA_CLIENT_PASSWORDS has ${#passwords[@]}."
  for listener in $(sasl_listeners); do translate_listener_users "$listener"; done
  [ "$(setting process.roles)" != controller ] || admit_users_of_brokers
  for user in "${!scram_users[@]}"; do format_options+=(--add-scram "$user,password=${scram_users[$user]}]"); done
}

# Controllers store the first SCRAM users, even if only the brokers have SASL listeners.
admit_users_of_brokers() {
  local mechanism i
  for mechanism in SCRAM-SHA-{256,512}; do
    for i in "${!users[@]}"; do admit "$mechanism" "${users[i]}" "${passwords[i]}"; done
    [ "$mechanism" != "$(setting sasl.mechanism.inter.broker.protocol)" ] || add_node_login "$mechanism" INTER_BROKER
  done
}

translate_bitnami() {
  read_indirect_variables
  rename_listener_variables
  translate_client_auth
  if uses_tls; then translate_stores; fi
  translate_jaas_file
  translate_users
  if [ -n "${KAFKA_INITIAL_CONTROLLERS:-}" ]; then
    format_options+=(--initial-controllers "$KAFKA_INITIAL_CONTROLLERS")
  elif is_set controller.quorum.bootstrap.servers && ! is_set controller.quorum.voters; then
    format_options=()  # the node joins a quorum that has its users already
  fi
  if [[ $(setting process.roles) == broker || ${KAFKA_SKIP_KRAFT_STORAGE_INIT:-} =~ ^(1|yes|true)$ ]]; then format_options=(); fi
  [ ! -d /docker-entrypoint-initdb.d ] || echo "moldau image: the scripts in /docker-entrypoint-initdb.d are not run." >&2
  unset "${BITNAMI_VARIABLES[@]}"
}
