# Follows docs/archive.md beside a running cluster, and restores the copy on machine 5.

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

# Copy it off the machine. Then the archiver's disk is lost, and the copy takes its place.
mkdir vault
await follow archive/copy-it-off-the-machine-1 's|[a-z]*:archive|vault/archive|'
stop archiver KILL
rm -r backup
mv vault backup

# Restore a moment, as a cluster of another size.
follow archive/restore-a-moment-1 "s/--to '[^']*'/--to '$moment'/"
restore 5 restored.db 's|--initial-cluster [^ ]*|--initial-cluster e=https://127.0.0.5:2380|'
await curl https://127.0.0.5:2379/health
expect_keys $written_at_moment 5
[ "$(status 5 Revision)" -ge $((newest + 1100000000)) ] || fail "the revision lacks the jump of one page"
stop 5 KILL
