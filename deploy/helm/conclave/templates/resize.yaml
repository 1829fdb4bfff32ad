{{- if .Values.resizable }}
{{- $name := include "conclave.name" . }}
{{- $hook := dict "Values" .Values "Release" .Release "isHook" true }}
{{- $members := include "conclave.members" (list . (include "conclave.domain" (list . .Release.Namespace))) -}}
# The list is outside the template of the pods, so that a change of size restarts no member.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-members
  labels: { {{- include "conclave.label" . -}} }
data:
  members: {{ $members }}
---
# Changes the members before the number of pods, and checks that the quorum survives the restarts.
# If it fails, Helm stops, and the Job stays with its log.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-resize
  labels: { {{- include "conclave.label" . }}-resize}
  {{- $annotations := dict "helm.sh/hook" "pre-rollback,pre-upgrade" "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded" }}
  annotations: {{- mergeOverwrite $annotations (.Values.jobAnnotations | default dict) | toYaml | nindent 4 }}
spec:
  backoffLimit: 1
  # The Job must not change the members after Helm has given up, which is after five minutes by default.
  activeDeadlineSeconds: 240
  template:
    metadata:
      {{- include "conclave.podLabels" (list . "-resize") | nindent 6 }}
      {{- with .Values.jobAnnotations }}
      annotations: {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      {{- include "conclave.pod" . | nindent 6 }}
      restartPolicy: Never
      containers:
        - name: resize
          {{- include "conclave.container" . | nindent 10 }}
          command: [conclavectl, member, set]
          args: [--if-running=true, --dial-timeout=10s, --command-timeout=20s, {{ quote $members }}]
          env:
            {{- include "conclave.ctlVariables" $hook | nindent 12 }}
            - {name: CONCLAVE_ROLLOUT, value: {{ if .Values.allowOutage }}allow-outage{{ else }}keep-quorum{{ end }}}
            # The Job runs before the ConfigMap changes.
            - name: CONCLAVE_INSTALLED_MEMBERS
              valueFrom:
                configMapKeyRef: {name: {{ $name }}-members, key: members, optional: true}
          resources: {{- toYaml .Values.resizeResources | nindent 12 }}
          volumeMounts: {{- include "conclave.ctlMounts" . | nindent 12 }}
      volumes: {{- include "conclave.ctlVolumes" $hook | nindent 8 }}
{{- end }}
