apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: dns
resources: [ipcontroller.yaml, reader.yaml]
