{{- $name := include "conclave.name" . }}
{{- $namespace := .Release.Namespace }}
{{- $manager := .Values.tls.certManager }}
{{- range $side, $tls := pick .Values.tls "client" "peer" }}
{{- if and $tls.enabled (not $tls.existingSecret) }}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ $name }}-{{ $side }}
  labels: { {{- include "conclave.label" $ -}} }
spec:
  secretName: {{ include "conclave.tlsSecret" (list $ $side) }}
  issuerRef: {{- toYaml $manager.issuerRef | nindent 4 }}
  commonName: {{ $name }}-{{ $side }}
  privateKey: {algorithm: ECDSA, size: 256, encoding: PKCS8}
  usages: [digital signature, server auth, client auth]
  dnsNames:
    {{- $domain := include "conclave.domain" (list $ $namespace) }}
    - "*.{{ $domain }}"
    {{- if eq $side "client" }}
    {{- $short := printf "%s.%s.svc" (include "conclave.headless" $) $namespace }}
    {{- range without (list $short (print $short "." $manager.clusterDomain)) $domain }}
    - "*.{{ . }}"
    {{- end }}
    - {{ $name }}
    - {{ $name }}.{{ $namespace }}
    - {{ $name }}.{{ $namespace }}.svc
    - {{ $name }}.{{ $namespace }}.svc.{{ $manager.clusterDomain }}
    {{- range $manager.extraDnsNames }}
    - {{ quote . }}
    {{- end }}
    {{- end }}
{{- end }}
{{- end }}
