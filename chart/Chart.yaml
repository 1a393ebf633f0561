apiVersion: v2
name: raft
description: A replicated key-value store of Raft nodes that communicate over ZeroMQ, and a test client
type: application
version: &version 0.3.0  # also of the package and the images
appVersion: *version
keywords: [raft, consensus, zeromq, key-value]
