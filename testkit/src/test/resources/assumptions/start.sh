#!/bin/sh
# start.sh PROGRAM COMMANDS: changes the host by the commands of a row of table.txt, and starts PROGRAM, which is an
# etcd, twice. Exits with 0 if it serves its key both times, 3 if it does not, and 77 if this machine cannot be changed.
# It must run in network, mount and UTS namespaces of its own, in an empty directory. The program's output goes to "log".
program=$1
here=$PWD
host=127.0.0.1
data=$here/data
flags=

# A row may replace these: "run" starts the program, and "meanwhile" acts while it serves as process $pid.
run() { exec "$@"; }
meanwhile() { :; }

# volume ARGUMENT...: puts the data on a mount.
volume() {
  mkdir volume
  mount "$@" volume || exit 77
  data=$here/volume/data
}

# full_ext4 OPTION...: puts the data on a volume on which only the 480 MiB of its reserved blocks are free.
full_ext4() {
  truncate -s 1200M image
  mkfs.ext4 -q -m 40 image
  [ $# = 0 ] || tune2fs "$@" image
  volume -o loop image
  chmod 777 volume
  # This may fail at the last blocks, which its own tables take.
  fallocate -l $(($(stat -f -c '%a * %S' volume))) volume/junk || [ "$(stat -f -c %a volume)" = 0 ]
}

hide() {
  for path; do
    if [ -d "$path" ]; then mount -t tmpfs none "$path"; elif [ -e "$path" ]; then mount --bind empty "$path"; fi
  done
}

# fail CALLS ERROR PROGRAM...: lets these system calls fail.
fail() {
  calls=$1 error=$2
  shift 2
  exec strace -D -f --seccomp-bpf -o trace -e "trace=$calls" -e "inject=$calls:error=$error" "$@"
}

# stranger PROGRAM...: runs as a user without an account, who may still read the build.
stranger() {
  chmod 777 "$here"
  exec setpriv --reuid 54321 --regid 54321 --clear-groups --inh-caps +dac_read_search --ambient-caps +dac_read_search "$@"
}

# firewall ACTION: lets only the ports of the flags pass on loopback.
firewall() {
  nft "add table inet t; add chain inet t c { type filter hook input priority 0; };
    add rule inet t c tcp flags & (syn | ack) == syn tcp dport != { 2379, 2380 } $1" || exit 77
}

call() {
  curl --noproxy '*' -gs -m 3 -d "$2" "http://$host:2379/v3/kv/$1"
}

# await CALL BODY TEXT: repeats a call until its response has the text.
await() {
  deadline=$(($(date +%s) + 90))
  while kill -0 "$pid" && [ "$(date +%s)" -lt "$deadline" ]; do
    case $(call "$1" "$2") in *"$3"*) return 0 ;; esac
    sleep 0.2
  done
  exit 3
}

start() {
  # shellcheck disable=SC2086
  run "$program" --name m --data-dir "$data" --listen-client-urls "http://$host:2379" --advertise-client-urls "http://$host:2379" \
    --listen-peer-urls "http://$host:2380" --initial-advertise-peer-urls "http://$host:2380" \
    --initial-cluster "m=http://$host:2380" $flags <empty >>log 2>&1 &
  pid=$!
}

set -e
: >empty
ip link set lo up
eval "$2"
set +e
trap 'kill -9 "$pid"; wait' EXIT
start
await put '{"key": "YQ==", "value": "a2VwdA=="}' revision
meanwhile
await put '{"key": "Yg=="}' revision
kill "$pid"
wait "$pid"
echo "second start" >>log
start
await range '{"key": "YQ=="}' a2VwdA==
