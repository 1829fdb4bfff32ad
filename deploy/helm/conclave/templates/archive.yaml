{{- if .Values.archive.enabled }}
{{- $archive := .Values.archive }}
{{- $name := print (include "conclave.name" .) "-archive" }}
{{- $label := print (include "conclave.label" .) "-archive" -}}
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels: { {{- $label }}, app.kubernetes.io/component: conclave-archive}
spec:
  clusterIP: None
  selector: { {{- $label -}} }
  ports:
    - {name: metrics, port: 2382, targetPort: metrics}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: { {{- $label -}} }
spec:
  serviceName: {{ $name }}
  replicas: 1
  # The default policy would not replace a pod that fails because of a wrong setting.
  podManagementPolicy: Parallel
  selector:
    matchLabels: { {{- $label -}} }
  template:
    metadata:
      {{- include "conclave.podLabels" (list . "-archive") | nindent 6 }}
    spec:
      {{- include "conclave.pod" . | nindent 6 }}
      containers:
        - name: archive
          {{- include "conclave.container" . | nindent 10 }}
          command: [conclavectl, archive, run]
          args:
            - /data/archive
            - --listen-metrics=0.0.0.0:2382
            - {{ print "--keep=" $archive.keep | quote }}
            {{- with $archive.copyTo }}
            - {{ print "--copy-to=" . | quote }}
            {{- end }}
            {{- range $archive.extraArgs }}
            - {{ quote . }}
            {{- end }}
          env: {{- include "conclave.ctlVariables" . | nindent 12 }}
          {{- with $archive.credentialsSecret }}
          envFrom:
            - secretRef: {name: {{ quote . }}}
          {{- end }}
          ports:
            - {name: metrics, containerPort: 2382}
          readinessProbe:
            httpGet: {path: /metrics, port: metrics}
            timeoutSeconds: 5
          resources: {{- toYaml $archive.resources | nindent 12 }}
          volumeMounts:
            - {name: data, mountPath: /data}
            {{- include "conclave.ctlMounts" . | nindent 12 }}
            {{- if $archive.filesSecret }}
            - {name: files, mountPath: /etc/conclave/archive, readOnly: true}
            {{- end }}
      volumes:
        {{- include "conclave.ctlVolumes" . | nindent 8 }}
        {{- with $archive.filesSecret }}
        - name: files
          secret: {secretName: {{ quote . }}, defaultMode: 0440}
        {{- end }}
  volumeClaimTemplates: {{- include "conclave.claim" $archive.persistence | nindent 4 }}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ include "conclave.name" . }}-verify
  labels: { {{- include "conclave.label" . }}-verify}
spec:
  schedule: {{ quote $archive.verifySchedule }}
  concurrencyPolicy: Replace
  jobTemplate:
    {{- with .Values.jobAnnotations }}
    metadata:
      annotations: {{- toYaml . | nindent 8 }}
    {{- end }}
    spec:
      backoffLimit: 0
      template:
        metadata:
          {{- include "conclave.podLabels" (list . "-verify") | nindent 10 }}
          {{- with .Values.jobAnnotations }}
          annotations: {{- toYaml . | nindent 12 }}
          {{- end }}
        spec:
          {{- include "conclave.pod" . | nindent 10 }}
          restartPolicy: Never
          # Only pods on the archiver's node can mount its volume.
          affinity:
            podAffinity:
              requiredDuringSchedulingIgnoredDuringExecution:
                - topologyKey: kubernetes.io/hostname
                  labelSelector:
                    matchLabels: { {{- $label -}} }
          containers:
            - name: verify
              {{- include "conclave.container" . | nindent 14 }}
              command: [conclavectl, archive, verify, /data/archive]
              resources: {{- toYaml $archive.resources | nindent 16 }}
              volumeMounts:
                - {name: data, mountPath: /data}
                - {name: tmp, mountPath: /tmp}
          volumes:
            - {name: tmp, emptyDir: {}}
            - name: data
              persistentVolumeClaim: {claimName: data-{{ $name }}-0}
{{- end }}
