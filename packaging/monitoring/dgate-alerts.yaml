# Prometheus alert rules: list this file under rule_files. The rules assume a scrape job named
# dgate. Where targets have the labels namespace and service, as in Kubernetes, Prometheus renames
# those of DGate to exported_namespace and exported_service. The rules work either way.
groups:
  - name: dgate
    rules:
      - alert: DGateDown
        expr: up{job="dgate"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is down"
      - alert: DGateWorkerDown
        expr: dgate_worker_up == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Worker {{ $labels.worker }} of {{ $labels.instance }} is down"
      - alert: DGateWorkerRestarts
        expr: increase(dgate_worker_restarts_total[10m]) > 2
        labels: {severity: warning}
        annotations:
          summary: "Worker {{ $labels.worker }} of {{ $labels.instance }} restarted {{ $value | humanize }} times in 10 minutes"
          description: "The log shows why it exited. A module that keeps causing worker restarts is eventually disabled."
      - alert: DGateServiceErrors
        expr: |
          rate(dgate_service_errors_total[5m])
            / rate(dgate_service_duration_seconds_count[5m]) > 0.05
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the requests to service {{ or $labels.exported_namespace $labels.namespace }}/{{ or $labels.exported_service $labels.service }} fail"
      - alert: DGateEndpointDown
        expr: dgate_service_endpoints{state="failing"} > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Service {{ or $labels.exported_namespace $labels.namespace }}/{{ or $labels.exported_service $labels.service }} has failing endpoints on {{ $labels.instance }}: see dgate service health"
      - alert: DGateServiceSlow
        expr: |
          histogram_quantile(0.99, rate(dgate_service_duration_seconds_bucket[5m])) > 2
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The p99 latency of service {{ or $labels.exported_namespace $labels.namespace }}/{{ or $labels.exported_service $labels.service }} is {{ $value | humanizeDuration }}"
      - alert: DGateModuleErrors
        expr: rate(dgate_module_errors_total[5m]) > 0.1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.function }} of module {{ or $labels.exported_namespace $labels.namespace }}/{{ $labels.module }} fails"
          description: "/api/v1/logs?module={{ $labels.module }} on the admin API shows the errors."
      - alert: DGateModulesSwitchedOff
        expr: dgate_routes_switched_off > 0
        labels: {severity: critical}
        annotations:
          summary: "The module circuit breaker has disabled {{ $value }} routes on {{ $labels.instance }}"
      - alert: DGateConnectionsRefused
        expr: increase(dgate_connections_refused_total[5m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} rejects connections: limits.client_connections is reached"
      - alert: DGateJobFailing
        expr: dgate_job_failing > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The background job {{ $labels.name }} fails on {{ $labels.instance }}: see dgate doctor"
      - alert: DGateDiskFull
        expr: dgate_storage_full == 1
        labels: {severity: critical}
        annotations:
          summary: "The disk of {{ $labels.instance }} is full: only deletes and updates work, until their reserve is used up"
      - alert: DGateClusterNotWritable
        expr: dgate_cluster_writable == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} rejects changes, as without a quorum or with a full etcd: see dgate cluster"
      - alert: DGateClusterNodeStalled
        expr: dgate_cluster_stalled == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot apply its cluster's changes, and rejects all requests: see dgate cluster"
      - alert: DGateClusterCertificateExpires
        expr: dgate_cluster_certificate_expiry_seconds - time() < 30 * 86400
        labels: {severity: warning}
        annotations:
          summary: "The cluster's {{ $labels.certificate }} certificate on {{ $labels.instance }} was not renewed, and expires in {{ $value | humanizeDuration }}"
      - alert: DGateClusterRotationStuck
        expr: dgate_cluster_ca_rotating == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The rotation of the cluster CA waits for a node, and removed nodes keep their access: see dgate cluster"
      - alert: DGateCertificateExpires
        expr: dgate_certificate_expiry_seconds - time() < 14 * 86400
        labels: {severity: warning}
        annotations:
          summary: "The certificate of {{ $labels.certificate }} on {{ $labels.instance }} expires in {{ $value | humanizeDuration }}"
      - alert: DGateKubernetesObjectClosed
        expr: max by (job, kind, object_namespace, object_name, reason) (dgate_kubernetes_object_problem{state="closed"})
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.kind }} {{ $labels.object_namespace }}/{{ $labels.object_name }} is not in effect ({{ $labels.reason }}): see kubectl describe"
      - alert: DGateKubernetesObjectDegraded
        expr: max by (job, kind, object_namespace, object_name, reason) (dgate_kubernetes_object_problem{state="degraded"})
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.kind }} {{ $labels.object_namespace }}/{{ $labels.object_name }} works only in part ({{ $labels.reason }}): see kubectl describe"
