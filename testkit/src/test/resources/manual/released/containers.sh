# The commands for Compose, with the compose.yaml and the Containerfile below $CONTAINER_FILES.
# A function stands in for Docker: the service conclave-N is a process on machine N, with the variables of those files.

# variables_of N: prints the commands that export the variables of a service.
variables_of() {
  {
    sed -n '/ AS conclave$/,$s/.* \(ETCD_[^ ]*\).*/\1/p' "$CONTAINER_FILES/package/Containerfile"
    sed -n "/^x-environment:/,/^\$/p; /^  conclave-$1:/,/volumes:/p" "$CONTAINER_FILES/containers/compose.yaml" |
      sed -n 's/^ *\(ETCD_[A-Z0-9_]*\): /\1=/p'
  } | sed "s|//conclave-|//127.0.0.|g; s|//0.0.0.0|//127.0.0.$1|; s|=/data|=$1/data|; s/^/export /" |
    sed -E 's/:(2379)(,|$)/:2379\2/g; s/:(2380)(,|$)/:2380\2/g; s/:(2381)$/:2381/' # These become free ports.
}

become_service() {
  eval "$(variables_of "$1")"
  exec conclave
}

up() {
  for n; do
    background "$n" become_service "$n"
  done
  for n; do
    await curl "http://127.0.0.$n:2381/readyz"
  done
}

docker() {
  case $* in
    'compose up --detach --wait') up 1 2 3 ;;
    'compose up --detach --wait conclave-'?) up "${5#*-}" ;;
    'compose exec conclave-1 '*) shift 3 && "$@" ;;
    'compose rm --stop --force conclave-'?) stop "${5#*-}" TERM ;;
    'volume rm --force conclave_data-'?) rm -r "${4#*-}/data" ;;
    *) fail "containers.sh cannot imitate: docker $*" ;;
  esac
}

lose_volume() {
  lost=$(id_of conclave-2)
  enter containers/replace-a-lost-volume-2
  enter containers/replace-a-lost-volume-3
}

start_replacement() {
  enter containers/replace-a-lost-volume-4
  await curl http://127.0.0.2:2381/readyz/non_learner
  await id_of conclave-2
  ! curl "$URL/v2/members" | grep "$lost" || fail "the lost member is still listed"
  ETCDCTL_API=3 conclavectl --endpoints http://127.0.0.2:2379 get greeting | grep -x hello
}

enter containers/three-members-with-compose-1
enter containers/three-members-with-compose-2 '^OK$'
lose_volume
start_replacement

# The file has no secret for joining. So once there are users, root replaces the member.
enter users/top-1
enter users/top-2
enter users/top-7
export ETCDCTL_USER=root:R00t
lose_volume
await enter recovery/replace-a-member-1 "$lost"
await enter recovery/replace-a-member-2 removed "s/ID/$lost/"
await enter recovery/replace-a-member-3 existing 's/add c/add conclave-2/; s|https://127.0.0.3|http://127.0.0.2|'
CLUSTER_STATE=existing
start_replacement
