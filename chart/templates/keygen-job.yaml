{{- if include "raft.needsKeygen" . }}
{{- $pod := include "raft.keygenPod" . }}
# Populates the Secret if it is empty. Jobs are immutable, so a changed pod spec gets a new name.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ printf "%s-%s" (include "raft.keygen" .) (sha256sum $pod | trunc 8) | quote }}
  {{- include "raft.metadata" (list . "keygen") | nindent 2 }}
spec:
  template: {{- $pod | nindent 4 }}
{{- end }}
