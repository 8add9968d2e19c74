apiVersion: keda.sh/v1alpha1
kind: ScaledObject
metadata: {name: baton-worker}
spec:
  scaleTargetRef: {name: baton-worker}
  minReplicaCount: 0
  maxReplicaCount: 20
  pollingInterval: 5
  triggers:
    - type: metrics-api
      metadata:
        url: https://baton-manager.baton.svc:8080/api/v1/queues/default # the workers' service, in its namespace
        valueLocation: demand
        targetValue: "4" # a pod's --slots
        authMode: tls
      authenticationRef: {name: baton-keda}
---
apiVersion: keda.sh/v1alpha1
kind: TriggerAuthentication
metadata: {name: baton-keda}
spec:
  secretTargetRef:
    - {parameter: ca, name: baton-user-keda, key: ca.crt}
    - {parameter: cert, name: baton-user-keda, key: tls.crt}
    - {parameter: key, name: baton-user-keda, key: tls.key}
