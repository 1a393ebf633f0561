# Values for the Raft release: authorize the client `shop`, and accept connections from its pods.
auth:
  clients:
    shop: {role: read-write}
networkPolicy:
  clients:
    - namespaceSelector:
        matchLabels: {kubernetes.io/metadata.name: store}
      podSelector:
        matchLabels: {app: shop}
