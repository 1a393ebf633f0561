apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "raft.fullname" . | quote }}
  {{- include "raft.metadata" (list . "server") | nindent 2 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "raft.selectorLabels" (list . "server") | nindent 6 }}
