# Follows docs/start/migrate.md with three members of etcd.
PATH=$DEPLOY/bin/etcd3:$PATH
AS_ETCD='s|^conclave|etcd|; s|var/lib/conclave|var/lib/etcd|'
ORIGINAL="s|^etcd |${ETCD:-/usr/bin/etcd} |"
SECURED="s|compare|& --user $ETCDCTL_USER --cacert $ETCDCTL_CACERT --cert $ETCDCTL_CERT --key $ETCDCTL_KEY|"
SECURED="$SECURED; s|compare|& --timeout 60s --total-timeout 120s|"

# keys: prints all keys with their revisions, versions and leases.
keys() {
  client 1 get --prefix '' -w fields | sed -n '/^"Key"/,$p'
}

start_cluster "$AS_ETCD; $ORIGINAL"
client 1 put leased value --lease "$(client 1 lease grant 3600 | cut -d' ' -f2)"

# Rehearse.
cd 1
follow migrate/rehearse-1
background rehearsal become migrate/rehearse-2
cd ..
await curl http://127.0.0.1:23790/health
follow migrate/rehearse-3 "$SECURED"
write_keys
compared=0
follow migrate/rehearse-3 "$SECURED" || compared=$?
[ $compared -eq 5 ] || fail "compare ended with code $compared although keys differ"
stop rehearsal KILL

# In place.
before=$(keys)
stop_all
for n in $MEMBERS; do
  start "$n" "$AS_ETCD"
done
use $MEMBERS
await follow migrate/in-place-1
[ "$(keys)" = "$before" ] || fail "the move has changed the keys"
for n in $MEMBERS; do
  grep -q 'took over from etcd' "$n.log" || fail "machine $n reports no import"
  ! grep 'overruled' "$n.log" || fail "machine $n takes the move for a loss"
  rm -r "$n/var/lib/etcd/member/before-move" "$n/var/lib/etcd/member/wal/before-move"
done
write_keys
expect_keys $WRITTEN $MEMBERS

# Go back. Each ellipsis stands for the member's usual flags or their values.
before=$(keys)
follow migrate/go-back-1
stop_all
usual=$(text_of cluster/start-a-new-cluster-1 's/.*--data-dir [^ ]*//')
for n in $MEMBERS; do
  cp back.db "$n/"
  (cd "$n" && become migrate/go-back-2 "s|--initial-.*|--initial-${usual#*--initial-}|; $(for_machine "$n")")
  background "$n" become_member "$n" migrate/go-back-3 "s|…|$usual|; $ORIGINAL"
done
use $MEMBERS
[ "$(keys)" = "$before" ] || fail "the way back has changed the keys"
write_keys
expect_keys $WRITTEN $MEMBERS
