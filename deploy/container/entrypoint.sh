#!/bin/sh
# The first process of a container. It writes a configuration from the variables of ZooKeeper's official
# image unless one is given or mounted, forwards signals, and reaps orphans. When the node's service
# dies, it waits for the consensus process to transfer leadership, since the container ends with it.
set -eu

# Longer than a leadership transfer takes.
LINGER_TENTHS=60

fail() {
  echo "bellwether: $1" >&2
  exit "${2-1}"
}

# Leaves the arguments of `bellwether serve`, or runs another command in place of this script.
case ${1-serve} in
  serve) [ $# -eq 0 ] || shift ;;
  bellwether)
    [ "${2-}" = serve ] || exec "$@"
    shift 2
    ;;
  zkServer.sh | */zkServer.sh)
    shift
    if [ "${1-}" = --config ] && [ $# -ge 2 ]; then
      ZOO_CONF_DIR=$2
      shift 2
    fi
    case ${1-start} in
      start | start-foreground) [ $# -eq 0 ] || shift ;;
      *) exec zkServer.sh "$@" ;;
    esac
    # ZooKeeper resolves a relative name in its configuration directory.
    [ $# -ne 1 ] || [ ! -e "$ZOO_CONF_DIR/$1" ] || set -- "$ZOO_CONF_DIR/$1"
    ;;
  -h | --help | -V | --version) exec bellwether "$@" ;;
  -*) ;;
  *)
    # A program of the image, or else a command of Bellwether such as `health`.
    ! command -v "$1" >/dev/null || exec "$@"
    exec bellwether "$@"
    ;;
esac

# Takes the configuration out of the arguments, and leaves the options.
config= option=
for argument; do
  shift
  case $option:$argument in
    --log-level:* | --log-format:* | *:-*) set -- "$@" "$argument" ;;
    *)
      [ -z "$config" ] || fail "serve takes one configuration, not $config and $argument" 2
      config=$argument
      ;;
  esac
  option=$argument
done

# The generated configuration may contain passwords.
umask 077

need_writable() {
  [ ! -w "$1" ] || return 0
  [ -d "$1" ] || fail "$1 is not a directory: mount a volume there"
  fail "user $(id -u) can't write to $1, which belongs to user $(stat -c %u "$1"). \
Docker creates a missing bind mount as root, and this image does not run as root to take it over: \
run \"chown -R $(id -u) DIRECTORY\" on the host, or use a named volume that is not read-only"
}

write_id() {
  [ -e "$ZOO_DATA_DIR/myid" ] || echo "${ZOO_MY_ID:-1}" >"$ZOO_DATA_DIR/myid"
}

# Several settings in one variable are separated by blanks.
write_config() {
  echo "dataDir=$ZOO_DATA_DIR"
  echo "dataLogDir=$ZOO_DATA_LOG_DIR"
  echo "tickTime=$ZOO_TICK_TIME"
  echo "syncLimit=$ZOO_SYNC_LIMIT"
  echo "maxClientCnxns=$ZOO_MAX_CLIENT_CNXNS"
  echo "standaloneEnabled=$ZOO_STANDALONE_ENABLED"
  echo "admin.enableServer=$ZOO_ADMINSERVER_ENABLED"
  echo "admin.serverAddress=0.0.0.0"
  echo "bellwether.healthPort=8090"
  [ -z "${ZOO_4LW_COMMANDS_WHITELIST-}" ] || echo "4lw.commands.whitelist=$ZOO_4LW_COMMANDS_WHITELIST"
  set -f
  for line in ${ZOO_SERVERS:-server.1=localhost:2888:3888;2181} ${ZOO_CFG_EXTRA-}; do
    echo "$line"
  done
  set +f
}

# A node.yaml has the id, and names its own directories.
if [ -n "$config" ]; then
  case $config in
    *.yaml | *.yml) ;;
    *) [ ! -w "$ZOO_DATA_DIR" ] || [ ! -e "$config" ] || write_id ;;
  esac
elif [ -e "$ZOO_CONF_DIR/node.yaml" ]; then
  config=$ZOO_CONF_DIR/node.yaml
else
  need_writable "$ZOO_DATA_DIR"
  need_writable "$ZOO_DATA_LOG_DIR"
  write_id
  config=$ZOO_CONF_DIR/zoo.cfg
  if [ ! -e "$config" ]; then
    # The root file system may be read-only.
    config=$ZOO_DATA_DIR/generated.cfg
    write_config >"$config"
  fi
fi

bellwether serve "$config" "$@" &
node=$!
trap 'kill -TERM "$node" 2>/dev/null || true' TERM INT
trap 'kill -HUP "$node" 2>/dev/null || true' HUP
code=0
wait "$node" || code=$?
# A signal interrupts the wait before the node has exited.
while kill -0 "$node" 2>/dev/null; do
  code=0
  wait "$node" || code=$?
done

is_consensus_there() {
  # The brackets keep grep from finding itself.
  cat /proc/[0-9]*/cmdline 2>/dev/null | tr '\0' '\n' | grep -q 'consensus-proces[s]'
}
while [ "$LINGER_TENTHS" -gt 0 ] && is_consensus_there; do
  sleep 0.1
  LINGER_TENTHS=$((LINGER_TENTHS - 1))
done
exit "$code"
