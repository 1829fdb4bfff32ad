# Follows docs/operate/backup.md, and leaves the restored cluster running.

# Back up.
follow backup/back-up-1
follow backup/back-up-2
saved=$WRITTEN
write_keys
seen=$(status 3 Revision)

# Restore.
stop_all
for n in $MEMBERS; do
  restore "$n" nightly.db
done
use $MEMBERS
await follow backup/restore-2
WRITTEN=$saved
expect_keys $WRITTEN $MEMBERS
client 1 get /app/1 --rev "$seen" 2>&1 | grep -q 'has been compacted' || fail "a lost revision is not compacted"
write_keys
