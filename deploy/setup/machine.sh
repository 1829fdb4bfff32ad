# The commands of conclave-setup that run members on this machine: install, start and run. POSIX sh.
# shellcheck disable=SC2086,SC2034,SC2154 # See records.sh.

# read_member DIRECTORY: sets name, and refuses a member's directory that is incomplete.
read_member() {
  [ -r "$1/member.env" ] || refuse "$1 is no member's directory, because it lacks member.env. Give a copy of DIR/members/NAME."
  name=$(sed -n 's/^ETCD_NAME=//p' "$1/member.env")
  check_name "$name"
  for file in $(member_files "$name"); do
    [ -s "$1/$file" ] || refuse "$1/$file is missing. Copy the member's directory again."
  done
}

# start_directory DIRECTORY: becomes the member. As under systemd, the user's own variables take precedence.
start_directory() {
  read_member "$1"
  own=$(cd "$1" && pwd)
  while IFS='=' read -r variable value; do
    case $value in "$INSTALLED"/*) value=$own${value#"$INSTALLED"} ;; esac
    case $variable in ETCD_*) printenv "$variable" >/dev/null || export "$variable=$value" ;; esac
  done <"$own/member.env"
  export ETCD_DATA_DIR="${ETCD_DATA_DIR:-$own/data}"
  exec "$CONCLAVE_DEPLOY/bin/conclave"
}

install_member() {
  read_member "$DIR"
  [ "$(id -u)" -eq 0 ] || refuse "Only root may install a member. 'conclave-setup start' runs it as another user."
  if ! id conclave >/dev/null 2>&1 || ! systemctl cat conclave.service 2>/dev/null | grep -q "$INSTALLED/member.env"; then
    refuse "This machine lacks the user conclave or this release's conclave.service. Install the package, or use 'conclave-setup start'."
  fi
  if [ -e "$INSTALLED/member.env" ]; then
    grep -qxF "ETCD_NAME=$name" "$INSTALLED/member.env" ||
      refuse "This machine has another member than $name. Use its directory, or stop it and move $INSTALLED and its data away."
  else
    check_unused_machine
  fi
  check_successor "$DIR" "$INSTALLED" "Copy the newest directory of this machine's member."
  trap '' INT TERM HUP
  (umask 022 && mkdir -p "$INSTALLED/clients" "$INSTALLED/peers")
  for file in $(member_files "$name") member.env; do
    put "$INSTALLED/$file" conclave <"$DIR/$file"
  done
  trap - INT TERM HUP
  if ! systemctl --quiet is-enabled conclave; then
    say "Installed $name in $INSTALLED. Starting the service conclave."
    systemctl --quiet enable --now conclave
  elif systemctl --quiet is-active conclave; then
    say "Updated $name. Its certificates and revocation lists apply within five seconds, and its settings at the next start."
  else
    say "Updated $name, which is not running. To start it: systemctl start conclave"
  fi
}

# check_unused_machine: the first installation must not replace the keys, or take the data, of a member that was set up by hand.
check_unused_machine() {
  for file in $(member_files "$name"); do
    [ ! -e "$INSTALLED/$file" ] || cmp -s "$INSTALLED/$file" "$DIR/$file" ||
      refuse "$INSTALLED/$file belongs to another set-up. Move it away if no member needs it."
  done
  for data in /var/lib/conclave/*/member; do
    [ ! -e "$data" ] ||
      refuse "${data%/*} has the data of another cluster. Stop the service conclave, and move that directory out of /var/lib/conclave."
  done
  while IFS='=' read -r variable value; do
    case $variable in ETCD_*) ;; *) continue ;; esac
    ! grep -qs "^$variable=" /etc/default/conclave ||
      refuse "/etc/default/conclave sets $variable, which would override the set-up. Remove that line."
  done <"$DIR/member.env"
}

run_members() {
  lock
  read_records
  chosen=$(named_records)
  for record in $chosen; do
    unpack "$record"
    [ "$kind" = member ] || refuse "$name is a client, so it cannot run."
    has "$record" $ACTIVE || refuse "$name is revoked, so it cannot run."
  done
  chosen=${chosen:-$(only member $ACTIVE)}
  if [ -n "$IS_LOCAL" ]; then
    [ -z "$PORT" ] || misuse "--port has no effect, because the members of $DIR have their own ports on loopback."
    home=$DIR
  else
    home=$DIR/trial
    [ -e "$home/port" ] || say "${PORT:-2379}" | put "$home/port"
    [ -z "$PORT" ] || [ "$PORT" = "$(cat "$home/port")" ] ||
      refuse "The trial copy has the port $(cat "$home/port"). Leave --port out, or delete $home with its data."
    write_trial
    say "The members' addresses are not on loopback, so a trial copy with its own data runs in $home."
  fi
  unlock
  # The first launcher may have to build, and the others need not wait for it in silence.
  "$CONCLAVE_DEPLOY/bin/conclave" --version >/dev/null

  # Members must not share a data directory, or any variable that the set-up gives each of them.
  unset ETCD_DATA_DIR ETCD_WAL_DIR
  # shellcheck disable=SC2046
  unset $(sed -n 's/^\(ETCD_[A-Z_]*\)=.*/\1/p' "$home"/members/*/member.env)
  CLUSTER_HOME=$home/logs
  mkdir -p "$CLUSTER_HOME"
  # shellcheck disable=SC2329 # members.sh calls it.
  member_name() {
    say $chosen | sed -n "$1p" | cut -d , -f 2
  }
  numbers=$(say $chosen | awk '{ print NR }')
  stop_at_exit : $numbers
  for number in $numbers; do
    own=$home/members/$(member_name "$number")
    spawn_member "$number" "$self" start "$own"
    say "${own##*/}  $(sed -n 's/^ETCD_ADVERTISE_CLIENT_URLS=//p' "$own/member.env")  pid $(pid_of "$number")"
  done
  say "The logs are in $CLUSTER_HOME. Ctrl-C stops the members, and keeps their data. In another shell:"
  print_check "$home"
  supervise : $numbers
}
