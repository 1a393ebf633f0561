{{- if include "raft.needsKeygen" . }}
{{- $pod := include "raft.keygenPod" . }}
# Fills the Secret if it is empty. Jobs cannot change, so a changed pod has a new name.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ printf "%s-%s" (include "raft.keygen" .) (sha256sum $pod | trunc 8) | quote }}
  {{- include "raft.metadata" (list . "keygen") | nindent 2 }}
spec:
  template: {{- $pod | nindent 4 }}
{{- end }}
