#!/bin/sh
# etcdctl of Debian, with the v2 API: set, compare and swap, TTL, watch, list, delete, and the death of
# a member.
set -eu
export ETCDCTL_API=2
ETCDCTL_ENDPOINTS=http://$(echo "$1" | sed 's|,|,http://|g')
export ETCDCTL_ENDPOINTS

# The defaults of a second or two are for machines that do nothing else.
etcdctl() {
  command "${ETCDCTL:-etcdctl}" --timeout 60s --total-timeout 120s "$@"
}

expect() {
  [ "$1" = "$2" ] || { echo "'$2' instead of '$1'" >&2; exit 1; }
}

expect 1 "$(etcdctl set /sh/a 1)"
expect 1 "$(etcdctl get /sh/a)"
expect 2 "$(etcdctl set /sh/a 2 --swap-with-value 1)"
! etcdctl set /sh/a 3 --swap-with-value 1 2>/dev/null || expect refused swapped
etcdctl set /sh/ttl 1 --ttl 100 >/dev/null
index=$(etcdctl -o extended get /sh/a | sed -n 's/^Modified-Index: //p')
etcdctl set /sh/w event >/dev/null
expect event "$(etcdctl watch /sh/w --after-index "$index")"
expect "/sh/a /sh/ttl /sh/w" "$(etcdctl ls --sort /sh | paste -sd' ' -)"
etcdctl rm /sh/a >/dev/null
! etcdctl get /sh/a 2>/dev/null || expect gone there

echo now
read -r _
expect event "$(etcdctl get /sh/w)"
expect 1 "$(etcdctl set /sh/after 1)"
etcdctl rm --recursive /sh >/dev/null
echo 'done'
