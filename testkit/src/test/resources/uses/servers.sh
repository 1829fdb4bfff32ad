# Fills the servers of ComparisonServers, which passes their addresses.
set -eu
export PATH="$BIN:$PATH" HOME="$PWD" ETCDCTL_DIAL_TIMEOUT=60s ETCDCTL_COMMAND_TIMEOUT=60s

call() {
  curl -fsS --retry 120 --retry-delay 1 --retry-all-errors -o response \
    --cacert "$CERTS/ca.crt" --cert "$CERTS/me.crt" --key "$CERTS/me.key" -XPUT "$@"
}

for url in "http://$OPEN" "http://$PROTECTED" "https://$TLS" "https://$MUTUAL"; do
  call "$url/v2/keys/a" -d value=1
done

call "$PROTECTED/v2/keys/app/a" -d value=2
call "$PROTECTED/v2/auth/roles/guest" -d '{"role":"guest","permissions":{"kv":{"read":["/a"]}}}'
call "$PROTECTED/v2/auth/roles/app" -d '{"role":"app","permissions":{"kv":{"read":["/app/*"]}}}'
call "$PROTECTED/v2/auth/users/app" -d '{"user":"app","password":"secret","roles":["app"]}'
call "$PROTECTED/v2/auth/users/root" -d '{"user":"root","password":"secret"}'
call "$PROTECTED/v2/auth/enable"
call "$PROTECTED/v3/auth/authenticate" -XPOST -d '{"name":"app","password":"secret"}'
sed 's/.*"token":"\([^"]*\)".*/\1/' response >token

"$JDK/bin/keytool" -importcert -noprompt -file "$CERTS/ca.crt" -keystore "$CERTS/trusted" -storepass secret
printf '%s\n' -Xmx12m -XX:MinHeapFreeRatio=50 >"$OPTIONS"
printf '%s\n' '[mine]' aws_access_key_id=user aws_secret_access_key=the-secret >"$PROFILES"

call "http://$S3/backups" --aws-sigv4 aws:amz:us-east-1:s3 -u user:the-secret
AWS_ACCESS_KEY_ID=user AWS_SECRET_ACCESS_KEY=the-secret \
  conclavectl --endpoints "$OPEN" archive run archive --copy-to s3://backups/a --s3-endpoint "http://$S3" &
trap 'kill $!' EXIT
until grep -qs '^revision=[1-9]' archive/copy; do
  kill -0 $!
  sleep 0.2
done
