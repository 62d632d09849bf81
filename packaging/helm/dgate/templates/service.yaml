{{- include "dgate.prepare" . -}}
{{- /* It exists without Ingresses, too: the leader copies its EndpointSlices for the Gateways. */ -}}
{{- $service := .Values.service -}}
{{- $type := ternary $service.type "ClusterIP" .Values.ingress.enabled -}}
{{- include "dgate.checkHttp3Removal" . -}}
{{- $http3 := include "dgate.http3Port" . -}}
{{- $httpsPort := (include "dgate.config" . | fromJson).kubernetes.ingress_https_port -}}
{{- $annotations := deepCopy ($service.annotations | default dict) -}}
{{- if eq $http3 "controller" -}}
{{- $_ := set $annotations "dgate.io/add-http3-port" (toString $httpsPort) -}}
{{- end -}}
apiVersion: v1
kind: Service
metadata:
  {{- include "dgate.metadata" . | nindent 2 }}
  {{- with $annotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  type: {{ $type }}
  {{- if gt (len .Values.listenAddresses) 1 }}
  ipFamilyPolicy: PreferDualStack
  {{- end }}
  {{- $policy := $service.externalTrafficPolicy | default (ternary "Local" "" (eq $type "LoadBalancer")) }}
  {{- if and (ne $type "ClusterIP") $policy }}
  externalTrafficPolicy: {{ $policy }}
  {{- end }}
  {{- range $key, $value := pick $service "loadBalancerClass" "loadBalancerIP" "loadBalancerSourceRanges" }}
  {{- if and (eq $type "LoadBalancer") $value }}
  {{ $key }}: {{ toJson $value }}
  {{- end }}
  {{- end }}
  {{- with $service.externalIPs }}
  externalIPs: {{ toJson . }}
  {{- end }}
  selector:
    {{- include "dgate.selector" . | nindent 4 }}
  ports:
    {{- range $name, $port := dict "http" 80 "https" 443 }}
    - name: {{ $name }}
      {{- /* Without it, client-side apply turns this port into UDP when http3 adds the same number. */}}
      protocol: TCP
      port: {{ $port }}
      targetPort: {{ $name }}
      {{- with get $service.nodePorts $name }}
      nodePort: {{ . }}
      {{- end }}
    {{- end }}
    {{- if eq $http3 "manifest" }}
    - name: http3
      protocol: UDP
      port: 443
      {{- /* A number, because a client-side upgrade may drop the container's UDP port and its name. */}}
      targetPort: {{ $httpsPort }}
      {{- with $service.nodePorts.https }}
      nodePort: {{ . }}
      {{- end }}
    {{- end }}
