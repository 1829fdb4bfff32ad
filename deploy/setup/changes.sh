# The commands of conclave-setup that change a set-up, and the next steps that they print. POSIX sh.
# Each checks everything first, then changes the CAs, then the records, and last the directories. So repeating a
# command completes it if it was killed.
# shellcheck disable=SC2086,SC2034,SC2154 # See records.sh.

make_certificates() {
  "$CONCLAVE_DEPLOY/tls/make-certificates" "$@"
}

# begin_change: locks and reads the set-up, and refuses it unless it is complete and up to date.
begin_change() {
  lock
  read_records
  for record in $(only member $ALL); do
    unpack "$record"
    check_successor "$DIR/ca" "$DIR/members/$name" "Put the newest copy of $DIR/ca back."
  done
  for own in "$DIR"/members/* "$DIR"/clients/*; do
    [ ! -d "$own" ] || [ -n "$(record_of "${own##*/}" $ALL)" ] ||
      refuse "$DIR/ca/names does not list $own. Put the newest copy of $DIR/ca back, or move that directory away."
  done
  # Without options, the script only checks the CA.
  make_certificates "$DIR/ca/clients"
  make_certificates "$DIR/ca/peers"
  check_issued
}

# certify DIRECTORY ACTIONS RECORD...: applies "issue", "revoke" or "revoke issue" to the records in both CAs.
# The first CA has all names, so it refuses whatever the second would. No signal stops the command from here on.
certify() {
  home=$1 actions=$2
  shift 2
  records=$*
  trap '' INT TERM HUP
  for signer in clients peers; do
    set -- --days "$DAYS"
    ! has revoke $actions || has issue $actions || set --
    count=0
    for record in $records; do
      unpack "$record"
      has $signer $authorities || continue
      count=$((count + 1))
      ! has revoke $actions || set -- "$@" --revoke "$name"
      ! has issue $actions || set -- "$@" "--$kind" "$name${host:+=$host}"
    done
    [ $count -eq 0 ] || make_certificates "$home/$signer" "$@"
  done
}

finish_change() {
  read_records
  write_all
  unlock
  trap - INT TERM HUP
}

# select_new: sets NEW to the records of WANTED that the set-up lacks, and refuses those that conflict.
select_new() {
  NEW=
  for record in $WANTED; do
    unpack "$record"
    known=$(record_of "$name" $ALL $NEW)
    if [ -z "$known" ]; then
      NEW="$NEW $record"
    elif [ "$known" != "$record" ]; then
      unpack "$known"
      refuse "The name $name is already taken by a $kind${host:+ at $(url "$host" "$port")}. Choose another name."
    elif ! has "$record" $ACTIVE $NEW; then
      refuse "$name is revoked. Leave it out, or admit it again with a new key: $(own_command replace "$name")"
    fi
  done
  # shellcheck disable=SC2046
  check_addresses $(only member $ACTIVE $NEW)
}

create_setup() {
  [ -n "$(only member $WANTED)" ] || misuse "create needs at least one --member NAME=ADDRESS."
  WANTED="$(only member $WANTED) client,root $(only client $WANTED)"
  if [ -e "$DIR/ca" ]; then
    begin_change
    select_new
    [ -z "$NEW" ] || refuse "$DIR already has a set-up. Use 'conclave-setup add' for further names, or another directory."
    say "$DIR already has these members and clients. They keep their keys and certificates."
  else
    ALL='' ACTIVE=''
    select_new
    [ -d "$DIR" ] || is_new=yes
    mkdir -p "$DIR"
    lock
    for own in "$DIR"/*; do
      [ ! -e "$own" ] || refuse "$DIR is not empty, and lacks the directory ca. Put that back, or use a new directory."
    done
    certify "$DIR/.lock/ca" issue $NEW
    openssl rand -hex 16 >"$DIR/.lock/ca/root-password"
    say $NEW >"$DIR/.lock/ca/names"
    mv "$DIR/.lock/ca" "$DIR/ca"
    say "Wrote the set-up to $DIR. Keep that directory secret and backed up, because it has all keys."
  fi
  finish_change
  if [ -n "$IS_LOCAL" ]; then
    say '' "Start the members:" "  $(own_command run)"
  else
    say '' "Start the members on their machines, which need the package:"
    print_installs $ACTIVE
    say "Or try the cluster on this machine:" "  $(own_command run)"
  fi
  say '' "Act as the user root, who may do everything, and check the cluster:"
  print_check "$DIR"
  print_grants $WANTED
}

add_names() {
  [ -n "$WANTED" ] || misuse "add needs a --member or a --client."
  begin_change
  select_new
  for record in $WANTED; do
    unpack "$record"
    has "$record" $NEW || say "$name already exists, and keeps its key and certificate."
  done
  certify "$DIR/ca" issue $NEW
  say $ALL $NEW | put "$DIR/ca/names"
  finish_change
  for record in $NEW; do
    unpack "$record"
    say "Wrote $DIR/${kind}s/$name."
  done
  for added in $(only member $WANTED); do
    unpack "$added"
    say '' "If the cluster runs, add $name to it as root, and start that member:" \
      "  conclavectl member add $name --peer-urls $(quoted "$(url "$host" $((port + 1)))")"
    if [ -n "$IS_LOCAL" ]; then say "  $(own_command run "$name")"; else print_installs "$added"; fi
  done
  [ -z "$(only member $WANTED)" ] || print_new_list
  print_grants $WANTED
}

renew_names() {
  begin_change
  chosen=$(named_records)
  for record in $chosen; do
    unpack "$record"
    has "$record" $ACTIVE || refuse "$name is revoked, so it is not renewed. To admit it again with a new key: $(own_command replace "$name")"
  done
  chosen=${chosen:-$ACTIVE}
  certify "$DIR/ca" issue $chosen
  finish_change
  say "Renewed for $DAYS days: $(names_of $chosen)."
  if [ -z "$IS_LOCAL" ] && [ -n "$(only member $chosen)" ]; then
    say '' "Give the members their certificates. They need no restart:"
    print_installs $chosen
  fi
  print_handovers $chosen
}

# revoke_names: the commands revoke and replace.
revoke_names() {
  [ -n "$NAMES" ] || misuse "$command needs the name of a member or a client."
  begin_change
  chosen=$(named_records)
  others=
  for record in $ACTIVE; do
    has "$record" $chosen || others="$others $record"
  done
  if [ "$command" = revoke ]; then
    ! has client,root $chosen || refuse "The operator needs root. To give it a new key: $(own_command replace root)"
    [ -n "$(only member $others)" ] || refuse "No member would remain. Add another one first."
    certify "$DIR/ca" revoke $chosen
    finish_change
    say "Revoked all certificates of $(names_of $chosen)."
    if [ -n "$(only member $chosen)" ]; then
      say '' "As root, remove each revoked member that the cluster still lists:" "  conclavectl member list" "  conclavectl member remove ID"
    fi
  else
    # shellcheck disable=SC2046 # A revoked member's address may have been given to another.
    check_addresses $(only member $others $chosen)
    certify "$DIR/ca" 'revoke issue' $chosen
    finish_change
    say "Revoked the earlier certificates of $(names_of $chosen), and issued new keys."
    print_handovers $chosen
    for replaced in $(only member $chosen); do
      [ -z "$IS_LOCAL" ] || break
      unpack "$replaced"
      say '' "Give $name its key and restart it, because its open connections use the old one:"
      print_installs "$replaced"
      say "  ssh root@$host systemctl restart conclave"
    done
  fi
  if [ -n "$IS_LOCAL" ]; then
    say '' "The members that run from $DIR apply the revocation within five seconds."
  elif [ -n "$(only member $others)" ]; then
    say '' "A member accepts the revoked certificates until it has the new list. Give it to all, without a restart:"
    print_installs $others
  fi
  if [ -n "$(only member $chosen)" ]; then
    say '' "A member's directory also has root's first password. If it has leaked, set another:" "  conclavectl user passwd root"
  fi
}

# own_command COMMAND [NAME]: prints a command line of this program for this set-up.
own_command() {
  say "conclave-setup $1 $(quoted "$DIR")${2:+ $2}"
}

names_of() {
  say "$@" | awk -F , '{ printf "%s%s", (NR > 1 ? ", " : ""), $2 }'
}

# print_installs RECORD...: prints the commands that bring the members' directories to their machines.
print_installs() {
  for record in $(only member "$@"); do
    unpack "$record"
    case $host in *:*) machine="[$host]" ;; *) machine=$host ;; esac
    say "  scp -r $(quoted "$DIR/members/$name") $(quoted "root@$machine:")" "  ssh root@$host conclave-setup install $name"
  done
}

# print_check DIRECTORY: the directory is the set-up or its trial copy.
print_check() {
  say "  . $(quoted "$1/clients/root/env")" "  conclavectl doctor"
}

print_new_list() {
  if [ -z "$IS_LOCAL" ]; then
    say '' "Give the other members the longer list, which applies at their next start:"
    for other in $ACTIVE; do
      has "$other" $WANTED || print_installs "$other"
    done
  fi
  say '' "The files env in $DIR/clients now have the new endpoints. Give them to the clients."
}

print_grants() {
  for record in $(only client "$@"); do
    unpack "$record"
    [ "$name" != root ] || continue
    say '' "Give $DIR/clients/$name to the client $name. It has no rights until root grants some, for example:" \
      "  conclavectl role add $name" "  conclavectl role grant-permission $name readwrite /$name/ --prefix" \
      "  conclavectl user add $name --no-password" "  conclavectl user grant-role $name $name"
  done
}

print_handovers() {
  [ -n "$(only client "$@")" ] || return 0
  say '' "Give these directories to their clients, and restart those that read their certificate only once:"
  for record in $(only client "$@"); do
    unpack "$record"
    say "  $DIR/clients/$name"
  done
}
