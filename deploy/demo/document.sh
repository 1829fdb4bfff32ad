# What the demos share that type the commands of a document. Sourced after scene.sh; POSIX sh.
#
# The commands are shown as the document has them. If CLUSTER_PORT is given they run on other ports than
# its own: PORTS lists pairs document=port, set by the demo.

# here TEXT: the text with the ports that this run uses; there TEXT: with those of the document.
# A replaced port is marked until the end, because it may equal a port that a later pair replaces.
here() {
  text=$1
  for pair in $PORTS; do
    text=$(printf '%s\n' "$text" | sed -E "s/([: ])${pair%=*}([^0-9]|\$)/\1@@${pair#*=}\2/g")
  done
  printf '%s\n' "$text" | sed 's/@@//g'
}
there() {
  text=$1
  for pair in $PORTS; do
    text=$(printf '%s\n' "$text" | sed -E "s/:${pair#*=}([^0-9]|\$)/:@@${pair%=*}\1/g")
  done
  printf '%s\n' "$text" | sed 's/@@//g'
}

# part TEXT: says it after an empty line.
part() {
  printf '\n%s\n' "$*"
}

# type_in COMMAND PATTERN: runs a command of the document in $CLUSTER_HOME, and shows it with its answer,
# which stays in ANSWER and must be like the shell pattern.
type_in() {
  part "\$ $1"
  await "the end of the election" try_command "$1"
  # What -v adds is as long as it is different each time; the handshake is what it was for.
  ANSWER=$(there "$ANSWER" | sed -E '/^([*<>]|[{}] \[)/{/SSL connection using|alert/!d;}')
  say "$ANSWER"
  expect "$ANSWER" "$2"
}

# try_command COMMAND: sets ANSWER. It fails only if the command asks for the leader during an election.
try_command() {
  ANSWER=$(cd "$CLUSTER_HOME" && eval "$(here "$1") -sS --max-time 60" 2>&1) || :
  case "$1 $ANSWER" in *'/leader {"errorCode":301,'*) return 1 ;; esac
}

# expect TEXT PATTERN
expect() {
  # The pattern is meant as one.
  # shellcheck disable=SC2254
  case $1 in
    $2) ;;
    *) fail "expected $2" ;;
  esac
}

# serve N COMMAND [FLAG...]: starts a server by the document's command, with flags that are not shown.
serve() {
  number=$1
  part "\$ $2"
  arguments=$(here "$2 ")
  shift 2
  # The words of the command and its flags are meant to be split.
  # shellcheck disable=SC2086
  set -- ${arguments#* } "$@"
  (cd "$CLUSTER_HOME" && exec "$CONCLAVE_DEPLOY/bin/etcd" "$@") </dev/null >>"$CLUSTER_HOME/$number.log" 2>&1 &
  eval "pid_of_$number=$!"
  case " $STARTED " in *" $number "*) ;; *) STARTED="$STARTED $number" ;; esac
}

# answers URL [OPTION...]: is there an answer, and a good one?
answers() {
  url=$(here "$1")
  shift
  curl -sfk --max-time 2 -o /dev/null "$url" "$@"
}
