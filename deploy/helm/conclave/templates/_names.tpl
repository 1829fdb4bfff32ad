{{- define "conclave.name" -}}
{{ .Values.fullnameOverride | default (ternary .Release.Name (print .Release.Name "-conclave") (contains "conclave" .Release.Name)) }}
{{- end }}

{{/* A selector cannot change, and that of existing installations has only this label. So its value tells installations apart. */}}
{{- define "conclave.label" -}}
app.kubernetes.io/name: {{ include "conclave.name" . }}
{{- end }}

{{/*
The values that decide where a member finds its data and its peers. The defaults are repeated here, because
--reuse-values from an earlier chart lacks them.
*/}}
{{- define "conclave.layout" -}}
tls.peer.enabled: {{ quote .Values.tls.peer.enabled }}
persistence.directory: {{ (.Values.persistence).directory | default "member.etcd" | quote }}
headless.suffix: {{ (.Values.headless).suffix | default "members" | quote }}
headless.clusterDomain: {{ (.Values.headless).clusterDomain | default "" | quote }}
{{- end }}

{{- define "conclave.dataDirectory" -}}
{{ get (include "conclave.layout" . | fromYaml) "persistence.directory" | print "/data/" | clean }}
{{- end }}

{{- define "conclave.headless" -}}
{{ include "conclave.name" . }}-{{ get (include "conclave.layout" . | fromYaml) "headless.suffix" }}
{{- end }}

{{/* The domain of the pods. The arguments are the context and the namespace. */}}
{{- define "conclave.domain" -}}
{{ include "conclave.headless" (first .) }}.{{ last . }}.svc{{ with ((first .).Values.headless).clusterDomain }}.{{ . }}{{ end }}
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
