# Two replicas of shop.py. See "Connect a Deployment" in docs/operate/kubernetes.md.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: shop
spec:
  replicas: 2
  selector:
    matchLabels: {app: shop}
  template:
    metadata:
      labels: {app: shop}
    spec:
      containers:
        - name: shop
          image: IMAGE
          command: [python, /code/shop.py, /raft/client.yaml]
          resources:
            requests: {cpu: 30m, memory: 64Mi}
          volumeMounts:
            - {name: code, mountPath: /code}
            - {name: raft, mountPath: /raft}
      volumes:
        - {name: code, configMap: {name: shop}}
        - {name: raft, secret: {secretName: raft-client}}
---
# The pods may connect only to the Raft nodes and to DNS. Add your other destinations.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: shop
spec:
  podSelector:
    matchLabels: {app: shop}
  policyTypes: [Egress]
  egress:
    - to:
        - namespaceSelector:
            matchLabels: {kubernetes.io/metadata.name: raft}
          podSelector:
            matchLabels: {app.kubernetes.io/instance: raft, app.kubernetes.io/component: server}
      ports:
        - {port: 6000, protocol: TCP}
    - ports:
        - {port: 53, protocol: UDP}
        - {port: 53, protocol: TCP}
