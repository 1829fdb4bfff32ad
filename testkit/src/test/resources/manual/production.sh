# Machines that meet the checklist of docs/start/production.md, on which the other scripts follow the manual. POSIX sh.
# Machine N has the address 127.0.0.N and the directory N. ManualProcedures replaces the ports, here as in the pages.
# shellcheck source=/dev/null
. "$DEPLOY/../testkit/src/test/resources/manual/processes.sh"
WRITTEN=0

# text_of COMMAND [SED-SCRIPT]: prints a command of the manual, with the changes that its reader makes.
text_of() {
  echo "$1" >>"$TOP/followed"
  sed "${2:-}" "$TOP/commands/$1"
}

# become COMMAND [SED-SCRIPT]: replaces this shell with a command of the manual.
become() {
  line=$(text_of "$@") || exit
  echo "\$ $line" >&2
  # As in etcdctl, a flag conflicts with its variable.
  case $line in *--endpoints*) unset ETCDCTL_ENDPOINTS ;; esac
  case $line in ETCDCTL_*) line="env $line" ;; esac
  eval "exec $line"
}

follow() (become "$@")

stop_all() {
  for n in $MEMBERS; do
    stop "$n" TERM
  done
}

# for_machine N: prints the sed script that adapts a command for member a. Member c moves to machine 9.
for_machine() {
  echo "s/--name a/--name $(echo "$1" | sed y/123459/abcdec/)/; s|urls https://127.0.0.1|urls https://127.0.0.$1|g"
}

# become_member N COMMAND [SED-SCRIPT]: the variables have the same meaning for etcd.
become_member() {
  cd "$TOP/$1"
  export ETCD_CLIENT_CERT_AUTH=true ETCD_PEER_CLIENT_CERT_AUTH=true \
    ETCD_CERT_FILE="$CERTS/$1.crt" ETCD_KEY_FILE="$CERTS/$1.key" ETCD_TRUSTED_CA_FILE="$CERTS/ca.crt" \
    ETCD_PEER_CERT_FILE="$TOP/peers/$1.crt" ETCD_PEER_KEY_FILE="$TOP/peers/$1.key" \
    ETCD_PEER_TRUSTED_CA_FILE="$TOP/peers/ca.crt"
  become "$2" "${3:-}; $(for_machine "$1")"
}

# start N [SED-SCRIPT]: starts a member with its usual flags.
start() {
  background "$1" become_member "$1" cluster/start-a-new-cluster-1 "${2:-}"
}

# use N...: waits until these members serve, and makes them the operator's endpoints.
use() {
  MEMBERS=$*
  ETCDCTL_ENDPOINTS=$(printf 'https://127.0.0.%s:2379\n' "$@" | paste -sd, -)
  export ETCDCTL_ENDPOINTS
  for n; do
    await curl "https://127.0.0.$n:2379/health"
  done
}

# client_as USER N ARGUMENT...: runs etcd's own etcdctl, which checks the results, with the user's certificate.
client_as() (
  user=$1
  machine=$2
  shift 2
  exec env -i ETCDCTL_API=3 "${ETCDCTL:-/usr/bin/etcdctl}" --endpoints "https://127.0.0.$machine:2379" --dial-timeout 60s \
    --command-timeout 60s --cacert "$CERTS/ca.crt" --cert "$CERTS/$user.crt" --key "$CERTS/$user.key" "$@"
)

client() {
  client_as root "$@"
}

# status N FIELD: prints a field of the member's status.
status() {
  client "$1" endpoint status -w fields | sed -n "s/^\"$2\" : //p"
}

# start_cluster [SED-SCRIPT]: starts three members, and enables authentication.
start_cluster() {
  for n in 1 2 3; do
    start $n "${1:-}"
  done
  use 1 2 3
  client 1 user add root:PASSWORD
  client 1 user add app:secret
  client 1 role add app
  client 1 role grant-permission app readwrite /app/ --prefix
  client 1 user grant-role app app
  client 1 auth enable
  write_keys
}

# write_keys: each member must acknowledge one more key.
write_keys() {
  for n in $MEMBERS; do
    WRITTEN=$((WRITTEN + 1))
    client_as app "$n" put "/app/$WRITTEN" $WRITTEN >/dev/null
  done
}

# expect_keys COUNT N...: these members have exactly the first keys, and enforce the permissions.
expect_keys() (
  count=$1
  shift
  for n; do
    values=$(client_as app "$n" get --prefix /app/ --print-value-only | sort -n)
    [ "$values" = "$(seq "$count")" ] || fail "machine $n should have $count keys, and has:" $values
    client_as app "$n" get /other 2>&1 | grep -q 'permission denied' || fail "machine $n checks no permissions"
  done
)

# restore N FILE [SED-SCRIPT]: follows steps 2 and 3 of a restore on one machine.
restore() {
  cp "$2" "$1/nightly.db"
  (cd "$1" && become backup/restore-1 "${3:-}; $(for_machine "$1")")
  start "$1" "${3:-}; $RESTORED"
}
RESTORED='s|var/lib/conclave|&/restored-1|'

CERTS=$TOP/etc/conclave
machines=
for n in 1 2 3 4 5 9; do
  mkdir $n
  machines="$machines --member $n=127.0.0.$n"
done
"$DEPLOY/tls/make-certificates" peers $machines
"$DEPLOY/tls/make-certificates" "$CERTS" $machines --client root --client app --client operator --client archiver

# The operator's certificate names no user, so each command has to send the password.
unset ETCDCTL_API
export ETCDCTL_CACERT="$CERTS/ca.crt" ETCDCTL_CERT="$CERTS/operator.crt" ETCDCTL_KEY="$CERTS/operator.key" \
  ETCDCTL_USER=root:PASSWORD ETCDCTL_DIAL_TIMEOUT=60s ETCDCTL_COMMAND_TIMEOUT=60s CURL_HOME="$TOP"
printf '%s\n' silent show-error fail-with-body 'max-time = 30' 'noproxy = *' \
  "cacert = $ETCDCTL_CACERT" "cert = $ETCDCTL_CERT" "key = $ETCDCTL_KEY" >.curlrc
