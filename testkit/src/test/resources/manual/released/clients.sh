# The commands that read and write keys, or inspect one member.
serve_default
enter readme/top-2 '^OK$'
enter readme/top-3 '^hello$'
enter readme/top-4 '"key":"/message","value":"hello","modifiedIndex":4,"createdIndex":4'

enter v2/top-1
enter v2/top-2 '"ttl":60'
enter v2/top-3 '"value":"1"'
enter v2/top-4 '"key":"/app/a"'
enter v2/top-5 compareAndSwap
enter v2/top-6 '"action":"create"'
enter v2/top-7 '"key":"/queue/[0-9]+"'
enter v2/top-8 '"value":"2"'
enter v2/top-9 '"action":"set".*"value":"1"'
enter v2/top-10 '"action":"delete"'
enter v2/the-v1-api-1
enter v2/the-v1-api-2 '"newKey":true'
enter v2/the-v1-api-3 '"prevValue":"1"'
enter v2/the-v1-api-4 '"value":"2"'
enter v2/the-v1-api-5 '"value":"1"'
enter v2/the-v1-api-6 '"prevValue":"2"'
enter v3/top-1 '^OK$'
enter v3/top-2 '"value":"1"'
enter v3/top-3 '"value":"MQ=="'

enter command-line/top-1 --lease s/COMMAND/put/
enter command-line/v3-commands-1 '^OK$'
enter command-line/v3-commands-2 '^hello$'
enter command-line/v3-commands-3 '"value":"aGVsbG8="'
enter command-line/v3-commands-4 'IS LEADER'
enter command-line/v2-commands-1 '^hello$'
enter command-line/v2-commands-2 '^hello$'
enter command-line/v2-commands-3 '^me$'
enter command-line/v2-commands-4 '^/session/1$'
enter command-line/locks-1 'token [0-9]+$'

enter history/http-routes-1 '"value":"live"'
enter history/http-routes-2 '"bGl2ZQ=="'
enter history/http-routes-3 '"revision"'
enter history/http-routes-4 '"L2FwcC8="'
enter history/sizes-by-prefix-1 /app/ 's|\[PREFIX]|/|'
enter history/sizes-by-prefix-2 total s/registry/app/
enter troubleshooting/something-is-full-5 /app/
enter java/embed-it-in-your-program-1 '"value":"hello"' "s|localhost:[0-9]*/etcd|$URL|"

enter quotas/top-1
enter quotas/top-2 /registry/events/
enter quotas/top-3
enter troubleshooting/find-a-noisy-client-2 127.0.0.1
conclavectl lease grant 600
enter troubleshooting/find-a-noisy-client-3 'revoked 1 lease' 's/$/ --yes/'

# A slow disk is a finding of doctor, so these commands may need another attempt.
await enter monitoring/the-state-of-the-cluster-1 ^Healthy
await enter migrate-reference/a-move-that-waits-1 ^Healthy "s|URL|$URL|"
background top become monitoring/the-state-of-the-cluster-2
await grep default top.log
stop top KILL || :
enter troubleshooting/top-2
[ -s report.zip ] || fail "there is no report"
enter monitoring/logging-1

enter troubleshooting/something-is-full-6 '^2$' s/PREFIX/app/
enter troubleshooting/something-is-full-9 '"revision":'
enter troubleshooting/something-is-full-10 compacted "s/REVISION/$(change /last -XPUT -d value=1)/"
enter recovery/a-member-was-overruled-1

export ETCDCTL_API=3
enter commands/top-1 --lease s/COMMAND/put/
enter dump-and-load/top-3 '^OK$'
enter dump-and-load/top-4
enter dump-and-load/top-5 /prod/db/port
enter dump-and-load/top-6
holds /prod/db/port 5432
conclavectl dump /prod/ >prod.yaml
enter dump-and-load/review-in-ci-1
enter tool-speed/dump-and-load-1 '' 's|PREFIX|/prod/|'
enter tool-speed/dump-and-load-2

enter applications/configuration-that-follows-changes-1 '^OK$'
enter applications/configuration-that-follows-changes-7 '^old-host$'
enter applications/service-discovery-1
enter applications/service-discovery-2 '^OK$'
enter applications/service-discovery-3 keepalived
enter applications/service-discovery-4 '^127.0.0.1:'
enter applications/a-lock-with-a-fencing-token-1 'my token is [0-9]+$'
enter applications/an-election-1
enter applications/an-election-2
enter applications/an-election-3 '^127.0.0.1:'
enter applications/an-election-4
unset ETCDCTL_API

stop member TERM
serve settings/top-1 "s|…|$(alone default)|"
holds /message hello
stop member TERM
background member eval "export $(text_of hosts/ports-1); exec conclave $(alone default)"
await holds /message hello
stop member TERM
serve kubernetes/run-it-1 "s|…|$(alone default) --enable-v2=false|" http://127.0.0.1:2381

enter testing/simulation-2
