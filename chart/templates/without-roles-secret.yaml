{{- $exists := lookup "v1" "Secret" .Release.Namespace (include "raft.secret" .) }}
{{- if and (include "raft.usesHooks" .) (include "raft.ownsSecret" .) (not $exists) }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "raft.secret" . | quote }}
  {{- include "raft.metadata" (list . "server") | nindent 2 }}
  annotations:
    {{- include "raft.kept" . | nindent 4 }}
    raft-zmq/precedes-record: "yes"  # so it does not show that a cluster has run
    helm.sh/hook: pre-install,pre-upgrade
    helm.sh/hook-weight: "1"  # after the check of the images
    # Without a policy, Helm would first delete a Secret that has appeared since it rendered the chart.
    helm.sh/hook-delete-policy: hook-failed
data:
  cluster.secret: {{ randAlphaNum 64 | b64enc | quote }}
{{- end }}
