# The scripts of this directory follow those pages of the previous release for which it has no scripts of its own.
# Each runs after that release's production.sh and this file, and begins without TLS and users.
unset ETCDCTL_CACERT ETCDCTL_CERT ETCDCTL_KEY ETCDCTL_USER
sed -i.tls '/^cacert/d; /^cert/d; /^key/d; s/fail-with-body/fail/' .curlrc
ln -s "$DEPLOY" deploy
URL=http://127.0.0.1:2379
export ETCDCTL_ENDPOINTS=$URL

# The commands of v2 wait only a second for a member, and no variable changes that.
mkdir patient
cat >patient/conclavectl <<'END'
#!/bin/sh
unset ETCDCTL_DIAL_TIMEOUT ETCDCTL_COMMAND_TIMEOUT
case $* in *--endpoints*) unset ETCDCTL_ENDPOINTS ;; esac
case $1 in help | etcdutl) ;; *) set -- --timeout 60s --total-timeout 120s "$@" ;; esac
exec "$DEPLOY/bin/conclavectl" "$@"
END
chmod +x patient/conclavectl
PATH=$TOP/patient:$PATH

# enter COMMAND [PATTERN [SED-SCRIPT]]: runs a command of the manual in this shell. It must succeed, and print the pattern.
enter() {
  line=$(text_of "$1" "${3:-}")
  echo "\$ $line"
  eval "$line" >"$TOP/output.log" 2>&1 || fail "$1 ended with code $?"
  [ -z "${2:-}" ] || grep -Eq -- "$2" "$TOP/output.log" || fail "$1 did not print $2"
}

# addresses N [SCHEME]: prints the flags with the URLs of machine N.
addresses() {
  host=${2:-http}://127.0.0.$1
  echo "--listen-client-urls $host:2379 --advertise-client-urls $host:2379" \
    "--listen-peer-urls $host:2380 --initial-advertise-peer-urls $host:2380"
}

# alone NAME: prints the flags of a cluster of one member on machine 1.
alone() {
  echo "--name $1 $(addresses 1) --initial-cluster $1=http://127.0.0.1:2380"
}

# serve COMMAND SED-SCRIPT [URL]: starts the process "member" with a command of the manual, and waits for it.
serve() {
  background member become "$1" "$2; s/^/env /"
  await curl "${3:-$URL}/health"
}

# serve_default: starts the member of the README.
serve_default() {
  serve readme/top-1 "s|\$| $(alone default)|"
}

# responds STATUS KEY [CURL'S ARGUMENT...]
responds() {
  expected=$1 key=$2
  shift 2
  found=$(curl -o "$TOP/response.log" -w '%{http_code}' "$URL/v2/keys$key" "$@" 2>/dev/null) || :
  [ "$found" = "$expected" ] || fail "the status for $key $* is $found instead of $expected"
}

# holds KEY VALUE [CURL'S ARGUMENT...]
holds() {
  key=$1 value=$2
  shift 2
  responds 200 "$key?quorum=true" "$@"
  grep -q "\"value\":\"$value\"" "$TOP/response.log" || fail "$key does not have the value $value"
}

# change KEY CURL'S ARGUMENT...: prints the revision of the change.
change() {
  key=$1
  shift
  curl "$URL/v2/keys$key" "$@" | grep -o '"modifiedIndex":[0-9]*' | sed 's/.*://; q' | grep .
}

# id_of NAME
id_of() {
  curl "$URL/v2/members" | sed -n "s/.*\"id\":\"\([0-9a-f]*\)\",\"name\":\"$1\".*/\1/p" | grep .
}
