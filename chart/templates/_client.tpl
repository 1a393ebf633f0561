{{/*
Whether this installation or upgrade runs the client. Its pod and its Service record that it has run, so an upgrade runs it
only if neither exists, or if the pod never ran. A release whose nodes wait for a backup gets only the Service,
because the client would write its own keys to the restored data.
*/}}
{{- define "raft.clientRuns" -}}
{{- $pod := lookup "v1" "Pod" .Release.Namespace (include "raft.clientName" .) -}}
{{- $service := lookup "v1" "Service" .Release.Namespace (include "raft.clientName" .) -}}
{{- $first := ternary (not (include "raft.waitsForData" .)) (not (or $pod $service)) .Release.IsInstall -}}
{{- $ours := eq (dig "metadata" "labels" "app.kubernetes.io/instance" "" ($pod | default dict)) .Release.Name -}}
{{- $retries := and $ours (include "raft.neverRan" $pod) .Values.startCluster (include "raft.clientIsHook" .) -}}
{{- if and .Values.client.enabled (or $first $retries) -}}
{{- /* Helm deletes whatever has the name of a hook, without checking its owner. */ -}}
{{- if and $pod (not $ours) -}}
{{- fail (printf "The pod %s already exists and does not belong to this release. Set client.name, or client.enabled=false." $pod.metadata.name) -}}
{{- end -}}
yes
{{- else if and .Values.client.enabled (not (include "raft.clientIsHook" .)) -}}
{{- /* An upgrade keeps an ordinary pod while it runs. Kubernetes cannot change it, and `--wait` never accepts its end. */ -}}
{{- $live := $pod | default dict -}}
{{- $same := eq (dig "metadata" "annotations" "raft-zmq/checksum" "" $live) (include "raft.clientChecksum" .) -}}
{{- $active := has (dig "status" "phase" "" $live) (list "Pending" "Running") -}}
{{- if and $same $active }}yes{{ end -}}
{{- end -}}
{{- end -}}

{{/* Whether the client in this pod has not started: the pod is pending, or failed before that container ran. */}}
{{- define "raft.neverRan" -}}
{{- $waits := false -}}
{{- range dig "status" "containerStatuses" list . -}}
{{- if and (eq .name "client") (hasKey .state "waiting") }}{{ $waits = true }}{{ end -}}
{{- end -}}
{{- if or $waits (eq (dig "status" "phase" "" .) "Pending") }}yes{{ end -}}
{{- end -}}

{{/* Changes whenever the client pod's spec does. Its labels and annotations can be updated in place. */}}
{{- define "raft.clientChecksum" -}}
{{- $shared := include "raft.pod" (dict "root" . "component" "client") | fromYaml -}}
{{- print (toJson $shared.spec) (include "raft.clientSpec" .) | sha256sum -}}
{{- end -}}

{{/*
The pod is a hook, because `helm rollback` recreates ordinary resources, and Helm 3's `--wait` never accepts a finished
pod. Argo CD, which has no `lookup`, would run a hook on every sync, so there it is an ordinary pod. So is a workload or a
benchmark, for which `helm install` must not wait.
*/}}
{{- define "raft.clientIsHook" -}}
{{- $background := or (has "workload" .Values.client.args) (has "bench" .Values.client.args) -}}
{{- if and (include "raft.seesCluster" .) (not $background) }}yes{{ end -}}
{{- end -}}

{{- define "raft.clientAnnotations" -}}
kubectl.kubernetes.io/default-container: client
{{- if include "raft.clientIsHook" . }}
helm.sh/hook: post-install,post-upgrade
helm.sh/hook-delete-policy: before-hook-creation
helm.sh/hook-output-log-policy: hook-failed
{{- else }}
raft-zmq/checksum: {{ include "raft.clientChecksum" . | quote }}
{{- end }}
{{- end -}}

{{/* The part of the client pod's spec that it does not share with other pods. */}}
{{- define "raft.clientSpec" -}}
{{- $container := dict "root" . "image" "client" "resources" .Values.client.resources -}}
restartPolicy: Never
terminationGracePeriodSeconds: 0  # frees the name immediately for a reinstall
{{- if eq .Values.auth.mode "curve" }}
# Only this container sees the cluster secret. It writes client.yaml with the node addresses and the client's keys.
{{- end }}
initContainers:
  - {{- include "raft.container" (set $container "name" "config") | nindent 4 }}
    command: [sh, -ec, "umask 077; raftctl keys client \"$0\" >/etc/raft-client/client.yaml", {{ .Values.client.keyName | quote }}]
    env:
      - {{ include "raft.configEnv" . }}
    volumeMounts:
      - {{ include "raft.configMount" . }}
      - {name: client-config, mountPath: /etc/raft-client}
containers:
  - {{- include "raft.container" (set $container "name" "client") | nindent 4 }}
    args: {{- toYaml .Values.client.args | nindent 6 }}
    env:
      - {name: CLIENT_NAME, value: {{ include "raft.clientName" . | quote }}}
      - {name: CLIENT_DNS_NAME, value: "{{ include "raft.clientName" . }}.{{ include "raft.domain" . }}"}
      - {name: RAFTCTL_CONFIG, value: /etc/raft-client/client.yaml}
      - {name: CLIENT_SERVICE, value: "{{ include "raft.service" . }}:6000"}
      - {name: CLIENT_PORT, value: {{ .Values.client.port | quote }}}
    ports:
      - {name: http, containerPort: {{ .Values.client.port }}}
    volumeMounts:
      - {name: client-config, mountPath: /etc/raft-client, readOnly: true}
      - {name: history, mountPath: /history}
  {{- if contains "/history/history.jsonl" (join " " .Values.client.args) }}
  # Prints the history when the client has exited.
  - {{- include "raft.container" (set $container "name" "history") | nindent 4 }}
    args: [follow, /history/history.jsonl]
    volumeMounts:
      - {name: history, mountPath: /history, readOnly: true}
  {{- end }}
volumes:
  - {{- include "raft.configVolume" . | nindent 4 }}
  - name: client-config
    emptyDir: {medium: Memory}
  - name: history
    emptyDir: {}
{{- end -}}
