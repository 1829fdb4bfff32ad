# The life of a tenant, and the commands after a forced start.
enter tenants/set-up-a-tenant-1 '' 's/--client/--member a=127.0.0.1 &/'
serve readme/top-1 "s|\$| $(alone default) --access-log access.log --access-log-level refusals|"
export ETCDCTL_API=3
conclavectl user add root:R00t
conclavectl auth enable
export ETCDCTL_USER=root:R00t

enter tenants/set-up-a-tenant-2
enter tenants/set-up-a-tenant-3
enter tenants/set-up-a-tenant-4
enter tenants/set-up-a-tenant-5
enter tenants/set-up-a-tenant-6

# This member has no TLS, so a second user of the role stands for the tenant's certificate.
conclavectl user add pod:secret
conclavectl user grant-role pod blue
change /blue/a -XPUT -d value=1 -u pod:secret
responds 401 /green/a -XPUT -d value=1 -u pod:secret
await enter tenants/find-a-noisy-tenant-1 pod
enter tenants/find-a-noisy-tenant-2 /blue/
enter tenants/find-a-noisy-tenant-3 /blue/
await enter tenants/find-a-noisy-tenant-4 /green/a 's|var/log/conclave/||'

change /blue/a -XDELETE -u pod:secret
enter tenants/undo-one-tenant-s-mistake-1 '' 's/--by blue/--by pod --yes/'
holds /blue/a 1 -u pod:secret

enter two-sites/drills-1
[ -s drill.backup ] || fail "there is no backup"
await enter recovery/quorum-lost-for-good-1 ^Healthy
enter recovery/quorum-lost-for-good-2 '' 's/$/ --yes/'
enter two-sites/after-a-disaster-1 '' 's/$/ --yes/'

enter tenants/remove-a-tenant-1
enter tenants/remove-a-tenant-2
enter tenants/remove-a-tenant-3 '^1$'
enter tenants/remove-a-tenant-4
enter tenants/remove-a-tenant-5
responds 401 /blue/a -u pod:secret
