{{- with .Values.backup }}
{{- if .schedule }}
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: "{{ include "raft.fullname" $ }}-backups"
  {{- include "raft.metadata" (list $ "backup") | nindent 2 }}
  annotations:
    helm.sh/resource-policy: keep  # the backups outlive the release
spec:
  accessModes: [ReadWriteOnce]
  {{- include "raft.storageClass" $ | nindent 2 }}
  resources: {requests: {storage: {{ include "raft.quantity" .size }}}}
{{- end }}
{{- end }}
