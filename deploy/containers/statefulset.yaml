# Three members in any namespace of Kubernetes, rendered from the Helm chart. See docs/start/containers.md.
# If the image names no registry, put yours before it. Then run: kubectl apply -f statefulset.yaml
# Only members may connect to the peer port.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: conclave
  labels: {app.kubernetes.io/name: conclave}
spec:
  podSelector:
    matchLabels: {app.kubernetes.io/name: conclave}
  policyTypes: [Ingress]
  ingress:
    - ports: [{port: 2379}, {port: 2381}]
    - ports: [{port: 2380}]
      from:
        - podSelector:
            matchLabels: {app.kubernetes.io/name: conclave}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: conclave
  labels: {app.kubernetes.io/name: conclave}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app.kubernetes.io/name: conclave}
---
# Clients connect to this Service, which leads to the members that have a quorum.
apiVersion: v1
kind: Service
metadata:
  name: conclave
  labels: {app.kubernetes.io/name: conclave}
spec:
  type: ClusterIP
  selector: {app.kubernetes.io/name: conclave}
  ports:
    - {name: client, port: 2379, targetPort: client}
---
# Gives each pod a host name that follows its IP address.
apiVersion: v1
kind: Service
metadata:
  name: conclave-members
  labels: {app.kubernetes.io/name: conclave}
spec:
  clusterIP: None
  # A member becomes ready only after it has reached another one by its name.
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: conclave}
  ports:
    - {name: client, port: 2379, targetPort: client}
    - {name: peer, port: 2380, targetPort: peer}
    - {name: metrics, port: 2381, targetPort: metrics}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: conclave
  labels: {app.kubernetes.io/name: conclave}
spec:
  serviceName: conclave-members
  # Changing only this number does not change the members of the cluster.
  replicas: 3
  # The first pod cannot become ready alone. Updates still replace one pod at a time.
  podManagementPolicy: Parallel
  minReadySeconds: 10
  selector:
    matchLabels: {app.kubernetes.io/name: conclave}
  template:
    metadata:
      labels:
        app.kubernetes.io/name: conclave
    spec:
      automountServiceAccountToken: false
      # A Service named etcd would otherwise add variables that begin with ETCD_.
      enableServiceLinks: false
      securityContext:
        fsGroup: 2379
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 2379
        runAsNonRoot: true
        runAsUser: 2379
        seccompProfile:
          type: RuntimeDefault
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {app.kubernetes.io/name: conclave}
            - weight: 100
              podAffinityTerm:
                topologyKey: topology.kubernetes.io/zone
                labelSelector:
                  matchLabels: {app.kubernetes.io/name: conclave}
      containers:
        - name: conclave
          image: conclave:dev
          imagePullPolicy: IfNotPresent
          terminationMessagePolicy: FallbackToLogsOnError
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          args:
            - --name=$(POD)
            - --listen-peer-urls=http://0.0.0.0:2380
            - --listen-metrics-urls=http://0.0.0.0:2381
            - --advertise-client-urls=http://$(POD).$(DOMAIN):2379
            - --initial-advertise-peer-urls=http://$(POD).$(DOMAIN):2380
            - --initial-cluster=conclave-0=http://conclave-0.$(DOMAIN):2380,conclave-1=http://conclave-1.$(DOMAIN):2380,conclave-2=http://conclave-2.$(DOMAIN):2380
          env:
            - name: POD
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
            - name: NAMESPACE
              valueFrom:
                fieldRef: {fieldPath: metadata.namespace}
            - name: DOMAIN
              value: conclave-members.$(NAMESPACE).svc
            - {name: ETCD_AUTO_JOIN, value: "true"}
            # With this optional ConfigMap, the members found no new cluster even if all volumes are lost:
            #   kubectl create configmap conclave --from-literal=cluster-state=existing
            - name: ETCD_INITIAL_CLUSTER_STATE
              valueFrom:
                configMapKeyRef: {name: conclave, key: cluster-state, optional: true}
            # After a lost quorum, the operator sets this annotation on one pod.
            - name: ETCD_FORCE_NEW_CLUSTER
              valueFrom:
                fieldRef: {fieldPath: "metadata.annotations['force-new-cluster']"}
          ports:
            - {name: client, containerPort: 2379}
            - {name: peer, containerPort: 2380}
            - {name: metrics, containerPort: 2381}
          # Only readiness depends on the quorum, because a restart does not bring a quorum back.
          startupProbe:
            httpGet: {path: /livez, port: metrics}
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 43200 # A day, because the restore of a large store may take hours.
          livenessProbe:
            httpGet: {path: /livez, port: metrics}
            periodSeconds: 10
            timeoutSeconds: 10
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: metrics}
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 3
          resources:
            limits:
              memory: 1Gi
            requests:
              cpu: 500m
              memory: 1Gi
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - {name: tmp, emptyDir: {}}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 10Gi}
