{{/*
The defaults of the values that chart 0.1.0 lacks. "helm upgrade --reuse-values" replaces values.yaml with the old chart's,
so each new value with a default needs a line here too. tests/kubernetes/values.test.mjs compares the two.
*/}}
{{- define "dgate.laterDefaults" -}}
kind: Deployment
hostPort: { enabled: false, ports: { http: 80, https: 443 } }
autoscaling: { enabled: false, minReplicas: 2, maxReplicas: 10, targetCPUUtilizationPercentage: 80 }
service: { nodePorts: {} }
bufferVolume: { enabled: true }
state: { mode: none, external: {}, managed: { image: {}, persistence: { size: 8Gi }, networkPolicy: {} } }
{{- end -}}

{{/* Completes and checks .Values. Every template calls it first, because Helm defines no order. */}}
{{- define "dgate.prepare" -}}
{{- range $key, $value := mustMergeOverwrite (include "dgate.laterDefaults" . | fromYaml) (deepCopy .Values) -}}
{{- $_ := set $.Values $key $value -}}
{{- end -}}
{{- $_ := set .Values "resources" (.Values.resources | default dict) -}}
{{- /* Earlier charts requested 128Mi, so a release may have a limit below today's default request. */ -}}
{{- $limit := get (.Values.resources.limits | default dict) "memory" | toString -}}
{{- $unit := regexFind "[kKMG]i?$" $limit -}}
{{- $bytes := mulf (trimSuffix $unit $limit) (get (dict "k" 1e3 "M" 1e6 "G" 1e9 "Ki" 1024 "Mi" 1048576 "Gi" 1073741824) $unit | default 1) -}}
{{- $isLow := and (gt $bytes 0.0) (lt $bytes 268435456.0) -}}
{{- if and $isLow (eq (get (.Values.resources.requests | default dict) "memory" | toString) "256Mi") -}}
{{- $_ := set .Values.resources.requests "memory" "128Mi" -}}
{{- end -}}
{{- include "dgate.checkPorts" .Values -}}
{{- include "dgate.checkAutoscaling" .Values -}}
{{- include "dgate.checkState" .Values -}}
{{- end -}}

{{- define "dgate.checkPorts" -}}
{{- $nodePorts := values .service.nodePorts | compact | toStrings -}}
{{- if and (or .hostPort.enabled $nodePorts) (not .ingress.enabled) -}}
{{- fail "hostPort and service.nodePorts expose the ports of Ingresses, so they need ingress.enabled" -}}
{{- end -}}
{{- if and $nodePorts (eq .service.type "ClusterIP") -}}
{{- fail "service.nodePorts needs service.type NodePort or LoadBalancer" -}}
{{- end -}}
{{- if ne (len $nodePorts) (len (uniq $nodePorts)) -}}
{{- fail "service.nodePorts.http and service.nodePorts.https must differ" -}}
{{- end -}}
{{- if and .hostPort.enabled (eq (int .hostPort.ports.http) (int .hostPort.ports.https)) -}}
{{- fail "hostPort.ports.http and hostPort.ports.https must differ" -}}
{{- end -}}
{{- if and .http3 .proxyProtocol -}}
{{- fail "http3 cannot be combined with proxyProtocol, because UDP carries no PROXY header" -}}
{{- end -}}
{{- if and .proxyProtocol (not .trustedProxies) (not (dig "proxy" "trusted_proxies" nil (.config | default dict))) -}}
{{- fail "proxyProtocol needs trustedProxies, the ranges of your load balancers; otherwise any peer could choose its address" -}}
{{- end -}}
{{- $surge := dig "rollingUpdate" "maxSurge" 0 (.updateStrategy | default dict) | toString -}}
{{- if and .hostPort.enabled (eq .kind "DaemonSet") (not (has $surge (list "0" "0%"))) -}}
{{- fail "updateStrategy.rollingUpdate.maxSurge must be 0 for a DaemonSet with hostPort: the new pod would wait forever for the old pod's ports" -}}
{{- end -}}
{{- end -}}

{{/*
Client-side apply knows a port only by its number. It cannot add the UDP port, and deletes the HTTPS port with it.
Returns where a live release that uses it has the UDP port: "manifest", "controller" or "none". Otherwise returns nothing.
*/}}
{{- define "dgate.liveHttp3" -}}
{{- $name := include "dgate.name" . -}}
{{- $live := lookup "v1" "ConfigMap" .Release.Namespace $name -}}
{{- $service := lookup "v1" "Service" .Release.Namespace $name -}}
{{- $isClientSide := not (empty $live) -}}
{{- range dig "metadata" "managedFields" list $live -}}
{{- $isClientSide = and $isClientSide (ne .operation "Apply") -}}
{{- end -}}
{{- $hasPort := false -}}
{{- range dig "spec" "ports" list $service -}}
{{- $hasPort = or $hasPort (eq .name "http3") -}}
{{- end -}}
{{- if dig "metadata" "annotations" "dgate.io/add-http3-port" "" $service -}}
controller
{{- else if and $isClientSide (dig "data" "config.json" "{}" $live | fromJson | dig "proxy" "enable_http3" false) -}}
manifest
{{- else if and $isClientSide (not $hasPort) -}}
none
{{- end -}}
{{- end -}}

{{/*
Returns who adds the UDP port: "manifest", "controller" or nothing. When client-side apply turns HTTP/3 on, the port stays out of
the manifest, so that a rollback has nothing to delete.
*/}}
{{- define "dgate.http3Port" -}}
{{- if and .Values.http3 .Values.ingress.enabled -}}
{{- $live := include "dgate.liveHttp3" . -}}
{{- $turnsOn := and (eq $live "none") (include "dgate.config" . | fromJson).proxy.enable_http3 -}}
{{- if or $turnsOn (eq $live "controller") -}}
controller
{{- else -}}
manifest
{{- end -}}
{{- end -}}
{{- end -}}

{{/* A chart cannot see Helm's flags. So it stops the upgrade that turns HTTP/3 off and removes the ports at once, and names the safe way. */}}
{{- define "dgate.checkHttp3Removal" -}}
{{- if and .Values.ingress.enabled (not .Values.http3) (not (include "dgate.config" . | fromJson).proxy.enable_http3) -}}
{{- if eq (include "dgate.liveHttp3" .) "manifest" -}}
{{- fail "http3: this release uses client-side apply, which would remove the HTTPS port with the UDP port. First keep http3=true and set config.proxy.enable_http3=false. Then set http3=false with --force in Helm 3, or --force-replace in Helm 4" -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{- define "dgate.checkAutoscaling" -}}
{{- if .autoscaling.enabled -}}
{{- if ne .kind "Deployment" -}}
{{- fail "autoscaling.enabled needs kind Deployment: a DaemonSet has one pod per node" -}}
{{- end -}}
{{- if gt (int .autoscaling.minReplicas) (int .autoscaling.maxReplicas) -}}
{{- fail (printf "autoscaling.minReplicas (%v) must not exceed autoscaling.maxReplicas (%v)" .autoscaling.minReplicas .autoscaling.maxReplicas) -}}
{{- end -}}
{{- if not (or .autoscaling.targetCPUUtilizationPercentage .autoscaling.targetMemoryUtilizationPercentage .autoscaling.metrics) -}}
{{- fail "autoscaling needs targetCPUUtilizationPercentage, targetMemoryUtilizationPercentage or metrics" -}}
{{- end -}}
{{- range $resource, $key := dict "cpu" "targetCPUUtilizationPercentage" "memory" "targetMemoryUtilizationPercentage" -}}
{{- if and (get $.autoscaling $key) (not (get ($.resources.requests | default dict) $resource)) (not (get ($.resources.limits | default dict) $resource)) -}}
{{- fail (printf "autoscaling.%s is a share of resources.requests.%s, which is not set" $key $resource) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
