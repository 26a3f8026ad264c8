#!/bin/bash
# run-container.sh ROOT VOLUMES ETC NAME [VARIABLE=VALUE...] COMMAND...: runs an image that is mounted at
# ROOT, as a container runtime would: the command is the first process, the root file system is read-only,
# it is user 1000 or CONTAINER_USER, and its host is called NAME. Each directory in VOLUMES is mounted below /, and each file
# in ETC below its /etc.
set -e
exec unshare --mount --uts --pid --fork --kill-child bash -c '
  set -e
  root=$1 volumes=$2 etc=$3
  hostname "$4"
  shift 4
  user=${CONTAINER_USER-1000:1000}
  for volume in "$volumes"/*; do mkdir -p "$root/${volume##*/}"; done
  mount --bind "$root" "$root"
  mount -o remount,bind,ro "$root"
  for volume in "$volumes"/*; do mount --bind "$volume" "$root/${volume##*/}"; done
  for file in "$etc"/*; do mount --bind "$file" "$root/etc/${file##*/}"; done
  mount -t proc proc "$root/proc"
  mount -t tmpfs tmpfs "$root/dev"
  for device in null urandom; do touch "$root/dev/$device"; mount --bind "/dev/$device" "$root/dev/$device"; done
  exec chroot --userspec="$user" --groups="${user#*:}" "$root" /usr/bin/env -i "$@"
' _ "$@"
