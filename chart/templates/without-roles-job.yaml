{{- if and (include "raft.usesHooks" .) .Values.startCluster (not (include "raft.hasRun" .)) }}
apiVersion: batch/v1
kind: Job
metadata:
  name: "{{ include "raft.fullname" . }}-init"
  {{- include "raft.metadata" (list . "init") | nindent 2 }}
  annotations:
    helm.sh/hook: post-install,post-upgrade
    helm.sh/hook-weight: "-2"  # before the record
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded,hook-failed
spec:
  template:
    {{- $command := include "raft.initCommand" . | fromYamlArray }}
    {{- include "raft.toolPod" (dict "root" . "component" "init" "command" $command) | nindent 4 }}
{{- end }}
