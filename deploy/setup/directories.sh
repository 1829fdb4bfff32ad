# Writes the directories of members and clients for conclave-setup. They follow entirely from the records. POSIX sh.
# shellcheck disable=SC2086,SC2034,SC2154 # See records.sh.

# The settings name the files at this place. start_directory replaces it.
INSTALLED=/etc/conclave

# member_files NAME: prints the files of a member's directory, apart from member.env.
member_files() {
  for authority in clients peers; do
    say "$authority/ca.crt" "$authority/revoked.crl" "$authority/$1.key" "$authority/$1.crt"
  done
  say root-password
}

# put FILE [OWNER]: replaces the file with standard input in one step, because a running member may read it.
put() {
  mkdir -p "${1%/*}"
  cat >"$1.new"
  [ $# -eq 1 ] || chown "$2" "$1.new"
  mv -f "$1.new" "$1"
}

# write_all: writes the directories of all that are not revoked, and those of the trial copy if there is one.
write_all() {
  write_directories "$DIR" $ACTIVE
  [ ! -e "$DIR/trial/port" ] || write_trial
}

write_trial() {
  CLUSTER_PORT=$(cat "$DIR/trial/port")
  trial_records=$(only client $ACTIVE)
  position=0
  # Revoked members count too, so that the others keep their ports.
  for record in $(only member $ALL); do
    position=$((position + 1))
    unpack "$record"
    address=$(client_url $position)
    ! has "$record" $ACTIVE || trial_records="$trial_records member,$name,127.0.0.1,${address##*:}"
  done
  write_directories "$DIR/trial" $trial_records
}

# write_directories TARGET RECORD...
write_directories() {
  target=$1
  shift
  peers='' endpoints=''
  for record in $(only member "$@"); do
    unpack "$record"
    peers=$peers${peers:+,}$name=$(url "$host" $((port + 1)))
    endpoints=$endpoints${endpoints:+,}$(url "$host" "$port")
  done
  for record; do
    unpack "$record"
    own=$target/${kind}s/$name
    if [ "$kind" = member ]; then
      for file in $(member_files "$name"); do
        put "$own/$file" <"$DIR/ca/$file"
      done
      member_settings | put "$own/member.env"
    else
      for file in ca.crt "$name.key" "$name.crt"; do
        put "$own/$file" <"$DIR/ca/clients/$file"
      done
      client_variables "$(cd "$own" && pwd)" | put "$own/env"
    fi
  done
}

member_settings() {
  # A member listens on an IP address, and that of a host name is known only on its machine.
  case $host in
    localhost) listen=127.0.0.1 ;;
    *:*) listen=$host ;;
    *[!0-9.]*) listen=0.0.0.0 ;;
    *) listen=$host ;;
  esac
  cat <<END
# conclave-setup writes this file again at each change. Put your own settings into /etc/default/conclave.
ETCD_NAME=$name
ETCD_CONVENTIONS=etcd3
ETCD_AUTO_JOIN=true
ETCD_INITIAL_CLUSTER=$peers
ETCD_INITIAL_ROOT_PASSWORD_FILE=$INSTALLED/root-password

ETCD_LISTEN_CLIENT_URLS=$(url "$listen" "$port")
ETCD_ADVERTISE_CLIENT_URLS=$(url "$host" "$port")
ETCD_CERT_FILE=$INSTALLED/clients/$name.crt
ETCD_KEY_FILE=$INSTALLED/clients/$name.key
ETCD_TRUSTED_CA_FILE=$INSTALLED/clients/ca.crt
ETCD_CLIENT_CRL_FILE=$INSTALLED/clients/revoked.crl
ETCD_CLIENT_CERT_AUTH=true

ETCD_LISTEN_PEER_URLS=$(url "$listen" $((port + 1)))
ETCD_INITIAL_ADVERTISE_PEER_URLS=$(url "$host" $((port + 1)))
ETCD_PEER_CERT_FILE=$INSTALLED/peers/$name.crt
ETCD_PEER_KEY_FILE=$INSTALLED/peers/$name.key
ETCD_PEER_TRUSTED_CA_FILE=$INSTALLED/peers/ca.crt
ETCD_PEER_CRL_FILE=$INSTALLED/peers/revoked.crl
ETCD_PEER_CLIENT_CERT_AUTH=true

ETCD_LISTEN_METRICS_URLS=$(url "$listen" $((port + 2)) http)
ETCD_METRICS=extensive
END
}

# client_variables DIRECTORY
client_variables() {
  cat <<END
# Source this file, as in ". ./env", to act as the user $name. conclave-setup writes it again at each change.
# bash and zsh find the directory themselves. For another shell, correct the next line when you move the directory.
conclave_client=$(quoted "$1")
if [ -n "\${BASH_SOURCE-}\${ZSH_VERSION-}" ]; then
  conclave_client=\$(dirname -- "\$(readlink -f -- "\${BASH_SOURCE:-\$0}")")
fi
export ETCDCTL_API=3
export ETCDCTL_ENDPOINTS='$endpoints'
export ETCDCTL_CACERT="\$conclave_client/ca.crt"
export ETCDCTL_CERT="\$conclave_client/$name.crt"
export ETCDCTL_KEY="\$conclave_client/$name.key"
# Another user's password or token would take precedence over the certificate.
unset conclave_client ETCDCTL_USER ETCDCTL_USERNAME ETCDCTL_PASSWORD ETCDCTL_AUTH_JWT_TOKEN
END
}
