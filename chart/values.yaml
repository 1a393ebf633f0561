# All values of the chart. Helm rejects unknown names and invalid values (values.schema.json).

# Replacements for the chart's name, and for the common start of all object names
nameOverride: ""
fullnameOverride: ""

# Number of nodes. Three nodes tolerate one failure, and five nodes tolerate two.
replicas: 3

# Whether to run `raftctl init` and the test client after the installation. Set this to false to restore a backup. With
# GitOps or `helm template`, set it to false once the cluster runs, so that losing all disks cannot start a new one.
startCluster: true

image:
  # The registry of a cluster that `make lab` created. For other clusters, `make publish REGISTRY=…` pushes the images
  # to your registry and packages a chart that uses it. May be empty.
  registry: localhost:5001
  # Tag of both images (default: the appVersion of the chart)
  tag: ""
  # Always, because each build of the lab reuses the tag. A published chart has IfNotPresent.
  pullPolicy: Always
  # Names of the Secrets with the registry's password
  pullSecrets: []
  server:
    repository: raft-zmq-server
    # Digest that pins the image, for example sha256:4bc4… A digest after the tag (1.2.3@sha256:…) means the same.
    digest: ""
  client:
    repository: raft-zmq-client
    digest: ""

# Settings of the nodes, for example `log_level: debug`. `raft-node --help` lists them with their defaults.
raft: {}

auth:
  # curve: nodes encrypt all connections and accept only known keys. none: no encryption and no keys, for experiments.
  mode: curve
  # Name of a Secret with the key `cluster.secret`, a random string of at least 32 characters (default: the chart
  # creates one)
  existingSecret: ""
  # Accepted clients by name. The role is admin, read-write, read-only, or none to revoke the client. Running nodes
  # apply changes within two minutes.
  clients:
    lab:
      role: admin

# Volume of each node
storage:
  size: 2Gi
  # Storage class, or "-" for volumes without a class (default: the default class of the Kubernetes cluster)
  className: ""

# Regular backups to a volume of their own, which stays after `helm uninstall`
backup:
  # When to save the data, as a cron schedule in UTC, for example "0 3 * * *" (default: never)
  schedule: ""
  # Number of backups to keep
  keep: 7
  # Size of the volume
  size: 2Gi

# Service for clients
service:
  type: ClusterIP
  annotations: {}

# CPU and memory of each node. A quota can require all four values. A node uses less than two CPUs. With a lower limit,
# the leader can send heartbeats late and lose its leadership, even if it has only a few clients.
resources:
  requests:
    cpu: 100m
    memory: 128Mi
  limits:
    cpu: 2
    memory: 1Gi

# User ID and group ID of all containers. With null, Kubernetes chooses them, as OpenShift requires.
securityContext:
  userId: 10001

# An upgrade is rejected while a node is missing that it would replace after a ready one. To repair that node by the
# upgrade, name its pod here, for example raft-1.
upgradeWithout: ""

# Metadata and scheduling of all pods: nodes, jobs, backups, the test client and `helm test`
podAnnotations: {}
podLabels: {}
nodeSelector: {}
tolerations: []
priorityClassName: ""

# Only for the pods of the nodes, each as in the Kubernetes API
affinity: {}
terminationGracePeriodSeconds: 15
minReadySeconds: 2
extraEnv: []
extraEnvFrom: []
extraVolumes: []
extraVolumeMounts: []
extraInitContainers: []
extraContainers: []  # a node's memory limit counts only its own container

# Timing of the nodes' probes, for example `livenessProbe: {failureThreshold: 12}`. By default, a node has 10 minutes to
# start, is restarted after 30 s without a response, and leaves the Service after 4 s without being ready.
startupProbe: {}
livenessProbe: {}
readinessProbe: {}

networkPolicy:
  enabled: true
  # NetworkPolicy peers that may connect to the client port. The client pod, and pods of this namespace with the label
  # `raft-client: "true"` (`<name>-client` for another release name), may always connect.
  clients: []
  # NetworkPolicy peers that may connect to the HTTP port (default: all)
  http: []

# For the Prometheus Operator: a ServiceMonitor, alert rules, and a dashboard for Grafana
monitoring:
  enabled: false
  # Labels by which your Prometheus selects them, for example `release: prometheus`
  labels: {}

# The test client
client:
  # Create the pod, which runs once. To run it again, delete the pod and its Service, then upgrade.
  enabled: true
  # Name of the pod and its Service (default: `client` for the release raft, `<name>-client` for others)
  name: ""
  # Name of the client in auth.clients
  keyName: lab
  # HTTP port for the progress of the run
  port: 8081
  # Arguments of `python -m client`. With this history file, a second container prints the history.
  args: [run, --config, /etc/raft-client/client.yaml, --history, /history/history.jsonl]
  resources:
    requests:
      cpu: 50m
      memory: 64Mi
    limits:
      cpu: 1
      memory: 512Mi
