{{- if include "raft.keepsRecord" . }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "raft.record" . | quote }}
  {{- include "raft.metadata" (list . "server") | nindent 2 }}
  annotations:
    {{ include "raft.firstWave" . }}
automountServiceAccountToken: false
{{- end }}
