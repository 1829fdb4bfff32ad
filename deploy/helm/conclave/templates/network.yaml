{{- $name := include "conclave.name" . }}
{{- $label := include "conclave.label" . -}}
# Clients connect to this Service, which leads to the members that have a quorum.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels: { {{- $label -}} }
  {{- with .Values.service.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ .Values.service.type }}
  selector: { {{- $label -}} }
  ports:
    - {name: client, port: 2379, targetPort: client}
---
# Gives each pod a host name that follows its IP address.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "conclave.headless" . }}
  labels: { {{- $label -}} }
spec:
  clusterIP: None
  # A member becomes ready only after it has reached another one by its name.
  publishNotReadyAddresses: true
  selector: { {{- $label -}} }
  ports:
    - {name: client, port: 2379, targetPort: client}
    - {name: peer, port: 2380, targetPort: peer}
    - {name: metrics, port: 2381, targetPort: metrics}
{{- if .Values.networkPolicy.enabled }}
---
# Only members may connect to the peer port.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}
  labels: { {{- $label -}} }
spec:
  podSelector:
    matchLabels: { {{- $label -}} }
  policyTypes: [Ingress]
  ingress:
    {{- with .Values.networkPolicy.clientsFrom }}
    - ports: [{port: 2381}]
    - ports: [{port: 2379}]
      from:
        - podSelector:
            matchExpressions:
              - {key: app.kubernetes.io/name, operator: In, values: [{{ $name }}, {{ $name }}-resize, {{ $name }}-archive]}
        {{- toYaml . | nindent 8 }}
    {{- else }}
    - ports: [{port: 2379}, {port: 2381}]
    {{- end }}
    - ports: [{port: 2380}]
      from:
        - podSelector:
            matchLabels: { {{- $label -}} }
{{- end }}
