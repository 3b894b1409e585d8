# What the stand-ins for Kafka's client tools share: their options, and calls of `moldau`.
# shellcheck shell=bash
set -euo pipefail

WAIT_SECONDS=60  # default.api.timeout.ms of Kafka's tools
declare -A given=()
configs=() connection=()

fail() {
  echo "${0##*/}: $*" >&2
  exit 1
}

# refuse WORD: the tool sets SUPPORTED and ALTERNATIVE.
refuse() { fail "$1 is not supported. In Moldau's image, this tool takes only $SUPPORTED. For more, see: $ALTERNATIVE --help"; }

# read_options FLAGS VALUED ARGUMENT...: fills `given`, `configs` and `connection`. FLAGS and VALUED list the tool's own options.
read_options() {
  local flags=" $1 " valued=" bootstrap-server command-config $2 " word name
  shift 2
  while (($#)); do
    word=${1%%=*} name=${1%%=*}
    name=${name#-} name=${name#-}
    if [[ $word == -?* && $word == "$1" && $flags == *" $name "* ]]; then
      given[$name]=
    elif [[ $word != -?* || -z $name || $valued != *" $name "* ]]; then
      refuse "$word"
    elif [[ $word != "$1" ]]; then
      take_value "$name" "${1#*=}"
    else
      shift
      (($#)) || fail "$word needs a value."
      take_value "$name" "$1"
    fi
    shift
  done
  [ -n "${given[bootstrap-server]:-}" ] || fail "--bootstrap-server is missing."
  # Kafka reads :9092 as localhost:9092.
  connection=(--bootstrap-server="$(sed -E 's/(^|,):/\1localhost:/g' <<<"${given[bootstrap-server]}")" --timeout="$WAIT_SECONDS")
  ! has command-config || connection+=(--command-config="${given[command-config]}")
}

take_value() {
  if [ "$1" = config ]; then configs+=("$2"); elif has "$1"; then fail "--$1 is given twice."; fi
  given[$1]=$2
}

has() { [ -n "${given[$1]+set}" ]; }

# call GROUP COMMAND ARGUMENT...: runs `moldau`. Like Kafka's tools, it waits for a broker that does not listen yet,
# which the services that create topics rely on.
call() {
  local errors code
  while true; do
    code=0
    { errors=$(MOLDAU_CONTEXT=none moldau "$1" "$2" "${connection[@]}" "${@:3}" 2>&1 >&3) || code=$?; } 3>&1
    [[ $errors == *"Start a broker there"* && $SECONDS -lt $WAIT_SECONDS ]] || break
    sleep 0.5
  done
  [ -z "$errors" ] || echo "$errors" >&2
  [ $code = 0 ]
}

# Sets `cluster` to the description. It also succeeds if only the quorum's part is missing, as for a user whom the ACLs restrict.
describe_cluster() { cluster=$(call cluster describe) || [ -n "$cluster" ]; }
