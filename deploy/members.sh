# Members of a local cluster, as processes. Sourced by conclave-cluster, conclave-setup and the demos; POSIX
# sh. The sourcing script sets CONCLAVE_DEPLOY to this directory, CLUSTER_HOME to where data and logs lie, and
# CLUSTER_PORT to the client port of infra1; infraN uses CLUSTER_PORT + 100 (N - 1), and the next
# port for its peers. SCHEME is https if they have certificates.

# member_name N: names the member and its log. A script whose members have other names defines it again.
member_name() {
  echo "infra$1"
}

# client_url N, peer_url N: where infraN is reached.
client_url() {
  echo "${SCHEME:-http}://127.0.0.1:$((CLUSTER_PORT + 100 * ($1 - 1)))"
}
peer_url() {
  echo "${SCHEME:-http}://127.0.0.1:$((CLUSTER_PORT + 100 * ($1 - 1) + 1))"
}

# count_lines: the number of lines on standard input, without the spaces that BSD's wc puts before it.
count_lines() {
  echo $(($(wc -l)))
}

# initial_cluster N...: these members as --initial-cluster wants them.
initial_cluster() {
  list=
  for member in "$@"; do
    list="$list${list:+,}infra$member=$(peer_url "$member")"
  done
  echo "$list"
}

# spawn_member N COMMAND...: starts a command that becomes the server, so that its pid is the server's; returns at once.
spawn_member() {
  number=$1
  shift
  "$@" </dev/null >>"$CLUSTER_HOME/$(member_name "$number").log" 2>&1 &
  eval "pid_of_$number=$!"
}

# start_member N FLAG...: starts infraN on its data, which need not exist; returns at once.
start_member() {
  number=$1
  shift
  spawn_member "$number" "$CONCLAVE_DEPLOY/bin/conclave" --name "infra$number" --data-dir "$CLUSTER_HOME/infra$number" \
    --listen-client-urls "$(client_url "$number")" \
    --advertise-client-urls "$(client_url "$number")" \
    --listen-peer-urls "$(peer_url "$number")" \
    --initial-advertise-peer-urls "$(peer_url "$number")" "$@"
}

# pid_of N: the process of infraN, whether it still runs or not; fails if this script never started it.
pid_of() {
  eval "pid=\${pid_of_$1:-}"
  [ -n "$pid" ] && echo "$pid"
}

# runs N: is infraN alive?
runs() {
  pid=$(pid_of "$1") && kill -0 "$pid" 2>/dev/null
}

# signal_member N SIGNAL: sends it if infraN runs.
signal_member() {
  runs "$1" && kill -s "$2" "$(pid_of "$1")"
}

# end_of N: waits until infraN has ended and returns its exit code.
end_of() {
  wait "$(pid_of "$1")"
}

# stop_members N...: asks all to stop in order and waits for them.
stop_members() {
  for member in "$@"; do
    signal_member "$member" TERM || :
  done
  for member in "$@"; do
    if pid_of "$member" >/dev/null; then
      end_of "$member" || :
    fi
  done
}

# stop_at_exit COMMAND N...: however the script ends, stops these members and then runs the command.
stop_at_exit() {
  after_stop=$1
  shift
  # A second Ctrl-C must not leave members behind.
  # shellcheck disable=SC2064 # The arguments are known only now.
  trap "trap - EXIT; trap '' INT TERM HUP PIPE; stop_members $*; $after_stop" EXIT
  # PIPE: a Ctrl-C also ends what the output goes to.
  # shellcheck disable=SC2064
  trap "trap '' INT TERM HUP PIPE; echo 'Stopping $# members.' || :; exit 0" INT TERM HUP PIPE
}

# supervise COMMAND N...: repeats the command while one of these members runs, and then exits with 1.
supervise() {
  meanwhile=$1
  shift
  alive=$*
  while [ -n "$alive" ]; do
    $meanwhile
    still=
    for number in $alive; do
      if runs "$number"; then
        still="$still $number"
      else
        report_end "$number"
      fi
    done
    alive=$still
    # In the background, so that a signal is handled at once.
    sleep 0.3 &
    wait $! || :
  done
  echo "No member runs any more."
  exit 1
}

# report_end N: a member that ended by itself says why in the last line of its log.
report_end() {
  code=0
  end_of "$1" || code=$?
  echo "$(member_name "$1") ended with exit code $code:"
  tail -n 2 "$CLUSTER_HOME/$(member_name "$1").log"
}
