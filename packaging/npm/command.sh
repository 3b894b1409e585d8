#!/bin/sh
# The package's command. The package installs on every machine, but its program runs only on one kind.
package=$(dirname "$(readlink -f "$0")")
machine=$(uname -sm)
if [ "$machine" != "Linux @MACHINE@" ]; then
  echo "This package of Moldau needs Linux @MACHINE@, and this machine is $machine." \
    "Run the container image instead: see $package/docs/start/containers.md" >&2
  exit 1
fi
exec "$package/bin/moldau" "$@"
