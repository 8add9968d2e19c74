# Baton on Kubernetes, with consumers that follow the backlog. They need KEDA; see docs/guides/kubernetes.md.
#
#   kubectl apply -k deploy/kubernetes
#   baton cert init --kubernetes baton --user worker,keda --out certs
#   kubectl apply -f certs/secrets.yaml
#
# After applying a new tag or any other change to the daemons, run upgrade.sh. They do not restart by themselves.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [cluster, backup, consumers] # With the Prometheus Operator, add: monitoring
# Say where you have pushed the images of scripts/image.sh. Give each build a tag of its own, or nodes keep an older one.
images:
  - {name: baton, newName: baton, newTag: build-1}
  - {name: baton-agent, newName: baton-agent, newTag: build-1}
