# Follows the copy in docs/operate/archive.md after archive.sh, with a directory as the bucket, and restores the copy on machine 5.

has_copied() {
  [ "$(sed -n 's/^revision=//p' backup/archive/copy)" -ge "$1" ]
}

# Make a key.
mkdir -m 700 gnupg
echo words >passphrase
printf '%s\n' batch 'pinentry-mode loopback' 'passphrase-file passphrase' >gnupg/gpg.conf
echo s2k-count 65536 >gnupg/gpg-agent.conf
(
  export GNUPGHOME="$TOP/gnupg"
  trap 'gpgconf --kill gpg-agent' EXIT
  for step in 1 2 3; do
    follow archive/make-a-key-$step
  done
)

# Start the copy, which gets the archive's past too. Then the archiver's disk is lost.
mkdir -p buckets/backups/main
background archiver become archive/start-the-copy-1
await has_copied "$newest"
stop archiver KILL
rm -r backup/archive

# Restore from it, as a cluster of another size.
follow archive/restore-from-the-copy-1 "s/--to '[^']*'/--to '$moment'/" >restore.log 2>&1
grep -w "$restored_locally" restore.log || fail "the archive and its copy give different revisions"
restore 5 restored.db 's|--initial-cluster [^ ]*|--initial-cluster e=https://127.0.0.5:2380|'
await curl https://127.0.0.5:2379/health
expect_keys $written_at_moment 5
[ "$(status 5 Revision)" -ge $((newest + 200000000)) ] || fail "the revision lacks the jump of one page"
stop 5 KILL
