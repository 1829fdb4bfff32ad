# Installs Kubernetes, Helm and the S3 servers. Sourced after common.sh; POSIX sh.

if [ -z "${KUBE_BIN:-}" ]; then
  kubernetes=1.34.3
  from_conda_forge "kubernetes-$kubernetes" \
    "KUBE_BIN to a directory with kube-apiserver, kube-controller-manager, kubectl and kubeadm $kubernetes" \
    "kubernetes-server=$kubernetes" "kubernetes-client=$kubernetes"
  export KUBE_BIN="${prefix:?}/bin"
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
