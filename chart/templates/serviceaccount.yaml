apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "raft.fullname" . | quote }}
  {{- include "raft.metadata" (list . "server") | nindent 2 }}
automountServiceAccountToken: false
