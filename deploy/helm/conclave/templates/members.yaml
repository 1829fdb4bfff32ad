{{- $name := include "conclave.name" . }}
{{- $label := include "conclave.label" . }}
{{- $tls := .Values.tls -}}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name }}
  labels: { {{- $label -}} }
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { {{- $label -}} }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: { {{- $label -}} }
spec:
  serviceName: {{ include "conclave.headless" . }}
  # Changing only this number does not change the members of the cluster.
  replicas: {{ .Values.replicaCount }}
  # The first pod cannot become ready alone. Updates still replace one pod at a time.
  podManagementPolicy: Parallel
  minReadySeconds: 10
  selector:
    matchLabels: { {{- $label -}} }
  template:
    metadata:
      {{- include "conclave.podLabels" (list . "") | nindent 6 }}
      {{- with .Values.podAnnotations }}
      annotations: {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      {{- include "conclave.pod" . | nindent 6 }}
      affinity:
        {{- with .Values.affinity }}
        {{- toYaml . | nindent 8 }}
        {{- else }}
        podAntiAffinity:
          {{- if eq .Values.spreading "required" }}
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: { {{- $label -}} }
          {{- end }}
          preferredDuringSchedulingIgnoredDuringExecution:
            {{- range list "kubernetes.io/hostname" "topology.kubernetes.io/zone" }}
            - weight: 100
              podAffinityTerm:
                topologyKey: {{ . }}
                labelSelector:
                  matchLabels: { {{- $label -}} }
            {{- end }}
        {{- end }}
      {{- with .Values.topologySpreadConstraints }}
      topologySpreadConstraints: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- if .Values.restore.from }}
      initContainers: {{- include "conclave.restore" . | nindent 8 }}
      {{- end }}
      containers:
        - name: conclave
          {{- include "conclave.container" . | nindent 10 }}
          args:
            - --name=$(POD)
            - --listen-peer-urls={{ include "conclave.peerScheme" . }}://0.0.0.0:2380
            - --listen-metrics-urls=http://0.0.0.0:2381
            - --advertise-client-urls={{ include "conclave.clientScheme" . }}://$(POD).$(DOMAIN):2379
            - --initial-advertise-peer-urls={{ include "conclave.peerScheme" . }}://$(POD).$(DOMAIN):2380
            - --initial-cluster={{ ternary "$(MEMBERS)" (include "conclave.members" (list . "$(DOMAIN)")) .Values.resizable }}
            {{- if $tls.client.enabled }}
            - --cert-file=/etc/conclave/client/tls.crt
            - --key-file=/etc/conclave/client/tls.key
            {{- end }}
            {{- if $tls.client.requireCertificate }}
            - --trusted-ca-file=/etc/conclave/client/ca.crt
            - --client-cert-auth
            {{- end }}
            {{- if $tls.peer.enabled }}
            - --peer-cert-file=/etc/conclave/peer/tls.crt
            - --peer-key-file=/etc/conclave/peer/tls.key
            - --peer-trusted-ca-file=/etc/conclave/peer/ca.crt
            - --peer-client-cert-auth
            # The members share a certificate. Its name identifies them, because DNS lags behind their addresses.
            - --peer-cert-allowed-hostname={{ $name }}-0.$(DOMAIN)
            - --peer-skip-client-san-verification
            {{- end }}
            {{- if .Values.auth.existingSecret }}
            - --initial-root-password-file=/etc/conclave/auth/root-password
            {{- if not $tls.peer.enabled }}
            - --auto-join-secret-file=/etc/conclave/auth/join-secret
            {{- end }}
            {{- end }}
            {{- if .Values.restore.from }}
            - --restore-from=/tmp/restored.db
            {{- end }}
            {{- range .Values.extraArgs }}
            - {{ quote . }}
            {{- end }}
          env:
            - name: POD
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
            {{- include "conclave.domainVariables" . | nindent 12 }}
            - {name: ETCD_AUTO_JOIN, value: "true"}
            {{- if ne (include "conclave.dataDirectory" .) "/data/member.etcd" }}
            - {name: ETCD_DATA_DIR, value: {{ include "conclave.dataDirectory" . }}}
            {{- end }}
            {{- if .Values.existingCluster }}
            - {name: ETCD_INITIAL_CLUSTER_STATE, value: existing}
            {{- else }}
            # With this optional ConfigMap, the members found no new cluster even if all volumes are lost:
            #   kubectl create configmap {{ $name }} --from-literal=cluster-state=existing
            - name: ETCD_INITIAL_CLUSTER_STATE
              valueFrom:
                configMapKeyRef: {name: {{ $name }}, key: cluster-state, optional: true}
            {{- end }}
            # After a lost quorum, the operator sets this annotation on one pod.
            - name: ETCD_FORCE_NEW_CLUSTER
              valueFrom:
                fieldRef: {fieldPath: "metadata.annotations['force-new-cluster']"}
            {{- if .Values.resizable }}
            - name: MEMBERS
              valueFrom:
                configMapKeyRef: {name: {{ $name }}-members, key: members}
            {{- end }}
            {{- if $tls.client.enabled }}
            - {name: ETCD_LISTEN_CLIENT_URLS, value: "https://0.0.0.0:2379"}
            # These are for conclavectl under kubectl exec.
            - {name: ETCDCTL_ENDPOINTS, value: "https://$(POD).$(DOMAIN):2379"}
            {{- include "conclave.ctlTlsVariables" . | nindent 12 }}
            {{- end }}
            {{- with .Values.extraEnvVars }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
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
          resources: {{- toYaml .Values.resources | nindent 12 }}
          volumeMounts:
            - {name: data, mountPath: /data}
            {{- include "conclave.ctlMounts" . | nindent 12 }}
            {{- if $tls.peer.enabled }}
            - {name: peer-tls, mountPath: /etc/conclave/peer, readOnly: true}
            {{- end }}
            {{- if .Values.auth.existingSecret }}
            - {name: auth, mountPath: /etc/conclave/auth, readOnly: true}
            {{- end }}
            {{- with .Values.extraVolumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
      volumes:
        - {name: tmp, emptyDir: {}}
        {{- range $side := list "client" "peer" }}
        {{- if (get $tls $side).enabled }}
        - name: {{ $side }}-tls
          secret: {secretName: {{ include "conclave.tlsSecret" (list $ $side) }}, defaultMode: 0440}
        {{- end }}
        {{- end }}
        {{- with .Values.auth.existingSecret }}
        - name: auth
          secret:
            secretName: {{ quote . }}
            defaultMode: 0440
            items:
              - {key: {{ quote $.Values.auth.passwordKey }}, path: root-password}
              {{- if not $tls.peer.enabled }}
              - {key: {{ quote $.Values.auth.joinSecretKey }}, path: join-secret}
              {{- end }}
        {{- end }}
        {{- if and .Values.restore.from .Values.restore.filesSecret }}
        - name: restore
          secret: {secretName: {{ quote .Values.restore.filesSecret }}, defaultMode: 0440, optional: true}
        {{- end }}
        {{- with .Values.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
  volumeClaimTemplates: {{- include "conclave.claim" .Values.persistence | nindent 4 }}
