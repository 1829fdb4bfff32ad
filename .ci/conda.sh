# Installs Kubernetes, Helm and the S3 servers. Sourced by run and nightly; POSIX sh.

# Programs that Debian lacks come from conda-forge. They are kept outside the checkout, where no build deletes them.
downloads=${XDG_CACHE_HOME:-${HOME:-$(getent passwd "$(id -u)" | cut -d: -f6)}/.cache}/conclave-ci

# from_conda_forge NAME ALTERNATIVE PACKAGE...: installs the packages in $downloads/NAME, unless an earlier run did.
from_conda_forge() {
  prefix=$downloads/$1
  alternative=$2
  shift 2
  [ ! -e "$prefix/installed" ] || return 0
  if ! command -v micromamba >/dev/null; then
    echo ".ci/run: micromamba is missing. Install it, or set $alternative." >&2
    exit 1
  fi
  rm -rf "$prefix"
  micromamba create -q -y -p "$prefix" --override-channels -c conda-forge "$@"
  touch "$prefix/installed"
}

if [ -z "${KUBE_BIN:-}" ]; then
  kubernetes=1.34.3
  from_conda_forge "kubernetes-$kubernetes" \
    "KUBE_BIN to a directory with kube-apiserver, kube-controller-manager, kubectl and kubeadm $kubernetes" \
    "kubernetes-server=$kubernetes" "kubernetes-client=$kubernetes"
  export KUBE_BIN="$prefix/bin"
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

export CONCLAVE_KUBERNETES_TESTS=required
