{{- if and (include "raft.startsCluster" .) (or .Release.IsInstall (not (include "raft.formed" .))) }}
{{- $pod := include "raft.initPod" . }}
# Starts the Raft cluster once. Jobs cannot change, so an upgrade before this has succeeded creates a new Job.
apiVersion: batch/v1
kind: Job
metadata:
  name: "{{ include "raft.fullname" . }}-init-{{ print $pod .Release.Revision | sha256sum | trunc 8 }}"
  {{- include "raft.metadata" (list . "init") | nindent 2 }}
spec:
  template: {{- $pod | nindent 4 }}
{{- end }}
