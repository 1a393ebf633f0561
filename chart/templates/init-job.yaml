{{- if and .Values.startCluster (or .Release.IsInstall (not (include "raft.formed" .))) }}
{{- $pod := include "raft.initPod" . }}
# Bootstraps the Raft cluster once. Jobs are immutable, so an upgrade before it succeeds creates a new Job.
apiVersion: batch/v1
kind: Job
metadata:
  name: "{{ include "raft.fullname" . }}-init-{{ print $pod .Release.Revision | sha256sum | trunc 8 }}"
  {{- include "raft.metadata" (list . "init") | nindent 2 }}
spec:
  template: {{- $pod | nindent 4 }}
{{- end }}
