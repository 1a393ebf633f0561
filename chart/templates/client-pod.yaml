{{- if include "raft.clientRuns" . }}
{{- $annotations := dict "kubectl.kubernetes.io/default-container" "client" "raft-zmq/checksum" (include "raft.clientChecksum" .) }}
# `kubectl logs client` shows the run, and `kubectl logs client -c history` shows the recorded history.
apiVersion: v1
kind: Pod
{{ include "raft.pod" (dict "root" . "component" "client" "name" (include "raft.clientName" .) "annotations" $annotations) }}
  {{- include "raft.clientSpec" . | nindent 2 }}
{{- end }}
