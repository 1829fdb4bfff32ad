# The other ways from etcd and back. The installed etcd writes the v2 store that stands for the data of etcd 2.
ORIGINAL="s|^etcd |${ETCD:-/usr/bin/etcd} |"
serve_etcd() {
  serve migrate-reference/other-ways-back-2 "$ORIGINAL; s|back …|$1 $(alone a)|"
}

serve_etcd var/lib/etcd
change /key -XPUT -d value=etcd
stop member TERM

enter migrate-reference/etcd-2-and-0-4-3 'up to'
serve migrate-reference/etcd-2-and-0-4-1 "s|…|--enable-v2 $(alone a)|"
holds /key etcd
change /key -XPUT -d value=conclave
stop member TERM

enter migrate-reference/other-ways-back-1
serve_etcd back
holds /key conclave
stop member KILL

# A move in place is taken back.
background member conclave --enable-v2 --data-dir var/lib/etcd $(alone a)
await change /key -XPUT -d value=discarded
stop member TERM
enter migrate-reference/other-ways-back-3
serve_etcd var/lib/etcd
holds /key etcd
