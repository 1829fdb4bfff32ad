# Follows docs/start/cluster.md with the cluster that backup.sh has restored. It shrinks to one member, and grows again.

id_of() {
  printf %x "$(status "$1" MemberID)"
}

votes() {
  curl "https://127.0.0.$1:2379/readyz/non_learner"
}

# join COMMAND: adds member d, and starts it with the printed variables in place of its --initial-... flags.
join() {
  follow "$1" >added
  rm -rf 4/var
  start 4 "s/--initial-[^ ]* [^ ]*//g; s|^|env $(grep ^ETCD_ added | tr '\n' ' ')|"
  use $MEMBERS 4
}

# remove N: removes the member through the others, which go on serving.
remove() {
  id=$(id_of "$1")
  use $(without "$1" $MEMBERS)
  follow cluster/remove-a-member-2 "s/ID/$id/"
  end_of "$1" || fail "the removed member ended with code $?"
  use $MEMBERS
  write_keys
}

leader() {
  for n in $MEMBERS; do
    [ "$(status "$n" Leader)" != "$(status "$n" MemberID)" ] || { echo "$n" && return; }
  done
  return 1
}

# Move a member.
id=$(id_of 3)
stop 3 TERM
cp -Rp 3/var 9/
follow cluster/move-a-member-1 "s/ID/$id/"
start 9 "$RESTORED"
use 1 2 9
follow cluster/remove-a-member-1 | grep "$id.*https://127.0.0.9:2380" || fail "the list lacks the new URL"
write_keys

# Add a learner.
join cluster/add-a-learner-1
! votes 4 || fail "the learner votes before its promotion"
await follow cluster/add-a-learner-2 "s/ID/$(id_of 4)/"
await votes 4
expect_keys $WRITTEN 4 9

# Remove a member, and then the leader twice.
remove 4
for _ in 1 2; do
  await leader
  remove "$(cat await.log)"
done
last=$MEMBERS
expect_keys $WRITTEN "$last"

# Add a member.
join cluster/add-a-member-1
await votes 4
write_keys
expect_keys $WRITTEN $MEMBERS

# Changes without a quorum.
id=$(id_of 4)
stop 4 KILL
follow cluster/changes-without-a-quorum-1 "s/127.0.0.1/127.0.0.$last/" >members.log
grep -q "$id" members.log || fail "the IDs are not shown without a quorum"
