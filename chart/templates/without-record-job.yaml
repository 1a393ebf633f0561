{{- if and (include "raft.startsWithHooks" .) .Values.startCluster }}
apiVersion: batch/v1
kind: Job
metadata:
  name: "{{ include "raft.fullname" . }}-init"
  {{- include "raft.metadata" (list . "init") | nindent 2 }}
  annotations:
    helm.sh/hook: post-install
    helm.sh/hook-weight: "-1"  # before the test client
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded,hook-failed
spec:
  template:
    {{- $command := include "raft.initCommand" . | fromYamlArray }}
    {{- include "raft.toolPod" (dict "root" . "component" "init" "command" $command) | nindent 4 }}
{{- end }}
