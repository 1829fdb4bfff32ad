{{- /* Records the values that cannot change, so that the API server refuses a change by any tool.
A further value needs a ConfigMap of its own, because an upgrade cannot extend these. */}}
{{- $records := dict "layout" (include "conclave.layout" . | fromYaml) }}
{{- if not .Values.resizable }}
{{- $_ := set $records "size" (dict "replicaCount" (toString .Values.replicaCount)) }}
{{- end }}
{{- range $suffix, $data := $records }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "conclave.name" $ }}-fixed-{{ $suffix }}
  labels: { {{- include "conclave.label" $ -}} }
  annotations:
    # Argo CD stops at a refusal of this object, before it changes the StatefulSet.
    argocd.argoproj.io/sync-wave: "-1"
immutable: true
data: {{- toYaml $data | nindent 2 }}
{{- end }}
