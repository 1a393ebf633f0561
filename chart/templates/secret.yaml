{{- if include "raft.ownsSecret" . }}
# The cluster secret, from which all keys are derived. Upgrades and `helm uninstall` keep it, like the volumes.
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "raft.secret" . | quote }}
  {{- include "raft.metadata" (list . "server") | nindent 2 }}
  annotations:
    helm.sh/resource-policy: keep
{{- if not (include "raft.needsKeygen" .) }}
data:
  {{- with (lookup "v1" "Secret" .Release.Namespace (include "raft.secret" .)).data }}
  {{- toYaml . | nindent 2 }}
  {{- else }}
  cluster.secret: {{ randAlphaNum 64 | b64enc | quote }}
  {{- end }}
{{- end }}
{{- end }}
