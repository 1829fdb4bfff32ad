#!/bin/sh
# ipv6.sh DEPLOY: runs three members with mutual TLS on a host without IPv4. It must run in network and mount namespaces
# of its own, in an empty directory.
set -eu
bin=$1/bin/etcd3
ip link set lo up
for i in 1 2 3; do ip address add "fd00::$i/128" dev lo nodad || exit 77; done
ip address del 127.0.0.1/8 dev lo
# The name's first address is a host that is down.
ip address add fd00::9/128 dev lo nodad
nft 'add table inet t; add chain inet t c { type filter hook input priority 0; }; add rule inet t c ip6 daddr fd00::9 drop'
printf 'fd00::9 store.test\nfd00::2 store.test\n' >hosts
mount --bind hosts /etc/hosts
sh "$1/tls/make-certificates" . --member m=fd00::1,fd00::2,fd00::3,store.test --client me
trap 'tail -n 20 log?; kill -9 $(cat pid?); wait' EXIT

start() {
  "$bin/etcd" --name "m$1" --listen-client-urls "https://[fd00::$1]:2379" --advertise-client-urls "https://[fd00::$1]:2379" \
    --listen-peer-urls "https://[fd00::$1]:2380" --initial-advertise-peer-urls "https://[fd00::$1]:2380" \
    --initial-cluster 'm1=https://[fd00::1]:2380,m2=https://[fd00::2]:2380,m3=https://[fd00::3]:2380' \
    --cert-file m.crt --key-file m.key --trusted-ca-file ca.crt --client-cert-auth \
    --peer-cert-file m.crt --peer-key-file m.key --peer-trusted-ca-file ca.crt --peer-client-cert-auth >>"log$1" 2>&1 &
  echo $! >"pid$1"
}

export ETCDCTL_CACERT=ca.crt ETCDCTL_CERT=me.crt ETCDCTL_KEY=me.key

# eventually HOST COMMAND...
eventually() {
  host=$1
  shift
  deadline=$(($(date +%s) + 120))
  until "$bin/etcdctl" --endpoints "https://$host:2379" "$@"; do
    [ "$(date +%s)" -lt "$deadline" ]
    sleep 1
  done
}

for i in 1 2 3; do start "$i"; done
eventually '[fd00::1]' put first value
eventually '[fd00::3]' endpoint health --cluster
kill -9 "$(cat pid1)"
eventually '[fd00::3]' put second value
start 1
[ "$(eventually '[fd00::1]' get second --print-value-only)" = value ]
[ "$(eventually store.test get first --print-value-only)" = value ]
eventually store.test doctor
