{{- define "conclave.name" -}}
{{ .Values.fullnameOverride | default (ternary .Release.Name (print .Release.Name "-conclave") (contains "conclave" .Release.Name)) }}
{{- end }}

{{/* A selector cannot change, and that of release 1.1.0 has only this label. So its value tells installations apart. */}}
{{- define "conclave.label" -}}
app.kubernetes.io/name: {{ include "conclave.name" . }}
{{- end }}

{{- define "conclave.clientScheme" -}}
{{ ternary "https" "http" .Values.tls.client.enabled }}
{{- end }}

{{- define "conclave.peerScheme" -}}
{{ ternary "https" "http" .Values.tls.peer.enabled }}
{{- end }}

{{/* The value of --initial-cluster. The arguments are the context and the domain of the pods. */}}
{{- define "conclave.members" -}}
{{- $root := first . }}
{{- range $ordinal := until (int $root.Values.replicaCount) }}
{{- $pod := printf "%s-%d" (include "conclave.name" $root) $ordinal }}
{{- if $ordinal }},{{ end }}{{ $pod }}={{ include "conclave.peerScheme" $root }}://{{ $pod }}.{{ last $ }}:2380
{{- end }}
{{- end }}

{{/* A URL for each pod of the largest cluster. The arguments are the context, the scheme, and the port with a path. */}}
{{- define "conclave.allPods" -}}
{{- range $ordinal := until 5 }}
{{- if $ordinal }},{{ end }}{{ index $ 1 }}://{{ include "conclave.name" (first $) }}-{{ $ordinal }}.$(DOMAIN):{{ last $ }}
{{- end }}
{{- end }}

{{/* The Secret of a certificate. The arguments are the context, and "client" or "peer". */}}
{{- define "conclave.tlsSecret" -}}
{{ (get (first .).Values.tls (last .)).existingSecret | default (printf "%s-%s-tls" (include "conclave.name" (first .)) (last .)) | quote }}
{{- end }}
