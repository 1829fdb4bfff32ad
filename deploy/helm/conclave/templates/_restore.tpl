{{/* Writes the file from which the members found a cluster. Its Secrets are optional, so they can be deleted afterwards. */}}
{{- define "conclave.restore" -}}
{{- $restore := .Values.restore -}}
- name: restore
  {{- include "conclave.container" . | nindent 2 }}
  command: [conclavectl, archive, restore]
  args:
    - {{ quote $restore.from }}
    - /tmp/restored.db
    {{- /* Helm would print a large number from a file with an exponent. */}}
    - --to={{ ternary $restore.to (int64 $restore.to) (kindIs "string" $restore.to) }}
    - --for-member={{ include "conclave.dataDirectory" . }}
    - --unless-ready={{ include "conclave.allPods" (list . "http" "2381/readyz") }}
    {{- range $restore.extraArgs }}
    - {{ quote . }}
    {{- end }}
  env: {{- include "conclave.domainVariables" . | nindent 4 }}
  {{- with $restore.credentialsSecret }}
  envFrom:
    - secretRef: {name: {{ quote . }}, optional: true}
  {{- end }}
  resources: {{- toYaml .Values.resources | nindent 4 }}
  volumeMounts:
    - {name: data, mountPath: /data, readOnly: true}
    - {name: tmp, mountPath: /tmp}
    {{- if $restore.filesSecret }}
    - {name: restore, mountPath: /etc/conclave/restore, readOnly: true}
    {{- end }}
{{- end }}
