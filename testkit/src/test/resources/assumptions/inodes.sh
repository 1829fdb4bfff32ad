#!/bin/sh
# inodes.sh DEPLOY: lets another program use up the inodes of a member's volume, and free them again. It must run in network
# and mount namespaces of its own, in an empty directory.
# shellcheck disable=SC2016,SC2034 # The function eventually expands its command.
set -eux
bin=$1/bin/etcd3
ip link set lo up
mkdir volume
mount -t tmpfs -o size=2g,nr_inodes=300 none volume
"$bin/etcd" --data-dir volume/data >log 2>&1 &
pid=$!
trap 'cat log; kill -9 "$pid"; wait' EXIT

eventually() {
  deadline=$(($(date +%s) + 60))
  until eval "$1"; do
    [ "$(date +%s)" -lt "$deadline" ]
    sleep 0.5
  done
}

call() {
  curl --noproxy '*' -s -m 10 -d "$2" "http://127.0.0.1:2379/v3/kv/$1"
}

use_inodes_down_to() {
  while [ "$(stat -f -c %d volume)" -gt "$1" ]; do mktemp volume/junk.XXXXXX; done >/dev/null
}

put='{"key": "YQ==", "value": "a2VwdA=="}'
eventually 'call put "$put" | grep revision'
set +x
use_inodes_down_to 40
eventually 'call put "$put" | grep "database space exceeded"'
call deleterange '{"key": "Yg=="}' | grep revision
use_inodes_down_to 0
set -x
eventually 'call deleterange "{\"key\": \"Yg==\"}" | grep "database space exceeded"'
call range '{"key": "YQ=="}' | grep a2VwdA==
"$bin/etcdctl" alarm list | grep NOSPACE
"$bin/etcdctl" doctor | grep 'too few free inodes'
grep 'too few free inodes' log
rm volume/junk.*
eventually 'call put "$put" | grep revision'
