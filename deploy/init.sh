# Lets a launcher be process 1 of a container; POSIX sh. The kernel discards every signal for which that process has no
# handler, and a JVM has none while it starts. So the shell stays, and runs the program as its child.

# run_as_child STATUS ARGUMENT...: runs this launcher again, forwards signals to it, and exits with its status.
# If the child dies of a stop that was forwarded, the status is STATUS.
run_as_child() {
  conclave_stopped_status=$1
  shift
  exec 9<&0 # A background job would otherwise read /dev/null.
  /bin/sh "$0" "$@" <&9 9<&- &
  conclave_child=$!
  conclave_stopping=
  trap stop_child TERM INT HUP
  trap 'kill -QUIT "$conclave_child" || :' QUIT
  # A trap interrupts the wait.
  while :; do
    conclave_status=0
    wait "$conclave_child" 2>/dev/null || conclave_status=$?
    kill -0 "$conclave_child" 2>/dev/null || break
  done
  # The child may have ended while a trap ran. The shell then still has its status.
  conclave_last=0
  wait "$conclave_child" 2>/dev/null || conclave_last=$?
  [ "$conclave_last" = 127 ] || conclave_status=$conclave_last
  [ "$conclave_stopping$conclave_status" != yes143 ] || conclave_status=$conclave_stopped_status
  exit "$conclave_status"
}

# stop_child: a background job ignores SIGINT, so every stop is sent as SIGTERM. It is repeated, because a child that
# was just forked still has the handlers of this shell, and loses the signal.
stop_child() {
  conclave_stopping=yes
  while kill -TERM "$conclave_child" 2>/dev/null; do sleep 1; done &
}
