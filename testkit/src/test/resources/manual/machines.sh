# Stands in for the programs with which docs/production.md manages its machines. POSIX sh.
# The machine 127.0.0.N is the directory N. ProductionGuideTest makes the paths of the pages relative to it.

# ssh HOST COMMAND...: uses no subshell, so that this shell can wait for the services.
ssh() {
  caller=$PWD
  cd "$TOP/${1##*.}"
  shift
  eval "$*"
  ssh_status=$?
  cd "$caller"
  return $ssh_status
}

# scp FILE... HOST:DIRECTORY
scp() (
  for target; do :; done
  address=${target%%:*}
  cp $(without "$target" "$@") "$TOP/${address##*.}/${target#*:}"
)

sudo() {
  "$@"
}

# apt install -y FILE
apt() {
  [ -f "$3" ] || fail "$PWD has no $3"
  mkdir -p etc/default usr/lib
  ln -s "$DEPLOY" usr/lib/conclave
}

# chown [-R] USER FILE: all processes have the same user, so this only checks the path.
chown() (
  for file; do :; done
  [ -e "$file" ]
)

# systemctl VERB [--now] UNIT: the process of a unit on machine N has the name UNIT-N.
systemctl() {
  for unit; do :; done
  case $* in
    "start $unit" | "enable --now $unit") background "$unit-${PWD##*/}" become_service "$unit" ;;
    "stop $unit") stop "$unit-${PWD##*/}" TERM ;;
    *) fail "there is no stand-in for systemctl $*" ;;
  esac
}

# journalctl -u UNIT -o cat
journalctl() {
  cat "$TOP/$2-${PWD##*/}.log"
}

# become_service UNIT: runs the command of the packaged unit with its file of settings, and none of the operator's.
become_service() {
  definition=$DEPLOY/package/$1.service
  mkdir -p "var/lib/$(sed -n 's/^StateDirectory=//p' "$definition")"
  settings=$(sed -n 's/^EnvironmentFile=-/./p' "$definition")
  program=$(sed -n 's|%S|./var/lib|; s|^ExecStart=/usr/bin/||p' "$definition")
  forget_settings
  exec sh -ac ". $settings; exec $program"
}

# forget_settings: keeps the variables and files for AWS and etcdctl from applying.
forget_settings() {
  for name in $(env | sed -En 's/^((AWS|ETCDCTL)_[A-Z0-9_]*)=.*/\1/p'); do
    unset "$name"
  done
  export AWS_CONFIG_FILE="$TOP/none" AWS_SHARED_CREDENTIALS_FILE="$TOP/none"
}
