apiVersion: v1
kind: Service
metadata: {name: kv}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: kv}
  ports: [{name: http, port: 8000}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: kv}
spec:
  serviceName: kv
  replicas: 3
  podManagementPolicy: Parallel
  selector: {matchLabels: {app: kv}}
  template:
    metadata: {labels: {app: kv}}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: kv
          image: small-raft:dev
          imagePullPolicy: Never
          command:
            - sh
            - -ec
            - |
              # A new node starts only once the Job has connected to it.
              [ -e formed ] || python -c 'import socket; socket.create_server(("", 7000)).accept()'
              touch formed
              peers=`echo kv-0.kv:8000 kv-1.kv:8000 kv-2.kv:8000 | sed "s/$HOSTNAME.kv/0.0.0.0/"`
              exec python /small_raft.py "${HOSTNAME##*-}" none $peers
          ports: [{name: http, containerPort: 8000}]
          readinessProbe: {tcpSocket: {port: 8000}, periodSeconds: 1}
          volumeMounts: [{name: data, mountPath: /data}, {name: backups, mountPath: /backups}]
      volumes: [{name: backups, persistentVolumeClaim: {claimName: backups}}]
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 100Mi}}}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: backups}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 100Mi}}}
---
# Without a cluster, Helm gets both of these wrong.
{{- $has := .Capabilities.APIVersions }}
{{- $current := and ($has.Has "policy/v1/PodDisruptionBudget") (not ($has.Has "policy/v1beta1")) }}
apiVersion: policy/{{ ternary "v1" "v1beta1" $current }}
kind: PodDisruptionBudget
metadata: {name: kv}
spec: {maxUnavailable: 1, selector: {matchLabels: {app: kv}}}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: form-cluster
  annotations: {helm.sh/hook: post-install}
spec:
  template:
    spec:
      restartPolicy: Never
      containers:
        - name: form
          image: small-raft:dev
          imagePullPolicy: Never
          command:
            - sh
            - -c
            - |
              connect() { python -c "import socket; socket.create_connection(('$1.kv', $2), 1)" 2>/dev/null; }
              for node in kv-0 kv-1 kv-2; do
                until connect $node 7000 || connect $node 8000; do sleep 1; done
                echo "$node has joined"
              done
