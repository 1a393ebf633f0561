{{- if .Values.backup }}
{{- $claim := lookup "v1" "PersistentVolumeClaim" .Release.Namespace (printf "%s-backups" (include "raft.fullname" .)) }}
{{- if and .Values.backup.schedule (ne (dig "status" "phase" "" ($claim | default dict)) "Bound") }}
{{- $pod := include "raft.backupPod" . }}
# Takes one backup as soon as there is a leader. Many volumes are provisioned only when a pod uses them, and
# `helm --wait` waits for the volume. Jobs are immutable, so a changed pod spec gets a new name.
apiVersion: batch/v1
kind: Job
metadata:
  name: "{{ include "raft.fullname" . }}-backup-{{ sha256sum $pod | trunc 8 }}"
  {{- include "raft.metadata" (list . "backup") | nindent 2 }}
spec:
  template: {{- $pod | nindent 4 }}
{{- end }}
{{- end }}
