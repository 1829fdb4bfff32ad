# The commands that connect members: discovery, TLS, --auto-join, a proxy, and changes of the member list.

# with_tls N COMMAND [SED-SCRIPT]: becomes a command for member a on machine N, with the variables of the page on TLS.
with_tls() {
  own="s|/a\.|/$(echo "$1" | tr 123 abc).|g"
  for step in tls/certificates-3 tls/certificates-4 tls/certificates-5 tls/certificates-6; do
    eval "$(text_of $step "$own")"
  done
  become "$2" "${3:-}; s|var/lib|$1/&|; $(for_machine "$1")"
}

rm -r peers
enter tls/certificates-1
enter tls/certificates-2
printf '%s\n' 'cacert = certs/ca.crt' 'cert = certs/alice.crt' 'key = certs/alice.key' >>.curlrc
URL=https://127.0.0.1:2379

background registry conclave $(addresses 9) --initial-cluster default=http://127.0.0.9:2380
await curl http://127.0.0.9:2379/health
enter configuration/discovery-1
for n in 1 2 3; do
  background $n with_tls $n configuration/discovery-2 "s|…|--data-dir var/lib/conclave $(addresses $n https)|"
done
use 1 2 3
stop registry KILL
enter tls/certificates-7
await enter troubleshooting/top-1 '^Healthy: 3 of 3'
await enter recovery/no-majority-agrees-1 'Leadership transferred' "s/ID/$(id_of a)/"
enter leader/choose-the-leader-yourself-2 "^$(id_of b)"
await enter leader/choose-the-leader-yourself-3 'Leadership transferred' "s/ID/$(id_of b)/"
enter tls/from-http-to-https-between-members-1 updated "s/ID/$(id_of a)/"

stop_all
background member with_tls 1 tls/certificates-8 's|var/lib/conclave|&-alone|; s/,b=[^ ]*//'
await enter tls/certificates-9 ^Healthy
stop member KILL

enter tls/revocation-1
openssl crl -in certs/revoked.crl -noout -text | grep "$(openssl x509 -in certs/alice.crt -noout -serial | cut -d= -f2)"

# A member with --auto-join and the secret grows to three, although authentication is on.
unset ETCDCTL_CACERT ETCDCTL_CERT ETCDCTL_KEY
URL=http://127.0.0.1:2379
ETCDCTL_ENDPOINTS=$URL
openssl rand -hex 32 >etc/conclave/join-secret
start_joining() {
  background "$1" become cluster/start-a-new-cluster-1 \
    "${2:-}; $(for_machine "$1"); s/https/http/g; s|var/lib|$1|; s|--enable-v2=false|$(text_of cluster/members-that-replace-themselves-1)|"
}
start_joining 1 's/,b=.*//'
await curl "$URL/readyz"
change /kept -XPUT -d value=1
enter users/top-2
enter users/top-7
export ETCDCTL_USER=root:R00t
enter command-line/set-the-members-1 '' 's|s://a|://127.0.0.1|; s|s://b|://127.0.0.2|; s|s://c|://127.0.0.3|'
start_joining 2
start_joining 3
for n in 2 3; do
  URL=http://127.0.0.$n:2379
  await curl "$URL/readyz/non_learner"
  await holds /kept 1 -u root:R00t
done

URL=http://127.0.0.4:2379
ON_4="s|http://127.0.0.1:2379|$URL|"
background proxy become proxy/top-1 "$ON_4; s/https/http/g; s/…//"
await enter proxy/top-2 http://127.0.0.3:2379 "$ON_4"
holds /kept 1 -u root:R00t
stop proxy KILL

# A learner at a second site changes places with a, and back.
URL=http://127.0.0.1:2379
await enter two-sites/set-up-2 ETCD_NAME 's|https://10.1.0.1|http://127.0.0.4|'
start_joining 4 "s|--enable-v2=false|$(text_of two-sites/set-up-1)|; s|,c=[^ ]*|&,d=http://127.0.0.4:2380|"
await curl http://127.0.0.4:2379/health
await enter two-sites/know-what-a-disaster-would-cost-1 learner
await enter two-sites/switch-by-plan-1 '' 's/e,f/b,c --yes/'
await curl http://127.0.0.4:2379/readyz/non_learner
await enter two-sites/the-lost-site-returns-2 '' 's/$/ --yes/'
await curl "$URL/readyz/non_learner"
