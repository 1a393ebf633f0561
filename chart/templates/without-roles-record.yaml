{{- $exists := lookup "v1" "Secret" .Release.Namespace (include "raft.record" .) }}
{{- if and (include "raft.usesHooks" .) (not $exists) }}
# The one fact that Helm can record itself: it creates this hook only after the one that bootstraps has succeeded.
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "raft.record" . | quote }}
  {{- include "raft.metadata" (list . "server") | nindent 2 }}
  annotations:
    {{- include "raft.kept" . | nindent 4 }}
    helm.sh/hook: post-install,post-upgrade
    helm.sh/hook-weight: "-1"  # before the test client
    helm.sh/hook-delete-policy: hook-failed
data:
  bootstrapped: {{ b64enc "yes" }}
{{- end }}
