{{- if not .Values.raft.state_machine }}
{{- $name := printf "%s-test" (include "raft.fullname" .) }}
{{- $hook := dict "helm.sh/hook" "test" "helm.sh/hook-delete-policy" "before-hook-creation" }}
{{- $command := list "sh" "-euc" (.Files.Get "files/write-and-read.sh") }}
# `helm test` writes a value and reads it.
apiVersion: v1
kind: Pod
{{ include "raft.toolPod" (dict "root" . "component" "test" "name" $name "annotations" $hook "command" $command) }}
{{- end }}
