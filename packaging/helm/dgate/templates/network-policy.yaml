{{- include "dgate.prepare" . -}}
{{- if and (eq .Values.state.mode "managed") .Values.state.managed.networkPolicy.enabled }}
{{- $config := include "dgate.config" . | fromJson }}
{{- $range := $config.kubernetes.gateway_ports | default "20000-29999" | toString | splitList "-" }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "dgate.voterMetadata" . | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      {{- include "dgate.voterSelector" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels:
              {{- include "dgate.selector" . | nindent 14 }}
    - ports:
        - port: http
        - port: https
        - port: metrics
        - port: {{ first $range }}
          endPort: {{ last $range }}
        {{- if .Values.http3 }}
        - port: {{ $config.kubernetes.ingress_https_port }}
          protocol: UDP
        - port: {{ first $range }}
          endPort: {{ last $range }}
          protocol: UDP
        {{- end }}
{{- end }}
