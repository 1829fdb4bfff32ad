# Installs the outside programs that tests run. Sourced after common.sh; POSIX sh.

export PROMTOOL="${PROMTOOL:-promtool}"
need \
  original-awk original-awk \
  strace strace \
  /usr/bin/etcdctl etcd-client \
  /usr/bin/etcd etcd-server \
  openssl openssl \
  curl curl \
  gpg gpg \
  gpg-agent gpg-agent \
  dnsmasq dnsmasq-base \
  ip iproute2 \
  nft nftables \
  faketime faketime \
  chromium chromium \
  /usr/lib/python3/dist-packages/etcd python3-etcd \
  /usr/lib/python3/dist-packages/etcd3 python3-etcd3 \
  go golang-go \
  /usr/share/gocode/src/go.etcd.io/etcd/clientv3 golang-etcd-server-dev \
  /usr/lib/postgresql postgresql \
  patroni patroni \
  "$PROMTOOL" prometheus

case $(node --version 2>/dev/null) in
  v2[6-9].* | v[3-9][0-9].*) ;;
  *)
    from_conda_forge nodejs-26 "the PATH to one with Node.js 26" nodejs=26
    PATH=${prefix:?}/bin:$PATH
    ;;
esac

if [ -z "${KUBE_BIN:-}" ]; then
  kubernetes=1.34.3
  from_conda_forge "kubernetes-$kubernetes" \
    "KUBE_BIN to a directory with kube-apiserver, kube-controller-manager, kubectl and kubeadm $kubernetes" \
    "kubernetes-server=$kubernetes" "kubernetes-client=$kubernetes"
  export KUBE_BIN="${prefix:?}/bin"
fi

if [ -z "${ETCD35_BIN:-}" ]; then
  from_debian_13 etcd-3.5 "ETCD35_BIN to a directory with etcd, etcdctl and etcdutl 3.5" "$(dpkg --print-architecture)" \
    etcd-server etcd-client
  export ETCD35_BIN="$prefix/usr/bin"
fi

if [ -z "${HELM:-}" ]; then
  from_conda_forge helm-4.2.0 "HELM to the path of helm" kubernetes-helm=4.2.0
  export HELM="$prefix/bin/helm"
fi

if [ -z "${S3_SERVERS_BIN:-}" ]; then
  from_conda_forge s3-servers "S3_SERVERS_BIN to a directory with minio and weed" \
    minio-server=2025.01.20.14.49.07 seaweedfs=4.18
  export S3_SERVERS_BIN="$prefix/bin"
fi

if [ -z "${GRPCURL:-}" ]; then
  from_conda_forge grpcurl-1.9.3 "GRPCURL to the path of grpcurl" grpcurl=1.9.3
  export GRPCURL="$prefix/bin/grpcurl"
fi

testkit/clients/fetch
