# Redis with one replica and three Sentinels, which promote the replica when two of them cannot reach the primary.
apiVersion: v1
kind: ConfigMap
metadata: {name: redis}
data:
  redis.sh: |
    me=$HOSTNAME.redis.$NS.svc.cluster.local
    for i in 1 2 3; do
      primary=$(timeout 2 redis-cli -h sentinel -p 26379 sentinel get-master-addr-by-name db 2>/dev/null | head -1)
      [ -n "$primary" ] && break
      [ "$i" = 3 ] || sleep 0.3
    done
    case "$primary" in redis-*) ;; *) primary=redis-0.redis.$NS.svc.cluster.local ;; esac
    echo "the primary is $primary"
    [ "$primary" = "$me" ] || replica="--replicaof $primary 6379"
    exec redis-server --dir /data --appendonly yes --appendfsync everysec --protected-mode no --save "" \
      --replica-announce-ip "$me" $replica
  sentinel.sh: |
    until getent hosts redis-0.redis.$NS.svc.cluster.local; do sleep 0.5; done
    cat > /data/sentinel.conf <<END
    port 26379
    dir /data
    protected-mode no
    sentinel resolve-hostnames yes
    sentinel announce-hostnames yes
    sentinel monitor db redis-0.redis.$NS.svc.cluster.local 6379 2
    sentinel down-after-milliseconds db 1000
    sentinel failover-timeout db 6000
    END
    exec redis-server /data/sentinel.conf --sentinel
---
apiVersion: v1
kind: Service
metadata: {name: redis}
spec: {clusterIP: None, publishNotReadyAddresses: true, selector: {app: redis}, ports: [{port: 6379}]}
---
apiVersion: v1
kind: Service
metadata: {name: sentinel}
spec: {selector: {app: sentinel}, ports: [{port: 26379}]}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: redis}
spec:
  serviceName: redis
  replicas: 2
  podManagementPolicy: Parallel
  selector: {matchLabels: {app: redis}}
  template:
    metadata: {labels: {app: redis}}
    spec:
      terminationGracePeriodSeconds: 5
      containers:
        - name: redis
          image: databases:1
          resources: {requests: {cpu: 30m}}  # avoids CPU starvation on a busy machine
          command: [sh, /config/redis.sh]
          env: [{name: NS, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}]
          ports: [{containerPort: 6379}]
          readinessProbe: {exec: {command: [redis-cli, ping]}, periodSeconds: 1}
          volumeMounts: [{name: data, mountPath: /data}, {name: config, mountPath: /config}]
      volumes: [{name: config, configMap: {name: redis}}]
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 100Mi}}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: sentinel}
spec:
  replicas: 3
  selector: {matchLabels: {app: sentinel}}
  template:
    metadata: {labels: {app: sentinel}}
    spec:
      containers:
        - name: sentinel
          image: databases:1
          resources: {requests: {cpu: 30m}}  # avoids CPU starvation on a busy machine
          command: [sh, /config/sentinel.sh]
          env: [{name: NS, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}]
          volumeMounts: [{name: data, mountPath: /data}, {name: config, mountPath: /config}]
      volumes: [{name: config, configMap: {name: redis}}, {name: data, emptyDir: {}}]
