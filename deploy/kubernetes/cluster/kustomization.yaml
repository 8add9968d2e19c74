apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: baton
resources: [namespace.yaml, centers.yaml, managers.yaml, network.yaml]
