{{/*
A pod that runs a command with the nodes' settings and keys. Parameters: those of raft.pod, command, and optionally
the name of a volume claim, which is mounted at /backups.
*/}}
{{- define "raft.toolPod" -}}
{{- $root := .root -}}
{{ include "raft.pod" (set . "labels" (dict (include "raft.clientLabel" $root) "true")) }}
  restartPolicy: Never
  terminationGracePeriodSeconds: 5
  containers:
    - {{- include "raft.container" (dict "root" $root "name" .component "image" "server") | nindent 6 }}
      command: {{- toYaml .command | nindent 8 }}
      env:
        - {{ include "raft.configEnv" $root }}
      volumeMounts:
        - {{ include "raft.configMount" $root }}
        {{- if .claim }}
        - {name: backups, mountPath: /backups}
        {{- end }}
  volumes:
    - {{- include "raft.configVolume" $root | nindent 6 }}
    {{- with .claim }}
    - name: backups
      persistentVolumeClaim: {claimName: {{ quote . }}}
    {{- end }}
{{- end -}}

{{/* `raftctl init` waits for all nodes, because any of them may have data. */}}
{{- define "raft.initCommand" -}}[raftctl, --timeout-s, "3600", init, --yes]{{- end -}}

{{/* The pod that bootstraps the cluster. */}}
{{- define "raft.initPod" -}}
{{- $command := include "raft.recordCommand" (list . "init") | fromYamlArray -}}
{{- include "raft.toolPod" (dict "root" . "component" "init" "command" $command "account" (include "raft.record" .) "token" true) -}}
{{- end -}}

{{/* The pod that takes a backup. It waits for a leader. */}}
{{- define "raft.backupPod" -}}
{{- $command := list "raftctl" "--timeout-s" "600" "backup" "--keep" (toString (int .Values.backup.keep)) "/backups" -}}
{{- $claim := printf "%s-backups" (include "raft.fullname" .) -}}
{{- include "raft.toolPod" (dict "root" . "component" "backup" "command" $command "claim" $claim) -}}
{{- end -}}

{{/* The pod that generates the cluster secret. */}}
{{- define "raft.keygenPod" -}}
{{ include "raft.pod" (dict "root" . "component" "keygen" "account" (include "raft.record" .) "token" true) }}
  restartPolicy: Never
  containers:
    - {{- include "raft.container" (dict "root" . "name" "keygen" "image" "server") | nindent 6 }}
      command: {{- include "raft.recordCommand" (list . "keygen") | nindent 8 }}
{{- end -}}

{{/*
Days after which the last backup is too old: one more than the schedule needs. The last three fields select days of the
month, months, and days of the week. `?` means the same as `*`.
*/}}
{{- define "raft.backupDays" -}}
{{- $schedule := (.Values.backup | default dict).schedule | default "" | replace "?" "*" -}}
{{- if regexMatch `^(\S+\s+){2}\*\s+\*\s+\*$|^@(hourly|daily|midnight)$` $schedule }}2
{{- else if regexMatch `^(\S+\s+){3}([^*]|\*/)|^@(yearly|annually)$` $schedule }}367
{{- else if regexMatch `^(\S+\s+){2}([^*]|\*/)|^@monthly$` $schedule }}32
{{- else }}8
{{- end -}}
{{- end -}}
