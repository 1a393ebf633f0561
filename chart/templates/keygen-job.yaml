{{- if and (include "raft.keepsRecord" .) (include "raft.ownsSecret" .) }}
{{- $pod := include "raft.keygenPod" . }}
# Generates the cluster secret, unless there is or was one. The init Job cannot, because its pod needs the secret to start.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ include "raft.jobName" (list . "keygen" $pod) }}
  {{- include "raft.metadata" (list . "keygen") | nindent 2 }}
  annotations:
    {{ include "raft.firstWave" . }}
spec:
  template: {{- $pod | nindent 4 }}
{{- end }}
