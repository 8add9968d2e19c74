# Only daemons reach the centers' frames. All else is open to this namespace, and to those with the label baton/access=true.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: baton-center}
spec:
  podSelector: {matchLabels: {app.kubernetes.io/name: baton-center}}
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchExpressions: [{key: app.kubernetes.io/name, operator: In, values: [baton-center, baton-manager]}]
      ports: [{port: frames}]
    - from:
        - podSelector: {}
        - namespaceSelector: {matchLabels: {baton/access: "true"}}
      ports: [{port: http}]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: baton-manager}
spec:
  podSelector: {matchLabels: {app.kubernetes.io/name: baton-manager}}
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector: {}
        - namespaceSelector: {matchLabels: {baton/access: "true"}}
      ports: [{port: frames}, {port: http}, {port: amqp}]
    - from:
        - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: keda}}
      ports: [{port: http}]
