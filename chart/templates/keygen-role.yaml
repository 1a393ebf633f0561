{{- if include "raft.needsKeygen" . }}
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ include "raft.keygen" . | quote }}
  {{- include "raft.metadata" (list . "keygen") | nindent 2 }}
rules:
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: [{{ include "raft.secret" . | quote }}]
    verbs: [get, patch]
{{- end }}
