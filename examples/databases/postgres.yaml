# PostgreSQL with Patroni: three pods, one of them the primary. Patroni keeps its state in Kubernetes Endpoints.
# Applications connect to the `postgres` Service, which Patroni points at the current primary.
apiVersion: v1
kind: ServiceAccount
metadata: {name: postgres}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: postgres}
rules:
  - apiGroups: [""]
    resources: [endpoints]
    verbs: [create, get, list, patch, update, watch, delete, deletecollection]
  - apiGroups: [""]
    resources: [pods]
    verbs: [get, list, patch, update, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: postgres}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: postgres}
subjects: [{kind: ServiceAccount, name: postgres}]
---
apiVersion: v1
kind: Secret
metadata: {name: postgres}
stringData: {password: for-tests-only}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: postgres}
data:
  patroni.yaml: |
    scope: postgres
    kubernetes:
      use_endpoints: true
      labels: {app: postgres}
      scope_label: cluster
      ports: [{name: postgres, port: 5432}]
    restapi: {listen: "0.0.0.0:8008"}
    bootstrap:
      dcs:
        ttl: 20             # Patroni's minimum. An unresponsive primary is replaced after this many seconds.
        loop_wait: 2
        retry_timeout: 3
        synchronous_mode: false
        postgresql:
          use_pg_rewind: true
          parameters: {max_connections: 100, shared_buffers: 64MB}
      initdb: [{encoding: UTF8}, {locale: C}, data-checksums]
    postgresql:
      listen: "0.0.0.0:5432"
      data_dir: /data/postgres
      bin_dir: /usr/lib/postgresql/bin
      parameters: {unix_socket_directories: /tmp}
      pgpass: /tmp/pgpass
      pg_hba:
        - local all all trust
        - host all all all scram-sha-256
        - host replication replicator all scram-sha-256
---
apiVersion: v1
kind: Service
metadata: {name: postgres, labels: {app: postgres, cluster: postgres}}
spec: {ports: [{name: postgres, port: 5432}]}  # no selector: Patroni writes the Endpoints
---
apiVersion: v1
kind: Service  # without it, Kubernetes may delete the Endpoints in which Patroni keeps its settings
metadata: {name: postgres-config, labels: {app: postgres, cluster: postgres}}
spec: {clusterIP: None}
---
apiVersion: v1
kind: Service
metadata: {name: postgres-pods}
spec: {clusterIP: None, publishNotReadyAddresses: true, selector: {app: postgres}, ports: [{port: 5432}]}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: postgres}
spec:
  serviceName: postgres-pods
  replicas: 3
  podManagementPolicy: Parallel
  selector: {matchLabels: {app: postgres, cluster: postgres}}
  template:
    metadata: {labels: {app: postgres, cluster: postgres}}
    spec:
      serviceAccountName: postgres
      securityContext: {runAsUser: 10001, runAsGroup: 10001, fsGroup: 10001}
      containers:
        - name: postgres
          image: databases:1
          resources: {requests: {cpu: 30m}}  # avoids CPU starvation on a busy machine
          command: [patroni, /config/patroni.yaml]
          env:
            - {name: PATRONI_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: PATRONI_KUBERNETES_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            - {name: PATRONI_KUBERNETES_POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
            - {name: PATRONI_POSTGRESQL_CONNECT_ADDRESS, value: "$(PATRONI_KUBERNETES_POD_IP):5432"}
            - {name: PATRONI_RESTAPI_CONNECT_ADDRESS, value: "$(PATRONI_KUBERNETES_POD_IP):8008"}
            - {name: PATRONI_SUPERUSER_USERNAME, value: postgres}
            - {name: PATRONI_SUPERUSER_PASSWORD, valueFrom: {secretKeyRef: {name: postgres, key: password}}}
            - {name: PATRONI_REPLICATION_USERNAME, value: replicator}
            - {name: PATRONI_REPLICATION_PASSWORD, valueFrom: {secretKeyRef: {name: postgres, key: password}}}
          ports: [{name: postgres, containerPort: 5432}, {name: patroni, containerPort: 8008}]
          readinessProbe: {httpGet: {path: /readiness, port: patroni}, periodSeconds: 2}
          volumeMounts: [{name: data, mountPath: /data}, {name: config, mountPath: /config}]
      volumes: [{name: config, configMap: {name: postgres}}]
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
