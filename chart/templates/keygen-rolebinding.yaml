{{- if include "raft.needsKeygen" . }}
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ include "raft.keygen" . | quote }}
  {{- include "raft.metadata" (list . "keygen") | nindent 2 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ include "raft.keygen" . | quote }}
subjects:
  - kind: ServiceAccount
    name: {{ include "raft.keygen" . | quote }}
    namespace: {{ quote .Release.Namespace }}
{{- end }}
