{{/*
Whether the release contains the client pod. Kubernetes cannot change or restart a finished pod, and `helm upgrade --wait`
would wait forever for it to become ready. An upgrade therefore removes a pod that has finished or would change. It creates
the pod only together with its Service, so that the client does not run again on every other upgrade. A release that is
installed to restore a backup gets only the Service, because the client would write its own keys to the restored data.
*/}}
{{- define "raft.clientRuns" -}}
{{- $live := lookup "v1" "Pod" .Release.Namespace (include "raft.clientName" .) | default dict -}}
{{- $service := lookup "v1" "Service" .Release.Namespace (include "raft.clientName" .) -}}
{{- $same := eq (dig "metadata" "annotations" "raft-zmq/checksum" "" $live) (include "raft.clientChecksum" .) -}}
{{- $active := has (dig "status" "phase" "" $live) (list "Pending" "Running") -}}
{{- $first := ternary (include "raft.startsCluster" .) (not $service) .Release.IsInstall -}}
{{- if and .Values.client.enabled (or $first (and $same $active)) }}yes{{ end -}}
{{- end -}}

{{/* Changes whenever the client pod's spec does. Its labels and annotations can be updated in place. */}}
{{- define "raft.clientChecksum" -}}
{{- $shared := include "raft.pod" (dict "root" . "component" "client") | fromYaml -}}
{{- print (toJson $shared.spec) (include "raft.clientSpec" .) | sha256sum -}}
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
