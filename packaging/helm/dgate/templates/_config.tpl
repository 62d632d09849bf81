{{/* The server reads limits from its cgroup. Without any, its "auto" would start a worker for each CPU of the node. */}}
{{- define "dgate.workers" -}}
{{- $limits := .Values.resources.limits | default dict -}}
{{- if or (ne (toString .Values.workers) "auto") $limits.cpu $limits.memory -}}
{{- .Values.workers -}}
{{- else -}}
{{- $request := (.Values.resources.requests | default dict).cpu | default 0 | toString -}}
{{- $cpus := divf (trimSuffix "m" $request) (ternary 1000 1 (hasSuffix "m" $request)) -}}
{{- ceil $cpus | max 2 | min 256 -}}
{{- end -}}
{{- end -}}

{{- define "dgate.defaultConfig" -}}
version: v1
node_id: ${POD_NAME}
workers: {{ include "dgate.workers" . }}
log_level: {{ .Values.logLevel }}
sandbox:
  mode: "on"
proxy:
  host: {{ toJson .Values.listenAddresses }}
  port: 8080
  enable_h2c: true
  merge_slashes: true
  allow_encoded_backslash: true
  {{- with .Values.trustedProxies }}
  trusted_proxies: {{ toJson . }}
  {{- end }}
  {{- with .Values.clientIpHeader }}
  client_ip_header: {{ quote . }}
  {{- end }}
  {{- if .Values.proxyProtocol }}
  proxy_protocol: "on"
  {{- end }}
  {{- if .Values.http3 }}
  enable_http3: true
  {{- end }}
admin:
  host: 127.0.0.1
  port: 9080
  health_host: {{ toJson .Values.listenAddresses }}
  health_port: 9090
  health_metrics: true
limits:
  module_heap_mb: auto
  retries_max: 10
  shutdown_delay_ms: {{ mul .Values.shutdown.delaySeconds 1000 }}
  shutdown_grace_ms: {{ mul .Values.shutdown.graceSeconds 1000 }}
kubernetes:
  enabled: true
  namespace: {{ .Release.Namespace | quote }}
  service: {{ include "dgate.name" . }}
  pod_selector: app.kubernetes.io/name=dgate,app.kubernetes.io/instance={{ .Release.Name }}
  controller_name: {{ .Values.controllerName | quote }}
  services: {{ .Values.gateways.services }}
  service_type: {{ .Values.gateways.serviceType }}
  {{- with .Values.gateways.externalTrafficPolicy }}
  external_traffic_policy: {{ . }}
  {{- end }}
  external_names: {{ .Values.gateways.externalNames }}
  ingress_class: {{ ternary .Values.ingress.className "" .Values.ingress.enabled | quote }}
  ingress_http_port: 10080
  ingress_https_port: 10443
  ingress_default_certificate: {{ .Values.ingress.defaultCertificate | quote }}
  {{- if eq (toString .Values.ingress.sslPassthrough) "false" }}
  ingress_ssl_passthrough: false
  {{- end }}
  {{- if kindIs "slice" .Values.moduleNamespaces }}
  module_namespaces: {{ toJson .Values.moduleNamespaces }}
  {{- end }}
{{- if ne .Values.state.mode "none" }}
{{ include "dgate.stateConfig" . }}
{{- end }}
{{- end -}}

{{/* The server's configuration, as JSON. */}}
{{- define "dgate.config" -}}
{{- mustMergeOverwrite (include "dgate.defaultConfig" . | fromYaml) (deepCopy .Values.config) | toPrettyJson -}}
{{- end -}}
