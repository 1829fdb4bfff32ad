# Takes over the volumes of Bitnami's etcd chart. Follow docs/start/helm.md, and keep these values for all upgrades.
# Also set fullnameOverride and replicaCount to the name and the size of the old StatefulSet.

# With a wrong name, the pods get new volumes. They must then wait, and not serve an empty store.
existingCluster: true
persistence:
  directory: data
# etcd's data names the members by these host names.
headless:
  suffix: headless
  clusterDomain: cluster.local
# This user owns the files. Not every kind of volume lets Kubernetes change their group.
podSecurityContext:
  runAsUser: 1001
  runAsGroup: 1001
  fsGroup: 1001
auth:
  passwordKey: etcd-root-password
