{{- /* Refuses values that contradict each other or the installation. This file renders nothing. */}}
{{- $name := include "conclave.name" . }}
{{- if not (regexMatch "^[a-z]([-a-z0-9]{0,42}[a-z0-9])?$" $name) }}
{{- fail (printf "%s is not a DNS label of at most 44 characters: set fullnameOverride to one" $name) }}
{{- end }}
{{- if hasKey .Values.podLabels "app.kubernetes.io/name" }}
{{- fail "the chart selects its pods by app.kubernetes.io/name: remove that label from podLabels" }}
{{- end }}
{{- if hasKey .Values.podAnnotations "force-new-cluster" }}
{{- fail "force-new-cluster on all pods would split the cluster: give it to one pod with kubectl annotate" }}
{{- end }}
{{- range $side, $tls := pick .Values.tls "client" "peer" }}
{{- if and $tls.enabled (not $tls.existingSecret) (not $.Values.tls.certManager.issuerRef.name) }}
{{- fail (printf "tls.%s needs a certificate: set its existingSecret, or tls.certManager.issuerRef.name" $side) }}
{{- end }}
{{- if and (not $tls.enabled) (or $tls.existingSecret $tls.requireCertificate) }}
{{- fail (printf "tls.%s has settings, but is off: set tls.%s.enabled=true, or remove them" $side $side) }}
{{- end }}
{{- end }}
{{- if and .Values.tls.certManager.issuerRef (not (or .Values.tls.client.enabled .Values.tls.peer.enabled)) }}
{{- fail "tls.certManager has an issuer, but TLS is off: set tls.client.enabled or tls.peer.enabled" }}
{{- end }}
{{- if and .Values.archive.copyTo (not .Values.archive.enabled) }}
{{- fail "archive.copyTo is set, but no archiver runs: set archive.enabled=true, or remove it" }}
{{- end }}
{{- if ne (empty .Values.restore.from) (empty .Values.restore.to) }}
{{- fail "set both restore.from and restore.to, so that all members get the same data; 'conclavectl archive status' shows the possible moments" }}
{{- end }}
{{- if and .Values.existingCluster .Values.restore.from }}
{{- fail "restore.from founds a cluster, which existingCluster forbids: set existingCluster=false for the restore" }}
{{- end }}

{{- /* Helm goes on after the API server has refused an object of fixed.yaml, so it must stop here. */}}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
{{- $peer := dict "enabled" (contains "--listen-peer-urls=https" (toJson .spec.template)) }}
{{- $unrecorded := include "conclave.layout" (dict "Values" (dict "tls" (dict "peer" $peer))) | fromYaml }}
{{- $installed := (lookup "v1" "ConfigMap" $.Release.Namespace (print $name "-fixed-layout")).data | default $unrecorded }}
{{- if ne (toJson .spec.selector.matchLabels) (include "conclave.label" $ | fromYaml | toJson) }}
{{- fail (printf "the StatefulSet %s is of another chart: remove it and keep its volumes, as docs/start/helm.md describes" $name) }}
{{- end }}
{{- range $key, $value := include "conclave.layout" $ | fromYaml }}
{{- if ne $value (get $installed $key) }}
{{- fail (printf "%s cannot change, because the members find their data and each other by it: keep %q, or restore into a new installation" $key (get $installed $key)) }}
{{- end }}
{{- end }}
{{- if and .spec.replicas (ne (int .spec.replicas) (int $.Values.replicaCount)) (or $.Release.IsInstall (not $.Values.resizable)) }}
{{- fail (printf "the size changes only in an upgrade with resizable=true: set replicaCount=%d for now" (int .spec.replicas)) }}
{{- end }}
{{- end }}
