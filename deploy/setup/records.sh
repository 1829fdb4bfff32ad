# The records of a set-up, which conclave-setup keeps in DIR/ca, and the checks that precede a change. POSIX sh.
#
#   ca/names          one record a line: "member,NAME,HOST,PORT" or "client,NAME". A record is never changed or removed
#   ca/clients        the directory of make-certificates for the client URLs, with the members' and the clients' certificates
#   ca/peers          the same for the peer URLs, with only the members' certificates
#   ca/root-password
#
# Records have no spaces or wildcards, so lists of them are split into words. Only the CAs' lists record what is revoked.
# shellcheck disable=SC2086,SC2034,SC2154 # The parts of conclave-setup share their variables.

MEMBERS_MAX=9

# unpack RECORD: sets kind, name, host and port, and authorities to the CAs that sign its certificates.
unpack() {
  IFS=, read -r kind name host port <<END
$1
END
  authorities=clients
  [ "$kind" != member ] || authorities='clients peers'
}

lower() {
  say "$1" | tr '[:upper:]' '[:lower:]'
}

# member_record NAME=ADDRESS: prints the record. make-certificates checks the digits of an IP address.
member_record() {
  case $1 in *=?*) ;; *) misuse "--member needs NAME=ADDRESS, not '$1'." ;; esac
  name=${1%%=*} host=$(lower "${1#*=}") port=2379
  check_name "$name"
  # A member's certificate is also a client certificate, whose name is its user.
  [ "$(lower "$name")" != root ] || misuse "A member must not be named root, because its certificate would have root's rights."
  case $host in
    *://*) misuse "Give the address of $name without a scheme, as HOST or HOST:PORT." ;;
    \[*:*\]:*) port=${host##*:} host=${host%\]:*} host=${host#\[} ;;
    \[*:*\]) host=${host%\]} host=${host#\[} ;;
    *:*:*) ;;
    *:*) port=${host#*:} host=${host%:*} ;;
  esac
  check_number "The port of $name" "$port" 65533
  case $host in
    *[!0.:]*) ;;
    *) misuse "The address of $name must be one at which the others reach it, not '${1#*=}'." ;;
  esac
  case $host in
    *:*) pattern='[0-9a-f:.]{2,45}' ;;
    *[!0-9.]*) pattern='[a-z0-9_][a-z0-9_-]*(\.[a-z0-9_][a-z0-9_-]*)*' ;;
    *) pattern='(0|[1-9][0-9]{0,2})(\.(0|[1-9][0-9]{0,2})){3}' ;;
  esac
  case $host in
    *[[:space:]]*) false ;;
    *) [ ${#host} -le 253 ] && say "$host" | LC_ALL=C grep -Eqx "$pattern" ;;
  esac || misuse "'$host' is no host name or IP address."
  say "member,$name,$host,$port"
}

is_loopback() {
  case $1 in
    localhost | ::1) ;;
    *[!0-9.]*) false ;;
    127.*) ;;
    *) false ;;
  esac
}

# url HOST PORT [SCHEME]
url() {
  case $1 in
    *:*) say "${3:-https}://[$1]:$2" ;;
    *) say "${3:-https}://$1:$2" ;;
  esac
}

# only KIND RECORD...: prints the records of members or of clients.
only() {
  wanted_kind=$1
  shift
  say "$@" | grep "^$wanted_kind," || :
}

# has ITEM LIST...
has() {
  item=$1
  shift
  case " $* " in *" $item "*) ;; *) false ;; esac
}

# record_of NAME RECORD...: prints the record with this name, if there is one. Some file systems ignore the case.
record_of() {
  wanted_name=$1
  shift
  say "$@" | awk -F , -v name="$wanted_name" 'tolower($2) == tolower(name)'
}

# named_records: prints the records of NAMES.
named_records() {
  for name in $NAMES; do
    record=$(record_of "$name" $ALL)
    case $record, in
      *,"$name",*) say "$record" ;;
      *) refuse "$DIR has no member or client $name. 'conclave-setup list' shows the names." ;;
    esac
  done
}

# revoked_in LIST: prints the serial numbers in a revocation list.
revoked_in() {
  text=$(openssl crl -in "$1" -noout -text 2>/dev/null) || refuse "$1 is missing or damaged. Put the newest copy back."
  say "$text" | sed -n 's/^ *Serial Number: *//p'
}

# copy_of AUTHORITY: prints the path of the unpacked record's files in its own directory, without their suffix.
copy_of() {
  if [ "$kind" = member ]; then say "$DIR/members/$name/$1/$name"; else say "$DIR/clients/$name/$name"; fi
}

# check_issued: the CAs must know each certificate that was handed out, or a revocation would miss it.
check_issued() {
  for record in $ALL; do
    unpack "$record"
    for authority in $authorities; do
      copy=$(copy_of "$authority").crt
      ! cmp -s "$copy" "$DIR/ca/$authority/$name.crt" || continue
      serial=$(openssl x509 -in "$copy" -noout -serial 2>/dev/null) || continue
      cut -f 4 "$DIR/ca/$authority/revoked.index" | grep -qx "${serial#*=}" ||
        refuse "$DIR/ca is older than $copy. Put its newest copy back. If that is lost, copy this file to $DIR/ca/$authority."
    done
  done
}

# read_records: sets ALL to all records, ACTIVE to those that are not revoked, and IS_LOCAL if the members are on loopback.
read_records() {
  [ -f "$DIR/ca/names" ] ||
    refuse "$DIR is no set-up, because it lacks ca/names. Put the directory ca back, or begin with 'conclave-setup create'."
  for file in root-password clients/ca.crt peers/ca.crt; do
    [ -s "$DIR/ca/$file" ] || refuse "$DIR/ca/$file is missing. Put it back. Each member's directory has a copy."
  done
  if LC_ALL=C grep -Evqx '(member,[A-Za-z0-9][A-Za-z0-9_.@-]*,[a-z0-9_.:-]+,[1-9][0-9]*|client,[A-Za-z0-9][A-Za-z0-9_.@-]*)' "$DIR/ca/names" ||
    ! grep -q ^member, "$DIR/ca/names"; then
    refuse "$DIR/ca/names is damaged. Put the newest copy back."
  fi
  revoked=$(revoked_in "$DIR/ca/clients/revoked.crl" && revoked_in "$DIR/ca/peers/revoked.crl")
  ALL=$(cat "$DIR/ca/names") ACTIVE='' IS_LOCAL=''
  for record in $ALL; do
    unpack "$record"
    ! is_loopback "$host" || IS_LOCAL=yes
    is_active=yes
    for authority in $authorities; do
      file=$DIR/ca/$authority/$name
      copy=$(copy_of "$authority")
      serial=$(openssl x509 -in "$file.crt" -noout -serial 2>/dev/null) ||
        refuse "$file.crt is missing or damaged. Put it back. $copy.crt is a copy."
      if has "${serial#*=}" $revoked; then
        is_active=
      elif [ "$(openssl pkey -in "$file.key" -passin pass: -pubout 2>/dev/null)" != "$(openssl x509 -in "$file.crt" -noout -pubkey)" ]; then
        refuse "$file.key is missing, or is not the key of $name.crt. Put it back. $copy.key is a copy."
      fi
    done
    [ -z "$is_active" ] || ACTIVE="$ACTIVE $record"
  done
}

# check_successor NEW OLD REMEDY: the directory NEW may replace OLD only if it has the same CAs, and all revocations.
check_successor() {
  for authority in clients peers; do
    [ ! -e "$2/$authority/ca.crt" ] || cmp -s "$1/$authority/ca.crt" "$2/$authority/ca.crt" ||
      refuse "$1 and $2 have different CAs, so they belong to different clusters. $3"
    [ -e "$2/$authority/revoked.crl" ] || continue
    new_serials=$(revoked_in "$1/$authority/revoked.crl")
    old_serials=$(revoked_in "$2/$authority/revoked.crl")
    for serial in $old_serials; do
      has "$serial" $new_serials || refuse "$1 is older than $2, because it lacks the revocation of $serial. $3"
    done
  done
}

# check_addresses RECORD...: these members must be able to run together.
check_addresses() {
  [ $# -le $MEMBERS_MAX ] || refuse "A set-up has at most $MEMBERS_MAX members. Use three or five."
  while [ $# -gt 1 ]; do
    unpack "$1"
    shift
    first=$name first_host=$host first_port=$port
    for record; do
      unpack "$record"
      [ "$(is_loopback "$host" && echo yes)" = "$(is_loopback "$first_host" && echo yes)" ] ||
        refuse "Only one of $first and $name has a loopback address, so they could not reach each other. Give all members addresses of one kind."
      case $first_host,$host in
        "$host,$host" | localhost,127.0.0.1 | 127.0.0.1,localhost)
          [ $((port - first_port)) -ge 3 ] || [ $((first_port - port)) -ge 3 ] ||
            refuse "$first and $name would share a port. Each member needs three, so write for example $name=$(url "$host" $((first_port + 100)) | cut -d / -f 3)."
          ;;
      esac
    done
  done
}

# lock: keeps other runs from changing the set-up until this one exits or calls unlock.
lock() {
  trap 'exit 130' INT TERM HUP
  [ -d "$DIR" ] && [ -w "$DIR" ] || refuse "$DIR is no directory that you may write to."
  mkdir "$DIR/.lock" 2>/dev/null ||
    refuse "Another run is changing $DIR, or was killed. If none is active, delete $DIR/.lock and repeat that run."
  trap unlock EXIT
}

unlock() {
  trap - EXIT
  rm -rf "$DIR/.lock"
  # A refused "create" leaves no directory behind.
  [ -z "$is_new" ] || rmdir "$DIR" 2>/dev/null || :
}

list_expiries() {
  read_records
  {
    echo NAME KIND EXPIRES STATE
    for record in $ALL; do
      unpack "$record"
      state=valid
      has "$record" $ACTIVE || state=revoked
      for authority in $authorities; do
        expiry_row "$DIR/ca/$authority/$name.crt" "$name" "$kind" $state
      done | sort -k 3 | head -n 1
    done
    for authority in clients peers; do
      expiry_row "$DIR/ca/$authority/ca.crt" "ca/$authority" CA valid
    done
  } | awk '{ printf "%-20s %-7s %-11s %s\n", $1, $2, $3, $4 }'
}

# expiry_row FILE NAME KIND STATE
expiry_row() {
  shown_state=$4
  [ "$4" = revoked ] || openssl x509 -in "$1" -noout -checkend 0 >/dev/null || shown_state=expired
  day=$(openssl x509 -in "$1" -noout -enddate | sed 's/.*=//' |
    awk '{ printf "%s-%02d-%02d", $4, (index("JanFebMarAprMayJunJulAugSepOctNovDec", $1) + 2) / 3, $2 }')
  say "$2 $3 $day $shown_state"
}
