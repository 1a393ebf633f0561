{{- if include "raft.keepsRecord" . }}
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ include "raft.record" . | quote }}
  {{- include "raft.metadata" (list . "server") | nindent 2 }}
  annotations:
    {{ include "raft.firstWave" . }}
rules:
  - apiGroups: [""]
    resources: [secrets]
    resourceNames:
      - {{ include "raft.record" . | quote }}
      {{- if include "raft.ownsSecret" . }}
      - {{ include "raft.secret" . | quote }}
      {{- end }}
    verbs: [get, create, patch]
{{- end }}
