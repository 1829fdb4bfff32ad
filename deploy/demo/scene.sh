# What the demos share. Sourced; POSIX sh. Each demo runs members of its own in a temporary directory,
# which stays if a claim fails.
# shellcheck disable=SC2034 # The demos read these variables.
set -eu
self=$(readlink -f "$0")
CONCLAVE_DEPLOY=${self%/demo/*}
CLUSTER_PORT=${CLUSTER_PORT:-23790}
CLUSTER_HOME=$(mktemp -d)
. "$CONCLAVE_DEPLOY/members.sh"
STARTED=
unset ETCDCTL_API # The demos show the defaults.
# Options for the v2 commands of conclavectl and etcdctl, which otherwise wait only a second for a member.
PATIENT="--timeout 60s --total-timeout 120s"

say() {
  printf '%s\n' "$*"
}

# fail TEXT: the claim does not hold.
fail() {
  say "FAILED: $*"
  say "Data and logs stay in $CLUSTER_HOME"
  exit 1
}

clean_up() {
  status=$?
  trap - EXIT INT TERM HUP PIPE
  for one in $STARTED; do
    kill_member "$one" || :
  done
  [ $status -ne 0 ] || rm -rf "$CLUSTER_HOME"
  exit $status
}
trap clean_up EXIT
trap 'exit 130' INT TERM HUP PIPE

# start N FLAG...: like start_member, and remembered for the end.
start() {
  case " $STARTED " in *" $1 "*) ;; *) STARTED="$STARTED $1" ;; esac
  start_member "$@"
}

# kill_member N: ends infraN as a crash of its machine would, and waits for it.
kill_member() {
  signal_member "$1" KILL
  end_of "$1" 2>/dev/null || :
}

# await TEXT COMMAND...: tries for 90 s until the command succeeds.
await() {
  what=$1
  shift
  tries=900
  until "$@" >/dev/null 2>&1; do
    tries=$((tries - 1))
    [ $tries -gt 0 ] || fail "waited in vain for $what"
    sleep 0.1
  done
}

healthy() {
  curl -s --max-time 2 "$(client_url "$1")/health" | grep -q '"health": *"true"'
}

# await_healthy N...: until all of them serve and know a leader.
await_healthy() {
  for one in "$@"; do
    await "infra$one to be healthy" healthy "$one"
  done
}

# put N KEY VALUE: writes through infraN; succeeds if the write is acknowledged.
put() {
  status=$(curl -s -o /dev/null -w '%{http_code}' --max-time "${PATIENCE:-10}" \
    "$(client_url "$1")/v2/keys/$2" -XPUT -d "value=$3") || return 1
  [ "$status" = 200 ] || [ "$status" = 201 ]
}

# value N KEY [QUERY]: what infraN says the key holds.
value() {
  curl -s --max-time 10 "$(client_url "$1")/v2/keys/$2${3:+?$3}" |
    sed -n 's/.*"value":"\([^"]*\)".*/\1/p'
}

# holds N KEY VALUE [QUERY]
holds() {
  [ "$(value "$1" "$2" "${4:-}")" = "$3" ]
}

# has_one_watch URL: has the member at this client URL registered exactly one watch?
has_one_watch() {
  curl -s --max-time 5 "$1/v2/stats/store" | grep -q '"watchers":1[,}]'
}

leads() {
  curl -s --max-time 2 "$(client_url "$1")/v2/stats/self" | grep -q '"state":"StateLeader"'
}

# find_leader N...: sets LEADER to the one of them that leads.
find_leader() {
  tries=900
  while :; do
    for one in "$@"; do
      if leads "$one"; then
        LEADER=$one
        return
      fi
    done
    tries=$((tries - 1))
    [ $tries -gt 0 ] || fail "nobody leads"
    sleep 0.1
  done
}

# without N LIST...: the list without N.
without() {
  gone=$1
  shift
  for one in "$@"; do
    [ "$one" = "$gone" ] || printf '%s ' "$one"
  done
}

# now_ms: the milliseconds since 1970. Where date knows no nanoseconds, as on macOS, Perl reads the clock.
now_ms() {
  nanos=$(date +%s%N)
  case $nanos in
    *N) perl -MTime::HiRes=time -e 'printf "%d\n", 1000 * time' ;;
    *) echo $((nanos / 1000000)) ;;
  esac
}

# write_many FROM TO N...: keys kFROM to kTO with their number as value, through these members in turn.
write_many() {
  from=$1
  to=$2
  shift 2
  count=$from
  while [ "$count" -le "$to" ]; do
    put "$1" "k$count" "$count" || fail "infra$1 does not acknowledge k$count"
    turn=$1
    shift
    set -- "$@" "$turn"
    count=$((count + 1))
  done
}

# expect_all TO N [QUERY]: infraN holds k1 to kTO.
expect_all() {
  count=1
  while [ "$count" -le "$1" ]; do
    holds "$2" "k$count" "$count" "${3:-}" || fail "k$count is lost on infra$2"
    count=$((count + 1))
  done
}
