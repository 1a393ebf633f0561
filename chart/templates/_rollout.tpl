{{/* Changes if and only if an upgrade replaces the node pods. */}}
{{- define "raft.podsHash" -}}
{{- $statefulSet := include (print .Template.BasePath "/statefulset.yaml") . | fromYaml -}}
{{- toJson $statefulSet.spec.template | sha256sum -}}
{{- end -}}

{{/* Names of the ready pods in the namespace, as a dictionary. */}}
{{- define "raft.readyPods" -}}
{{- $ready := dict -}}
{{- range $pod := (lookup "v1" "Pod" .Release.Namespace "").items -}}
{{- range dig "status" "conditions" list $pod -}}
{{- if and (eq .type "Ready") (eq .status "True") (not $pod.metadata.deletionTimestamp) -}}
{{- $_ := set $ready $pod.metadata.name true -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- toJson $ready -}}
{{- end -}}

{{/*
Fails if an upgrade would stop a ready node while one with a lower ordinal is down, as Kubernetes starts with the highest.
Without a ready majority, an upgrade is a repair and replaces all pods.
*/}}
{{- define "raft.checkRollout" -}}
{{- $live := include "raft.live" . | fromJson -}}
{{- $before := dig "metadata" "annotations" "raft-zmq/pods" "" (lookup "v1" "ConfigMap" .Release.Namespace (include "raft.fullname" .) | default dict) -}}
{{- if and $live (eq (include "raft.readiness" .) "/readyz") (ne $before (include "raft.podsHash" .)) -}}
{{- $ready := include "raft.readyPods" . | fromJson -}}
{{- $next := "" -}}
{{- range $number := untilStep (sub $live.spec.replicas 1 | int) -1 -1 -}}
{{- $pod := printf "%s-%d" (include "raft.fullname" $) $number -}}
{{- if hasKey $ready $pod -}}
{{- $next = default $pod $next -}}
{{- else if and $next (ne $pod (default "" $.Values.upgradeWithout)) -}}
{{- fail (printf "%s is not ready, and this upgrade would stop %s first. Wait until `kubectl -n %s rollout status statefulset/%s` completes. If %s needs this upgrade to become ready, add `--set upgradeWithout=%s`; clients may then be blocked until %s is back." $pod $next $.Release.Namespace (include "raft.fullname" $) $pod $pod $next) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
