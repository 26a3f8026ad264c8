#!/bin/bash
# usage: start.sh ADDRESS [OPTION OF MARIADB...]. It ends when either server does.
export LISTEN=$1 ROOT=$PWD
/usr/sbin/mariadbd --no-defaults --datadir="$PWD/database" --socket="$PWD/database.sock" \
  --pid-file="$PWD/database.pid" --skip-networking --skip-grant-tables "${@:2}" &
rm -f apache.pid
# Apache signals its whole process group when it stops.
setsid /usr/sbin/apache2 -f "$PWD/apache.conf" -DFOREGROUND &
trap 'kill $(jobs -p); wait; exit 0' TERM
wait -n
