{{- if include "raft.keepsRecord" . }}
{{- $pod := include "raft.initPod" . }}
# Bootstraps the Raft cluster unless one has run here, and records the revoked clients.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ include "raft.jobName" (list . "init" $pod) }}
  {{- include "raft.metadata" (list . "init") | nindent 2 }}
spec:
  template: {{- $pod | nindent 4 }}
{{- end }}
