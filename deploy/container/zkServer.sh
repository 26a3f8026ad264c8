#!/bin/sh
# The commands of ZooKeeper's script that compose files use: status and start-foreground.
set -eu

# The configuration of the running node, or else the one that it would start with.
own_config() {
  for process in /proc/[0-9]*; do
    tr '\0' '\n' 2>/dev/null <"$process/cmdline" |
      sed -n '/\/bellwether$/{n;/^serve$/{n;p;q;};}' | grep . && return
  done
  for file in "$ZOO_CONF_DIR/node.yaml" "$ZOO_CONF_DIR/zoo.cfg"; do
    [ ! -e "$file" ] || { echo "$file" && return; }
  done
  echo "$ZOO_DATA_DIR/generated.cfg"
}

if [ "${1-}" = --config ] && [ $# -ge 2 ]; then
  export ZOO_CONF_DIR="$2"
  shift 2
fi

case ${1-} in
  start-foreground) exec "$(dirname "$(readlink -f "$0")")/entrypoint.sh" zkServer.sh "$@" ;;
  status)
    config=${2:-$(own_config)}
    [ -e "$config" ] || [ ! -e "$ZOO_CONF_DIR/$config" ] || config=$ZOO_CONF_DIR/$config
    bellwether status --config "$config" | grep '^Mode: ' && exit 0
    echo "Error contacting service. It is probably not running."
    exit 1
    ;;
  *)
    echo "usage: zkServer.sh [--config DIR] {start-foreground|status} [CONFIG]" >&2
    exit 2
    ;;
esac
