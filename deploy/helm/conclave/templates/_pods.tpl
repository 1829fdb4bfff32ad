{{/* The labels of a pod. The arguments are the context and the suffix of the name. */}}
{{- define "conclave.podLabels" -}}
labels:
  {{ include "conclave.label" (first .) }}{{ last . }}
  {{- with (first .).Values.podLabels }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
{{- end }}

{{/* OpenShift assigns the ids itself, and a null in a parent chart's values does not always remove a default. */}}
{{- define "conclave.podSecurityContext" -}}
{{- $context := deepCopy (.Values.podSecurityContext | default dict) }}
{{- $omit := toString .Values.omitIds }}
{{- $omitsDefaults := and (ne $omit "false") (.Capabilities.APIVersions.Has "security.openshift.io/v1") }}
{{- range $field, $id := pick $context "runAsUser" "runAsGroup" "fsGroup" }}
{{- if or (eq $omit "true") (and $omitsDefaults (eq (int $id) 2379)) }}
{{- $_ := unset $context $field }}
{{- end }}
{{- end }}
{{- toYaml $context }}
{{- end }}

{{- define "conclave.pod" -}}
automountServiceAccountToken: false
# A Service named etcd would otherwise add variables that begin with ETCD_.
enableServiceLinks: false
securityContext: {{- include "conclave.podSecurityContext" . | nindent 2 }}
{{- range $field, $value := pick .Values "imagePullSecrets" "nodeSelector" "tolerations" "priorityClassName" "serviceAccountName" }}
{{- if $value }}
{{ $field }}: {{ toJson $value }}
{{- end }}
{{- end }}
{{- end }}

{{- define "conclave.container" -}}
image: {{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
terminationMessagePolicy: FallbackToLogsOnError
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
{{- end }}

{{- define "conclave.domainVariables" -}}
- name: NAMESPACE
  valueFrom:
    fieldRef: {fieldPath: metadata.namespace}
- name: DOMAIN
  value: {{ include "conclave.domain" (list . "$(NAMESPACE)") }}
{{- end }}

{{- define "conclave.ctlTlsVariables" -}}
- {name: ETCDCTL_CACERT, value: /etc/conclave/client/ca.crt}
{{- if .Values.tls.client.requireCertificate }}
- {name: ETCDCTL_CERT, value: /etc/conclave/client/tls.crt}
- {name: ETCDCTL_KEY, value: /etc/conclave/client/tls.key}
{{- end }}
{{- end }}

{{/*
The next three connect conclavectl to the members as root, at any size of the cluster. With isHook in the context,
the Secrets are optional, because a hook runs before the objects that create them.
*/}}
{{- define "conclave.ctlVariables" -}}
{{ include "conclave.domainVariables" . }}
- {name: ETCDCTL_API, value: "3"}
- name: ETCDCTL_ENDPOINTS
  value: {{ include "conclave.allPods" (list . (include "conclave.clientScheme" .) "2379") }}
{{- if .Values.tls.client.enabled }}
{{ include "conclave.ctlTlsVariables" . }}
{{- end }}
{{- with .Values.auth.existingSecret }}
- {name: ETCDCTL_USER, value: root}
- name: ETCDCTL_PASSWORD
  valueFrom:
    secretKeyRef: {name: {{ quote . }}, key: {{ quote $.Values.auth.passwordKey }}{{ if $.isHook }}, optional: true{{ end }}}
{{- end }}
{{- end }}

{{- define "conclave.ctlMounts" -}}
- {name: tmp, mountPath: /tmp}
{{- if .Values.tls.client.enabled }}
- {name: client-tls, mountPath: /etc/conclave/client, readOnly: true}
{{- end }}
{{- end }}

{{- define "conclave.ctlVolumes" -}}
- {name: tmp, emptyDir: {}}
{{- if .Values.tls.client.enabled }}
- name: client-tls
  secret:
    secretName: {{ include "conclave.tlsSecret" (list . "client") }}
    defaultMode: 0440
    {{- if .isHook }}
    optional: true
    {{- end }}
    {{- if not .Values.tls.client.requireCertificate }}
    items: [{key: ca.crt, path: ca.crt}]
    {{- end }}
{{- end }}
{{- end }}

{{/* The argument is a block of values named persistence. */}}
{{- define "conclave.claim" -}}
- metadata:
    name: data
  spec:
    accessModes: [ReadWriteOnce]
    {{- with .storageClass }}
    storageClassName: {{ quote . }}
    {{- end }}
    resources:
      requests: {storage: {{ .size }}}
{{- end }}
