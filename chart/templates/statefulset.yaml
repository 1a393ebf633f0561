apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "raft.fullname" . | quote }}
  {{- include "raft.metadata" (list . "server") | nindent 2 }}
  annotations:
    raft-zmq/replicas: {{ int .Values.replicas | quote }}
spec:
  serviceName: {{ include "raft.headless" . | quote }}
  replicas: {{ include "raft.replicas" . }}
  # Pods must start together, because none becomes ready without a quorum.
  podManagementPolicy: Parallel
  minReadySeconds: {{ int64 .Values.minReadySeconds }}
  {{- if semverCompare "<1.37.0-0" .Capabilities.KubeVersion.Version }}
  # Unlike the default, this has no partition, so a deleted pod returns with the old template until a rollout reaches it.
  # Kubernetes 1.37 would delete that pod again, forever, because it replaces unavailable pods first.
  updateStrategy:
    type: RollingUpdate
    {{- if and (include "raft.repairs" .) (semverCompare ">=1.35.0-0 <1.35.4-0" .Capabilities.KubeVersion.Version) }}
    # These versions do not replace a pod while others are not ready, unless the limit exceeds their number.
    rollingUpdate:
      maxUnavailable: {{ mul 2 (include "raft.replicas" .) }}
    {{- end }}
  {{- end }}
  persistentVolumeClaimRetentionPolicy:
    whenDeleted: Retain
    whenScaled: Retain
  selector:
    matchLabels: {{- include "raft.selectorLabels" (list . "server") | nindent 6 }}
  template: {{- include "raft.nodePod" (list . (include "raft.readinessQuery" .)) | nindent 4 }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- include "raft.storageClass" . | nindent 8 }}
        resources:
          requests:
            storage: {{ include "raft.quantity" .Values.storage.size }}
