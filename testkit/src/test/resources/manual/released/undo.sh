# The commands that take a mistake back, from the history, an archive or a backup.
# Without a terminal, --yes stands for the answer to undo's question.
YES='s/$/ --yes/'
serve_default
for user in root bob; do
  curl "$URL/v2/auth/users/$user" -XPUT -d "{\"user\":\"$user\",\"password\":\"p\",\"roles\":[\"root\"]}"
done
curl "$URL/v2/auth/enable" -XPUT
export ETCDCTL_USER=root:p
echo 'user = root:p' >>.curlrc
good=$(change /app/shop/db -XPUT -d value=kept)
enter upgrade/roll-back-1 '' "s|URL|$URL|; s/FILE/nightly.db/"
conclavectl etcdutl snapshot status nightly.db | grep -E '^[0-9a-f]+, '
background archiver conclavectl archive run var/lib/conclave-archive
await eval 'ls var/lib/conclave-archive/*.info'

# undoes COMMAND [SED-SCRIPT]: bob deletes the key in the revision REVISION, and the command brings it back.
undoes() {
  mistake=$(change /app/shop/db -XDELETE -u bob:p)
  enter "$1" '1 to restore' "${2:-}; s/REVISION/$mistake/; $YES"
  holds /app/shop/db kept
}

undoes history/select-keys-and-changes-2
undoes history/select-keys-and-changes-1 s/14/REVISION/
undoes history/select-keys-and-changes-4 "s/13/$good/"
undoes history/top-5 s/14/REVISION/
undoes recovery/undo-a-mistake-2 s/PREFIX/app/
undoes history/undo-from-an-archive-or-a-snapshot-2 s/1200/REVISION/
undoes history/undo-from-an-archive-or-a-snapshot-3
enter history/top-4 'bob +delete +/app/shop/db'
enter recovery/undo-a-mistake-1 'bob +delete +/app/shop/db' s/PREFIX/app/
enter history/undo-from-an-archive-or-a-snapshot-1 'bob +delete +/app/shop/db'
enter troubleshooting/data-is-wrong-1 'bob +delete +/app/shop/db' s/shop/app/
enter history/top-4 '\+kept' 's|$| --diff|'
stop archiver KILL

# The times have dates, so that midnight may lie between them.
next_second() {
  await eval "[ \$(date +%s) -gt $(date +%s) ]"
  date '+%F %T'
}
since=$(next_second)
change /app/shop/db -XPUT -d value=wrong
enter history/select-keys-and-changes-3 '1 to revert' "s/14:30 --until 14:35/'$since' --until '$(next_second)'/; $YES"
holds /app/shop/db kept

# Each kind of backup restores the key.
enter backup/formats-and-other-ways-1
mv keys.backup first.backup
enter backup/formats-and-other-ways-3
mkdir -p var/backups/conclave
background backups become backup/formats-and-other-ways-2
await eval 'ls var/backups/conclave/*.backup'
stop backups KILL
stop member TERM
enter backup/formats-and-other-ways-4 '' 's/DIR/default.etcd/; s/COPY/copy/'
enter backup/formats-and-other-ways-7 '' 's/SOURCE/default.etcd/; s/COPY/second-copy/'
for source in nightly.db first.backup keys.backup var/backups/conclave/*.backup copy second-copy; do
  serve backup/formats-and-other-ways-5 "s|nightly.db|$source|; s|…|$(alone a)|"
  holds /app/shop/db kept
  stop member KILL
  rm -r var/lib/conclave-new
done
serve backup/formats-and-other-ways-9 "s|…|$(alone a)|"
holds /app/shop/db kept
[ "$(change /later -XPUT -d value=1)" -gt 500000000 ] || fail "the revision has not jumped"
