{{- if .Values.resizable }}
{{- $name := include "conclave.name" . }}
{{- $members := include "conclave.members" (list . (printf "%s-members.%s.svc" $name .Release.Namespace)) -}}
# The list is outside the template of the pods, so that a change of size restarts no member.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-members
  labels: { {{- include "conclave.label" . -}} }
data:
  members: {{ $members }}
---
# Changes the members before the number of pods. If it fails, Helm stops, and the Job stays with its log.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-resize
  labels: { {{- include "conclave.label" . }}-resize}
  annotations:
    helm.sh/hook: pre-rollback{{ if not (include "conclave.changesClientTls" .) }},pre-upgrade{{ end }}
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  backoffLimit: 1
  # The Job must not change the members after Helm has given up, which is after five minutes by default.
  activeDeadlineSeconds: 240
  template:
    metadata:
      {{- include "conclave.podLabels" (list . "-resize") | nindent 6 }}
    spec:
      {{- include "conclave.pod" . | nindent 6 }}
      restartPolicy: Never
      containers:
        - name: resize
          {{- include "conclave.container" . | nindent 10 }}
          command: [conclavectl, member, set]
          {{- $running := lookup "apps/v1" "StatefulSet" .Release.Namespace (include "conclave.name" .) }}
          {{- $shrinks := and $running (gt (int $running.spec.replicas) (int .Values.replicaCount)) }}
          # Pods must not be stopped while they are still voters, so shrinking needs a running cluster.
          args: [--if-running={{ not $shrinks }}, --dial-timeout=10s, --command-timeout=20s, {{ quote $members }}]
          env: {{- include "conclave.ctlVariables" . | nindent 12 }}
          resources: {{- toYaml .Values.resizeResources | nindent 12 }}
          volumeMounts: {{- include "conclave.ctlMounts" . | nindent 12 }}
      volumes: {{- include "conclave.ctlVolumes" . | nindent 8 }}
{{- end }}
