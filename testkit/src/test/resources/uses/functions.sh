# Precedes each use. BIN is the build's directory of programs. CLIENT and PEER are two addresses for the use's own member.
# shellcheck disable=SC2034 # The uses read these variables.
set -eu
export PATH="$BIN:$PATH" HOME="$PWD"
PROCESS_1="unshare --pid --fork --kill-child --mount-proc"

# start COMMAND...: runs the command in the background, with this shell's standard input, even if that is closed.
start() {
  if (true 3<&0) 2>/dev/null; then
    exec 3<&0
    "$@" <&3 3<&- >started.log 2>&1 &
  else
    "$@" <&- >started.log 2>&1 &
  fi
  started=$!
}

# await COMMAND...: repeats the command until it succeeds, and fails if the started one has ended.
await() {
  until "$@" </dev/null >/dev/null 2>&1; do
    kill -0 "$started" 2>/dev/null || { cat started.log >&2 && return 1; }
    sleep 0.2
  done
}

# stop: sends SIGTERM to the launcher, as the runtime of a container would, and prints the exit code.
stop() {
  [ -z "${listener-}" ] || wait "$listener" || : # It examines the running member.
  launcher=$started
  while [ "$(cat "/proc/$launcher/comm")" = unshare ] || grep -q 'functions\.sh' "/proc/$launcher/cmdline"; do
    launcher=$(pgrep -oP "$launcher")
  done
  kill "$launcher"
  status=0
  wait "$started" 2>/dev/null || status=$?
  echo "exit code $status"
}

# serves COMMAND...: starts a member, writes and reads a key, and stops it.
serves() {
  start "$@" --name m --data-dir data --listen-client-urls "http://$CLIENT" --advertise-client-urls "http://$CLIENT" \
    --listen-peer-urls "http://$PEER" --initial-advertise-peer-urls "http://$PEER" --initial-cluster "m=http://$PEER"
  await curl -f "$CLIENT/v3/kv/put" -d '{"key":"L2E=","value":"MQ=="}'
  curl -s "$CLIENT/v3/kv/range" -d '{"key":"L2E="}' </dev/null | grep -o '"value":"[^"]*"'
  curl -s -o /dev/null -w 'v2: %{http_code}\n' "$CLIENT/v2/keys/a" </dev/null
  stop
}

# as_file DESCRIPTOR: opens a configuration file for the member there.
as_file() {
  printf '%s\n' 'name: m' 'data-dir: data' "listen-client-urls: http://$CLIENT" "advertise-client-urls: http://$CLIENT" \
    "listen-peer-urls: http://$PEER" "initial-advertise-peer-urls: http://$PEER" "initial-cluster: m=http://$PEER" >config.yaml
  eval "exec $1<config.yaml"
}

# archives COMMAND...: starts an archiver, and stops it after its first snapshot.
archives() {
  start "$@" archive run archive
  await sh -c 'find archive -name "*.db" | grep .'
  stop
}

# systemd tells the process that it starts its own id.
# shellcheck disable=SC2016
SERVICE='export INVOCATION_ID=1 SYSTEMD_EXEC_PID=$$; exec "$@"'

as_service() {
  sh -c "$SERVICE" - "$@"
}

as_service_with_private_pids() {
  $PROCESS_1 sh -c "$SERVICE" - "$@"
}

# notifies COMMAND...: like serves, but fails unless the service's main process reports that it is ready.
notifies() {
  python3 -c '
import re, socket, struct
listener = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
listener.setsockopt(socket.SOL_SOCKET, socket.SO_PASSCRED, 1)
listener.bind("notify")
listener.settimeout(120)
message, credentials = listener.recvmsg(4096, 4096)[:2]
sender = "/proc/%d/" % struct.unpack("3i", credentials[0][2])[0]
own = re.search(r"NSpid:.*\s(\d+)", open(sender + "status").read())[1]
assert "SYSTEMD_EXEC_PID=" + own in open(sender + "environ").read().split("\0"), "the sender is not the main process"
print(message.split()[0].decode(), file=open("notified", "w"))' &
  listener=$!
  until [ -S notify ]; do sleep 0.1; done
  export NOTIFY_SOCKET="$PWD/notify"
  serves "$@"
  cat notified
}
