# Since Kubernetes 1.35, a kind cluster without this setting does not start on a machine with cgroup v1.
kind: Cluster
apiVersion: kind.x-k8s.io/v1alpha4
kubeadmConfigPatches:
  - |-
    kind: KubeletConfiguration
    failCgroupV1: false
