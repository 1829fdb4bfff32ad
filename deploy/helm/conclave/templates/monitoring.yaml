{{- $name := include "conclave.name" . }}
{{- $labels := include "conclave.label" . | fromYaml }}
{{- if .Values.metrics.serviceMonitor.enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ $name }}
  labels: {{- merge (dict) .Values.metrics.serviceMonitor.labels $labels | toYaml | nindent 4 }}
spec:
  # An alert finds the archiver by the name of its job. The members' job is named after their Service.
  jobLabel: app.kubernetes.io/component
  selector:
    matchExpressions:
      - {key: app.kubernetes.io/name, operator: In, values: [{{ $name }}, {{ $name }}-archive]}
  endpoints:
    - port: metrics
      interval: 30s
      # The alerts compare an instance with its past, so its name must outlast the pod's address.
      relabelings:
        - action: replace
          sourceLabels: [__meta_kubernetes_namespace, __meta_kubernetes_pod_name]
          separator: /
          targetLabel: instance
{{- end }}
{{- if .Values.metrics.alerts.enabled }}
{{- $groups := (.Files.Get "alerts/alerts.yml" | fromYaml).groups }}
{{- if .Values.archive.enabled }}
{{- $groups = concat $groups (.Files.Get "alerts/archive-alerts.yml" | fromYaml).groups }}
{{- end }}
{{- with $page := .Values.metrics.alerts.runbookUrl }}
{{- range $groups }}
{{- range .rules }}
{{- $_ := set .annotations "runbook_url" (print $page (regexFind "#.*" .annotations.runbook_url)) }}
{{- end }}
{{- end }}
{{- end }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ $name }}
  labels: {{- merge (dict) .Values.metrics.alerts.labels $labels | toYaml | nindent 4 }}
spec:
  groups: {{- toYaml $groups | nindent 4 }}
{{- end }}
