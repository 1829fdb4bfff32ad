# The manual describes this chart in docs/start/helm.md.

# The number of members: 1, 3 or 5. Change it with helm upgrade, not with kubectl scale.
replicaCount: 3
# With false, the chart has no hook, and replicaCount cannot change.
resizable: true
# With true, the hook permits an upgrade whose restarts interrupt the quorum because a member is down.
allowOutage: false
# With true, the members never found a cluster. They wait if no volume has data.
existingCluster: false
# Annotations for the Jobs and their pods, such as sidecar.istio.io/inject: "false".
jobAnnotations: {}
# The resources of the hook that adds and removes members.
resizeResources:
  requests: {cpu: 100m, memory: 128Mi}
  limits: {memory: 512Mi}
# The name of the Service and the StatefulSet. The default is RELEASE-conclave, or RELEASE if that contains "conclave".
fullnameOverride: ""

image:
  repository: conclave
  # The default is the release of the chart.
  tag: ""
  pullPolicy: IfNotPresent
# These and the following settings apply to all pods of the chart.
imagePullSecrets: []
nodeSelector: {}
tolerations: []
priorityClassName: ""
podLabels: {}
# An existing service account, such as one with a web identity for S3.
serviceAccountName: ""
# With true, the pods name no user and no groups. With auto, they omit the id 2379 on OpenShift, which assigns its own.
omitIds: auto
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 2379
  runAsGroup: 2379
  fsGroup: 2379
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}

# More flags, variables, files and annotations for the members.
extraArgs: []
extraEnvVars: []
extraVolumes: []
extraVolumeMounts: []
podAnnotations: {}
# The heap follows the memory limit. There is no CPU limit, because throttling delays heartbeats.
resources:
  requests: {cpu: 500m, memory: 1Gi}
  limits: {memory: 1Gi}
# These cannot change after the installation. To enlarge a volume, edit its claim.
persistence:
  size: 10Gi
  storageClass: ""
  # The data directory, relative to the volume.
  directory: member.etcd

# Members prefer different nodes and zones. With "required", two of them never share a node.
spreading: preferred
# This replaces the rules of spreading.
affinity: {}
topologySpreadConstraints: []

service:
  type: ClusterIP
  annotations: {}
# A member's host name is POD.NAME-SUFFIX.NAMESPACE.svc, followed by the domain if one is set. Neither value can change.
headless:
  suffix: members
  clusterDomain: ""
networkPolicy:
  # Only members may connect to the peer port.
  enabled: true
  # The peers of a NetworkPolicy that may connect to the client port. An empty list admits everyone.
  clientsFrom: []

auth:
  # The name of a Secret turns authentication on.
  existingSecret: ""
  passwordKey: root-password
  # At least 16 random bytes, with which a member on an empty volume proves itself. With tls.peer, it is not needed.
  joinSecretKey: join-secret

# Each Secret has tls.crt, tls.key and ca.crt. Without existingSecret, cert-manager issues it.
tls:
  client:
    enabled: false
    existingSecret: ""
    # Clients need a certificate of the same CA.
    requireCertificate: false
  peer:
    # This cannot change after the installation.
    enabled: false
    existingSecret: ""
  certManager:
    # For example {kind: ClusterIssuer, name: internal-ca}.
    issuerRef: {}
    clusterDomain: cluster.local
    # More names under which clients reach the Service.
    extraDnsNames: []

# These need the Prometheus Operator. The labels are those by which your Prometheus selects the objects.
metrics:
  serviceMonitor: {enabled: false, labels: {}}
  # The rules cover every cluster that Prometheus scrapes, so enable them in one release.
  alerts:
    enabled: false
    labels: {}
    # The address at which you publish docs/troubleshooting.md. Without it, the alerts link to the Debian package's file.
    runbookUrl: ""

archive:
  enabled: false
  keep: 7d
  # For example s3://backups/main.
  copyTo: ""
  # A Secret whose keys are variables, such as AWS_ACCESS_KEY_ID and AWS_ENDPOINT_URL.
  credentialsSecret: ""
  # A Secret whose keys become files in /etc/conclave/archive.
  filesSecret: ""
  # More flags of archive run, such as --encrypt-to=/etc/conclave/archive/public.asc.
  extraArgs: []
  verifySchedule: "17 3 * * *"
  # These also apply to the verification, which holds all keys in memory.
  resources:
    requests: {cpu: 100m, memory: 256Mi}
    limits: {memory: 1Gi}
  persistence:
    size: 50Gi
    storageClass: ""

# A new cluster begins with the data of an archive's copy. Volumes that have a member are left alone.
restore:
  # For example s3://backups/main.
  from: ""
  # A revision, or a time such as 2026-03-01T14:30:00Z.
  to: ""
  credentialsSecret: ""
  # A Secret whose keys become files in /etc/conclave/restore.
  filesSecret: ""
  # More flags of archive restore, such as --decrypt-with=/etc/conclave/restore/secret.asc.
  extraArgs: []
