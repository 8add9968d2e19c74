# Each pod is scraped at its own address, ready or not. Prometheus logs in by the certificate of a user with the right `metrics`.
# The jobs get the names that the alerts and the dashboard expect.
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata: {name: baton-center}
spec:
  selector: {matchLabels: {app.kubernetes.io/name: baton-center}}
  jobLabel: app.kubernetes.io/name
  podMetricsEndpoints:
    - port: http
      path: /metrics
      scheme: https
      interval: 15s
      relabelings:
        - {sourceLabels: [__meta_kubernetes_pod_name], targetLabel: instance}
        - {action: labeldrop, regex: pod}  # The alerts expect that only `instance` tells the pods apart.
      tlsConfig:
        serverName: baton-center
        ca: {secret: {name: baton-user-prometheus, key: ca.crt}}
        cert: {secret: {name: baton-user-prometheus, key: tls.crt}}
        keySecret: {name: baton-user-prometheus, key: tls.key}
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata: {name: baton-manager}
spec:
  selector: {matchLabels: {app.kubernetes.io/name: baton-manager}}
  jobLabel: app.kubernetes.io/name
  podMetricsEndpoints:
    - port: http
      path: /metrics
      scheme: https
      interval: 15s
      relabelings:
        - {sourceLabels: [__meta_kubernetes_pod_name], targetLabel: instance}
        - {action: labeldrop, regex: pod}  # The alerts expect that only `instance` tells the pods apart.
      tlsConfig:
        serverName: baton-manager
        ca: {secret: {name: baton-user-prometheus, key: ca.crt}}
        cert: {secret: {name: baton-user-prometheus, key: tls.crt}}
        keySecret: {name: baton-user-prometheus, key: tls.key}
