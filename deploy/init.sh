# Lets a launcher be process 1 of a container; POSIX sh. The kernel discards every signal for which that process has no
# handler, and a JVM has none while it starts. So the shell stays, and runs the program as its child.

# needs_init: is this process 1, and no service? systemd's PrivatePIDs and systemd-nspawn also start a process 1, but
# accept the notification of readiness only from that process.
needs_init() {
  [ $$ = 1 ] && [ "${SYSTEMD_EXEC_PID-}" != 1 ] && [ "${NOTIFY_SOCKET:+${container-}}" != systemd-nspawn ]
}

# run_as_child STATUS ARGUMENT...: runs this launcher again, forwards signals to it, and exits with its status.
# If the child dies of a stop that was forwarded, the status is STATUS.
run_as_child() {
  conclave_stopped_status=$1
  shift
  # A background job reads /dev/null, unless it gets the input through a descriptor. The caller may use any of them.
  conclave_input=
  if (true 3<&0) 2>/dev/null; then
    for conclave_descriptor in 3 4 5 6 7 8 9; do
      (true <&$conclave_descriptor) 2>/dev/null || conclave_input=$conclave_descriptor
    done
  fi
  if [ -n "$conclave_input" ]; then
    eval "exec $conclave_input<&0; /bin/sh \"\$0\" \"\$@\" <&$conclave_input $conclave_input<&- &"
  else
    /bin/sh "$0" "$@" &
  fi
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
