# docs/guides/kubernetes/helm-chart.md describes every value.
# A new value with a default also needs a line in templates/_values.tpl.

image:
  repository: dgate # not published: name your own copy
  tag: "" # the chart's appVersion
  pullPolicy: IfNotPresent
  pullSecrets: []

fullnameOverride: ""
kind: Deployment # or DaemonSet
replicas: 2
workers: auto # from resources
logLevel: info
listenAddresses: [0.0.0.0]

# The load balancers and CDNs that may name the client, as CIDR ranges.
trustedProxies: []
clientIpHeader: "" # X-Forwarded-For
proxyProtocol: false # needs trustedProxies

# HTTP/3: the HTTPS ports of all Services also get UDP, which the load balancer must support.
# With Helm 3, turning it off may need --force: see docs/guides/traffic/http3.md.
http3: false

# Each release in a cluster needs its own controller name and classes.
controllerName: dgate.io/gateway-controller

gatewayClass:
  create: true # needs the Gateway API's CRDs
  name: dgate

gateways:
  services: gateway_namespace # or own_namespace
  serviceType: LoadBalancer
  externalTrafficPolicy: "" # of a LoadBalancer: Local, or Cluster, which hides client addresses
  externalNames: false

ingress:
  enabled: true
  className: dgate
  isDefaultClass: false
  defaultCertificate: "" # NAMESPACE/NAME of a TLS Secret; "": a self-signed certificate
  sslPassthrough: true # false ignores the annotation ssl-passthrough

# The Service of all Ingresses. With ingress.enabled false, its type is ClusterIP.
service:
  type: LoadBalancer
  annotations: {}
  externalTrafficPolicy: "" # Local for a LoadBalancer, otherwise Cluster
  loadBalancerClass: ""
  loadBalancerIP: ""
  loadBalancerSourceRanges: []
  externalIPs: []
  nodePorts:
    http: "" # Kubernetes chooses
    https: ""

# Ports of each pod's node for Ingresses.
hostPort:
  enabled: false
  ports:
    http: 80
    https: 443

# A HorizontalPodAutoscaler, in place of replicas. A target of 0 is off.
autoscaling:
  enabled: false
  minReplicas: 2
  maxReplicas: 10
  targetCPUUtilizationPercentage: 80
  targetMemoryUtilizationPercentage: 0
  metrics: []
  behavior: {}

updateStrategy: {} # one pod at a time; the new one starts first, unless it has host ports
minReadySeconds: 0

# Shared state, for OIDC sessions, quotas, cluster-wide rate limits, cron and module storage.
state:
  mode: none # or managed: three more pods run etcd; or external: your own etcd
  existingSecret: "" # with the entries encryption-key and token; the chart generates one
  managed:
    image:
      repository: "" # image.repository with the suffix -etcd
      tag: "" # image.tag
    persistence:
      size: 8Gi
      storageClass: "" # the cluster's default
    networkPolicy:
      enabled: false
  external:
    endpoints: []
    caSecret: "" # with the entry ca.crt
    clientCertSecret: "" # with tls.crt and tls.key
    username: ""
    passwordSecret: "" # with password

# Namespaces that may have modules, or ["*"]. null: the release's namespace.
moduleNamespaces: null

shutdown:
  delaySeconds: 5
  graceSeconds: 25

# An emptyDir at /var/tmp, for the temporary files of services with buffering.
bufferVolume:
  enabled: true

# More keys of dgate-server. They override the chart's.
config: {}

podDisruptionBudget:
  enabled: true
  maxUnavailable: 1

serviceMonitor:
  enabled: false
  interval: 30s
  labels: {}

resources:
  requests:
    cpu: 100m
    memory: 256Mi

podSecurityContext:
  runAsNonRoot: true
  runAsUser: 10001
  runAsGroup: 10001
  fsGroup: 10001
  seccompProfile:
    type: RuntimeDefault

securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities:
    drop: [ALL]

podAnnotations: {}
podLabels: {}
priorityClassName: ""
nodeSelector: {}
tolerations: []
affinity: {}
topologySpreadConstraints: [] # empty: spread over nodes where possible
extraEnv: []
extraVolumes: []
extraVolumeMounts: []
