# Follows docs/operate/archive.md beside a running cluster. archive-copy.sh continues with its archive.

# become_unit: does what systemd does with the packaged unit and the page's settings.
become_unit() {
  unset ETCDCTL_ENDPOINTS ETCDCTL_CACERT ETCDCTL_CERT ETCDCTL_KEY ETCDCTL_USER
  eval "$(text_of archive/run-the-archiver-2 "s/=/='/; s/.*/export &'/")"
  eval "exec $(sed -n 's|%S/conclave-archive|backup/archive|; s|^ExecStart=/usr/bin/||p' \
    "$DEPLOY/package/conclave-archive.service")"
}

has_snapshot() {
  ls backup/archive/*.info
}

has_archived() {
  curl http://127.0.0.9:2382/metrics | grep -Ex "conclave_archive_revision $1(\.0)?"
}

await_next_second() {
  await is_after "$(date +%s)"
}

is_after() {
  [ "$(date +%s)" -gt "$1" ]
}

# Run the archiver. The unit continues after a kill.
background archiver become archive/run-the-archiver-1
await has_snapshot
write_keys
stop archiver KILL
background archiver become_unit
await_next_second
moment=$(date '+%F %T')
written_at_moment=$WRITTEN
await_next_second
write_keys
newest=$(status 3 Revision)
await has_archived "$newest"

# Verify it.
follow archive/verify-it-1

# Monitor it.
follow archive/monitor-it-1 >status.log
grep 'passed at' status.log

# Prune it. Nothing is old enough, so the moment stays.
follow archive/prune-it-1 's/$/ --yes/'
stop archiver KILL

# Restore a moment.
follow archive/restore-a-moment-1 "s/--to '[^']*'/--to '$moment'/" >restore.log 2>&1
restored_locally=$(grep -o 'Wrote revision [0-9]*' restore.log)
rm restored.db
