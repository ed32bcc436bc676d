#!/bin/sh
# Writes to the file "writes" under a lock, again and again, like LockClient: sh lock-client.sh MESH...
if [ -z "$MESH_TOKEN" ]; then
  while [ -e writes ]; do "$@" lock store --timeout 15s -- sh "$0"; done
  exit
fi

greatest() { tail -n 1 writes | { read -r token _; echo "${token:-0}"; }; }

belief=held
if rm stall 2> /dev/null; then # freezes "mesh lock" until another script has written
  kill -STOP $PPID
  while [ "$(greatest)" -le "$MESH_TOKEN" ]; do sleep 0.2; done
  belief=lost
fi
for _ in 1 2 3; do
  (
    flock 9
    if [ "$MESH_TOKEN" -ge "$(greatest)" ]; then
      echo "$MESH_TOKEN $MESH_TOKEN accepted $belief"
    else
      echo "$(greatest) $MESH_TOKEN refused $belief"
    fi >> writes
  ) 9> writes.lock
  sleep 0.1
done
kill -CONT $PPID
