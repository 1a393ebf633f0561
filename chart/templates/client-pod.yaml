{{- if include "raft.clientRuns" . }}
{{- $annotations := include "raft.clientAnnotations" . | fromYaml }}
# `kubectl logs client` shows the run, and `kubectl logs client -c history` shows the recorded history.
apiVersion: v1
kind: Pod
{{ include "raft.pod" (dict "root" . "component" "client" "name" (include "raft.clientName" .) "annotations" $annotations) }}
  {{- include "raft.clientSpec" . | nindent 2 }}
{{- end }}
