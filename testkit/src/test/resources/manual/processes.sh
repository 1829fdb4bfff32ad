# Starts, awaits and stops the processes of a script that follows the manual. POSIX sh.
set -eu
TOP=$PWD
PATH=$DEPLOY/bin:$PATH
RUNNING=

fail() {
  echo "FAILED: $*"
  exit 1
}

# The script may end while its output is redirected, so descriptor 3 keeps the original.
exec 3>&1
clean_up() {
  status=$?
  for process in $RUNNING; do
    stop "$process" KILL || :
  done
  [ $status -eq 0 ] || tail -n 15 "$TOP"/*.log >&3
  exit $status
}
trap clean_up EXIT
trap 'exit 130' INT TERM HUP

# await COMMAND...: repeats the command until it succeeds.
await() {
  deadline=$(($(date +%s) + 90))
  until ("$@") >"$TOP/await.log" 2>&1; do
    [ "$(date +%s)" -lt $deadline ] || fail "timed out: $*"
    sleep 0.2
  done
}

# background NAME COMMAND...: starts a command that ends with exec.
background() {
  process=$1
  shift
  "$@" </dev/null >>"$TOP/$process.log" 2>&1 &
  echo $! >"$TOP/$process.pid"
  RUNNING="$RUNNING $process"
}

# end_of NAME: waits for the process, and returns its exit code.
end_of() {
  code=0
  wait "$(cat "$TOP/$1.pid")" || code=$?
  RUNNING=$(without "$1" $RUNNING)
  return $code
}

# stop NAME SIGNAL
stop() {
  kill -s "$2" "$(cat "$TOP/$1.pid")"
  end_of "$1" || :
}

# without ITEM LIST...
without() (
  gone=$1
  shift
  for item; do
    [ "$item" = "$gone" ] || echo "$item"
  done
)
