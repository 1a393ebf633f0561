# A headless Service gives each node a DNS name: raft-0.raft-service.default.svc.cluster.local.
apiVersion: v1
kind: Service
metadata:
  name: raft-service
spec:
  clusterIP: None
  selector:
    app: raft
  ports:
    - port: 6000
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: raft
spec:
  serviceName: raft-service
  replicas: 3
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      app: raft
  template:
    metadata:
      labels:
        app: raft
    spec:
      terminationGracePeriodSeconds: 5
      containers:
        - name: server
          image: localhost:5001/server:latest
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
          args:
            - $(POD_NAME)
            - raft-0.raft-service.default.svc.cluster.local:6000
            - raft-1.raft-service.default.svc.cluster.local:6000
            - raft-2.raft-service.default.svc.cluster.local:6000
          ports:
            - containerPort: 6000
          volumeMounts:
            - name: data
              mountPath: /data
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 100Mi
---
apiVersion: v1
kind: Pod
metadata:
  name: client
spec:
  restartPolicy: Never
  containers:
    - name: client
      image: localhost:5001/client:latest
      args:
        - raft-0.raft-service.default.svc.cluster.local:6000
        - raft-1.raft-service.default.svc.cluster.local:6000
        - raft-2.raft-service.default.svc.cluster.local:6000
