{{- with .Values.backup }}
{{- if .schedule }}
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: "{{ include "raft.fullname" $ }}-backups"
  {{- include "raft.metadata" (list $ "backup") | nindent 2 }}
  annotations: {{- include "raft.kept" $ | nindent 4 }}
spec:
  accessModes: [ReadWriteOnce]
  {{- include "raft.storageClass" $ | nindent 2 }}
  resources: {requests: {storage: {{ include "raft.quantity" .size }}}}
{{- end }}
{{- end }}
