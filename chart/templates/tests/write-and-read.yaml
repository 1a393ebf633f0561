{{- $name := printf "%s-test" (include "raft.fullname" .) }}
{{- /* With hook-succeeded, Helm 3 deletes the pod before `helm test --logs` reads its log, and exits with an error. */}}
{{- $hook := dict "helm.sh/hook" "test" "helm.sh/hook-delete-policy" "before-hook-creation" }}
{{- $script := ternary "write-and-read.sh" "find-leader.sh" (empty .Values.raft.state_machine) }}
{{- $command := list "sh" "-euc" (.Files.Get (printf "files/%s" $script)) }}
# `helm test` writes a value and reads it. With a custom state machine, it checks that the cluster has a leader.
apiVersion: v1
kind: Pod
{{ include "raft.toolPod" (dict "root" . "component" "test" "name" $name "annotations" $hook "command" $command) }}
