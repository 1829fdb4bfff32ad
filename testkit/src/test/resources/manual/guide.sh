# Follows docs/start/production.md, and then causes symptoms of docs/troubleshooting.md. GuidePage names the steps.
# It runs on the workstation 10.0.0.4, which also has the bucket.

# step NAME: runs a block of commands in this shell, and keeps its output.
step() {
  echo "$1"
  ln -sf "steps/$1.out" "$TOP/step.log"
  eval "$(cat "$TOP/steps/$1")" >"$TOP/steps/$1.out" 2>&1
}

# step_ends_with CODE NAME: runs a block whose last command must fail.
step_ends_with() {
  step_status=0
  step "$2" || step_status=$?
  [ $step_status -eq "$1" ] || fail "$2 ended with $step_status"
}

# printed PATTERN: the last step must have printed such a line.
printed() {
  grep -q "$1" "$TOP/step.log" || fail "the output lacks $1"
}

fetch() {
  curl -sS --fail-with-body --max-time 30 "$@"
}

await_ready() {
  for n in 1 2 3; do
    await fetch "http://10.0.0.$n:2381/readyz"
  done
}

has_no_leader() {
  fetch http://10.0.0.1:2381/metrics | grep '^etcd_server_has_leader 0'
}

has_copied() {
  [ "$(ssh root@10.0.0.3 sed -n s/^revision=//p /var/lib/conclave-archive/copy)" -ge "$1" ]
}

await_copy() {
  revision=$(conclavectl get /shop/db -w fields | sed -n 's/^"Revision" : //p')
  await has_copied "$revision"
}

# shows FILE ADDRESS: the member at this address presents that certificate.
shows() {
  [ "$(openssl s_client -connect "$2:2379" </dev/null 2>/dev/null | openssl x509)" = "$(cat "$1")" ]
}

# refuses PATTERN COMMAND...
refuses() {
  pattern=$1
  shift
  if "$@" >"$TOP/refusal.log" 2>&1 || ! grep "$pattern" "$TOP/refusal.log"; then
    fail "$* was not refused with $pattern"
  fi
}

# The reader has three machines, a workstation with the package, and a bucket.
export ETCDCTL_DIAL_TIMEOUT=60s ETCDCTL_COMMAND_TIMEOUT=60s
mkdir -m 700 workstation .gnupg
echo s2k-count 65536 >.gnupg/gpg-agent.conf
background minio exec env MINIO_ROOT_USER=YOUR-KEY-ID MINIO_ROOT_PASSWORD=YOUR-SECRET-KEY \
  MINIO_UPDATE=off MINIO_BROWSER=off minio server minio --quiet --address 10.0.0.4:9000
await fetch --aws-sigv4 aws:amz:us-east-1:s3 -u YOUR-KEY-ID:YOUR-SECRET-KEY -XPUT http://10.0.0.4:9000/backups
cd workstation
cp /share/conclave.deb .

step install-the-package-1
if [ -e "$TOP/steps/make-certificates-and-secrets-1" ]; then
  # The guide of release 1.7.0 sets the members up by hand.
  step make-certificates-and-secrets-1
  rm peers/ca.key clients/ca.key
  step start-the-members-1
  step start-the-members-2
  doctor=start-the-members-3 shop=clients/shop
else
  step start-the-members-1
  doctor=start-the-members-2 shop=prod/clients/shop/shop
fi
await_ready
await step $doctor
printed '^Healthy: 3 of 3'

step give-an-application-a-user-and-a-quota-1
step_ends_with 1 give-an-application-a-user-and-a-quota-2

step archive-to-the-bucket-1
step archive-to-the-bucket-2
[ "$AWS_ENDPOINT_URL" = http://10.0.0.4:9000 ] || fail "the page's endpoint was not replaced by MinIO's"
step archive-to-the-bucket-3
await_copy
step archive-to-the-bucket-4

step load-the-alerts-1
targets=$(grep -o '10\.0[0-9.:]*' prometheus.yml)
for target in $targets; do
  fetch "http://$target/metrics" >metrics
  grep -Eq '^(etcd_server_has_leader|conclave_archive_timeline) 1' metrics || fail "$target lacks the alerts' metrics"
done

step rehearse-a-lost-disk-1
await_ready
await conclavectl doctor
step rehearse-a-lost-disk-2
printed '^postgres://db1$'

step rehearse-a-restore-1
await_copy
step rehearse-a-restore-2
step rehearse-a-restore-3
step rehearse-a-restore-4
await_ready
await conclavectl doctor
step rehearse-a-restore-5
printed '^1042$'
step rehearse-a-restore-6
await_copy
[ "$revision" -gt 100000000 ] || fail "the revision did not jump, so the members are not restored"
step rehearse-a-restore-7

# These commands of the page of symptoms run on the healthy cluster.
step a-client-causes-the-load-1
printed 'archiver@'
step the-store-is-full-1
printed /shop/
step the-archive-has-a-problem-1
step links-from-alerts-1
if grep 'runbook_url:' ./*alerts.yml | grep -v 'https://.*/troubleshooting.md#'; then
  fail "these links were not replaced"
fi

# A key is deleted by mistake.
ETCDCTL_CERT=$shop.crt ETCDCTL_KEY=$shop.key conclavectl del /shop/db
step keys-were-deleted-or-overwritten-1

# A prefix is full, until its quota is raised.
conclavectl quota set /shop/ 1MB
printf '%0980000d' 0 >value
conclavectl put /shop/first <value
conclavectl put /shop/second <value 2>&1 | grep 'quota exceeded'
step a-prefix-is-full-1
step a-prefix-is-full-2
conclavectl put /shop/second <value

# Two members are down, and one of them has lost a file.
ssh root@10.0.0.3 'systemctl stop conclave-archive && systemctl stop conclave'
ssh root@10.0.0.2 'systemctl stop conclave && mv /etc/conclave/clients/m2.key .'
if ssh root@10.0.0.2 systemctl start conclave; then
  fail "a member without its key reported no failure"
fi
await ssh root@10.0.0.2 'journalctl -u conclave | grep "m2.key: no such file"'
step the-process-exits-1
printed m2.key
await has_no_leader
step_ends_with 5 there-is-no-leader-1
printed '^No quorum: 1 of 3'
ssh root@10.0.0.2 'mv m2.key /etc/conclave/clients/ && systemctl start conclave'
await fetch http://10.0.0.2:2381/readyz
ETCDCTL_ENDPOINTS=https://10.0.0.2:2379 conclavectl put /shop/db postgres://db2

# The remaining steps need the set-up of conclave-setup.
[ -d prod ] || exit 0
ssh root@10.0.0.3 'systemctl start conclave conclave-archive'
await_ready
step renew-the-certificates-1
for n in 1 2 3; do
  await shows prod/members/m$n/clients/m$n.crt 10.0.0.$n
done
ssh root@10.0.0.3 'sudo -u conclave cat /etc/conclave/archiver/archiver.crt' | cmp - prod/clients/archiver/archiver.crt

# The workstation becomes a fourth member through the printed commands, but not while it looks like a member of its own.
conclave-setup add prod --member m4=10.0.0.4 >printed
mkdir -p /var/lib/conclave/default.etcd/member
refuses 'data of another cluster' conclave-setup install prod/members/m4
rm -r /var/lib/conclave/default.etcd
echo ETCD_NAME=own >>/etc/default/conclave
refuses 'sets ETCD_NAME' conclave-setup install prod/members/m4
sed -i /^ETCD_NAME=/d /etc/default/conclave
sh -ec "$(grep '^  ' printed)"
await fetch http://10.0.0.4:2381/readyz
await sh -c 'conclavectl doctor | grep "4 of 4 members reachable"'

# A revocation reaches the members, and an older directory cannot undo it.
cp -R prod/members/m4 older
conclave-setup revoke prod shop >printed
sh -ec "$(grep '^  ' printed)"
await refuses 'alert certificate' fetch --cacert "$ETCDCTL_CACERT" --cert $shop.crt --key $shop.key https://10.0.0.1:2379/version
refuses 'lacks the revocation' conclave-setup install older
refuses 'another member' conclave-setup install prod/members/m1
