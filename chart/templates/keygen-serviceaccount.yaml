{{- if include "raft.needsKeygen" . }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "raft.keygen" . | quote }}
  {{- include "raft.metadata" (list . "keygen") | nindent 2 }}
automountServiceAccountToken: false
{{- end }}
