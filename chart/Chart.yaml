apiVersion: v2
name: raft
description: A replicated key-value store of Raft nodes that communicate over ZeroMQ, and a test client
type: application
version: &version 0.3.0  # also of the package and the images
appVersion: *version
# A Helm that was built with `go install` assumes 1.20.0 when it renders without a cluster.
kubeVersion: ">=1.27.0-0 || 1.20.0"
keywords: [raft, consensus, zeromq, key-value]
