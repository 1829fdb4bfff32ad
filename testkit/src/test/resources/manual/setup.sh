# The steps of SetupClusterTest. PORT is the first of 500 free ports. POSIX sh, sourced after processes.sh.
PORT=${PORT:?}
SETUP="$TOP/my set-up"
export ETCDCTL_DIAL_TIMEOUT=60s ETCDCTL_COMMAND_TIMEOUT=60s

# KILL would leave the members of "conclave-setup run" behind.
stop_runs() {
  result=$?
  for process in $RUNNING; do
    stop "$process" TERM || :
  done
  [ $result -eq 0 ] || tail -n 15 "$TOP"/*.log "$SETUP"/logs/*.log >&3
  exit $result
}
trap stop_runs EXIT

# as CLIENT COMMAND...: runs a command with the client's variables, in another directory.
as() (
  # shellcheck source=/dev/null
  . "$SETUP/clients/$1/env"
  shift
  cd /
  "$@"
)

# follow FILE: runs, as root, the commands of conclavectl that conclave-setup has printed.
follow() {
  as root sh -ec "$(grep '^  conclavectl ' "$1")"
}

# ask PORT CERTIFICATE: connects with CERTIFICATE.crt and CERTIFICATE.key.
ask() {
  curl -sSf --max-time 30 --noproxy '*' --cacert "$SETUP/clients/root/ca.crt" --cert "$2.crt" --key "$2.key" \
    "https://127.0.0.1:$1/version"
}

is_refused() {
  ! ask "$@"
}

await_ready() {
  for port; do
    await curl -sSf --max-time 30 --noproxy '*' "http://127.0.0.1:$((port + 2))/readyz"
  done
}

# doctor_says PATTERN
doctor_says() {
  as root conclavectl doctor >"$TOP/doctor.log" || :
  grep "$1" "$TOP/doctor.log"
}

# stop_run NAME: no member of that run may remain.
stop_run() {
  pids=$(sed -n 's/.*  pid //p' "$TOP/$1.log")
  [ -n "$pids" ] || fail "$1 has printed no pid"
  stop "$1" TERM
  for pid in $pids; do
    ! kill -0 "$pid" 2>/dev/null || fail "process $pid of $1 still runs"
  done
  mv "$TOP/$1.log" "$TOP/$1.stopped"
}

change_a_running_cluster() {
  second=$((PORT + 10)) third=$((PORT + 20)) fourth=$((PORT + 30))
  conclave-setup create "$SETUP" --days 5 --member "m1=127.0.0.1:$PORT" --member "m2=localhost:$second" --member "m3=127.0.0.1:$third"
  background three exec conclave-setup run "$SETUP"
  await_ready "$PORT" $second $third

  status=0
  as root conclavectl doctor >doctor.log || status=$?
  [ $status -eq 5 ] || fail "doctor ended with $status"
  grep '^the certificate that doctor uses (CN=root) expires in 4 days: renew it' doctor.log
  conclave-setup renew "$SETUP" m1 m2 m3
  await doctor_has_only_its_own_finding
  conclave-setup renew "$SETUP"
  await doctor_says '^Healthy: 3 of 3'

  # A client has no rights before the printed commands, and afterwards only its own. A member's certificate has none.
  conclave-setup add "$SETUP" --client shop >steps
  as shop conclavectl put /shop/a 1 2>&1 | grep 'permission denied'
  follow steps
  as shop conclavectl put /shop/a 1
  as shop conclavectl put /other 1 2>&1 | grep 'permission denied'
  as root env ETCDCTL_CERT="$SETUP/members/m1/clients/m1.crt" ETCDCTL_KEY="$SETUP/members/m1/clients/m1.key" \
    conclavectl get /shop/a 2>&1 | grep 'permission denied'

  # The new member runs from a copy of its directory.
  conclave-setup add "$SETUP" --member "m4=127.0.0.1:$fourth" >steps
  follow steps
  cp -R "$SETUP/members/m4" 'other machine'
  background m4 exec conclave-setup start 'other machine'
  await_ready $fourth
  await doctor_says '4 of 4 members reachable'

  # Leaked keys stop working, and their replacements work.
  cp -R "$SETUP/clients/shop" leaked
  ask "$PORT" leaked/shop
  conclave-setup replace "$SETUP" shop m2
  for port in "$PORT" $second $third; do
    await is_refused "$port" leaked/shop
    await ask "$port" "$SETUP/clients/shop/shop"
  done

  # The cluster cuts off a revoked member, and is whole once that is removed.
  conclave-setup revoke "$SETUP" m4 shop >steps
  await is_refused "$PORT" "$SETUP/clients/shop/shop"
  await sh -c "curl -sS --max-time 30 --noproxy '*' http://127.0.0.1:$((fourth + 2))/metrics | grep '^etcd_server_has_leader 0'"
  id=$(as root conclavectl member list | sed -n 's/, started, m4,.*//p')
  await as root conclavectl member remove "$id"
  stop m4 TERM 2>/dev/null || :
  conclave-setup renew "$SETUP"
  await doctor_says '^Healthy: 3 of 3'

  # The next run has the data, and the revocations.
  stop_run three
  background three exec conclave-setup run "$SETUP"
  await_ready "$PORT" $second $third
  [ "$(as root conclavectl get /shop/a --print-value-only)" = 1 ] || fail "the key is lost"
  is_refused $third "$SETUP/clients/shop/shop"
  stop_run three
}

doctor_has_only_its_own_finding() {
  doctor_says '^Needs attention: 3 of 3' && [ "$(grep -c expires "$TOP/doctor.log")" -eq 1 ]
}

run_a_trial_copy() {
  conclave-setup create "$SETUP" --member m1=192.0.2.1 --client shop
  real=$SETUP
  SETUP=$real/trial
  background trial exec conclave-setup run "$real" --port "$PORT"
  await_ready "$PORT"
  await doctor_says '^Healthy'
  ask "$PORT" "$SETUP/clients/shop/shop"
  conclave-setup revoke "$real" shop
  await is_refused "$PORT" "$SETUP/clients/shop/shop"
  stop_run trial
  [ ! -e "$real/members/m1/data" ] || fail "the trial's data would be copied to the member's machine"
}
