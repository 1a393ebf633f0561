{{/*
Name of the hook that checks the images, or "". The default registry exists only in the lab. Elsewhere, Helm would wait in
silence for a client that never gets its image. A Job would hide a missing account or priority class, which Kubernetes
reports at once for the client pod.
*/}}
{{- define "raft.imageCheck" -}}
{{- $default := eq (toString .Values.image.registry) "localhost:5001" -}}
{{- $customized := or .Values.priorityClassName (not .Values.serviceAccount.create) -}}
{{- if and $default .Chart.IsRoot (not $customized) (include "raft.clientIsHook" .) (include "raft.clientRuns" .) -}}
{{- if not (include "raft.live" . | fromJson) }}{{ include "raft.fullname" . }}-pull-images{{ end -}}
{{- end -}}
{{- end -}}
