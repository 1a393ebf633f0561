apiVersion: v2
name: raft
description: A replicated key-value store built on Raft and ZeroMQ, with a test client
type: application
version: &version 0.13.0  # also the version of the package and the images
appVersion: *version
# Helm built with `go install` assumes Kubernetes 1.20.0 when rendering without a cluster.
kubeVersion: ">=1.27.0-0 || 1.20.0"
keywords: [raft, consensus, zeromq, key-value]
