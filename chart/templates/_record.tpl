{{/*
What only moves forward is in two Secrets whose content no manifest has: the cluster secret, and the record, which
files/record.py describes. The Jobs decide when they run. What this file looks up only lets Helm refuse or advise early.
*/}}

{{/* Name of the record, and of the account and the Role that may write it. */}}
{{- define "raft.record" -}}{{ include "raft.fullname" . }}-record{{- end -}}

{{- define "raft.keepsRecord" -}}{{ if ne (toString (.Values.rbac).create) "false" }}yes{{ end }}{{- end -}}

{{- define "raft.ownsSecret" -}}
{{- if and (eq .Values.auth.mode "curve") (not .Values.auth.existingSecret) }}yes{{ end -}}
{{- end -}}

{{/* Annotations of an object that outlives the release. */}}
{{- define "raft.kept" -}}
helm.sh/resource-policy: keep
argocd.argoproj.io/sync-options: Prune=false,Delete=false
argocd.argoproj.io/compare-options: IgnoreExtraneous
kustomize.toolkit.fluxcd.io/prune: disabled
{{- end -}}

{{/* Annotation of the keygen Job and of what it needs. Argo CD changes no node until that Job has found the keys. */}}
{{- define "raft.firstWave" -}}argocd.argoproj.io/sync-wave: "-1"{{- end -}}

{{/* What this revision asks of the Jobs. */}}
{{- define "raft.recordWishes" -}}
{{- $facts := list -}}
{{- if or (not .Values.startCluster) (include "raft.hasRun" .) }}{{ $facts = list "bootstrapped" }}{{ end -}}
{{- range $name, $client := .Values.auth.clients -}}
{{- if eq ($client).role "none" }}{{ $facts = append $facts (printf "revoked.%s" $name) }}{{ end -}}
{{- end -}}
{{- /* No upgrade would update the versions. */ -}}
{{- $labels := omit (include "raft.labels" (list . "server") | fromYaml) "app.kubernetes.io/version" "helm.sh/chart" -}}
{{- dict
  "record" (include "raft.record" .)
  "secret" (include "raft.ownsSecret" . | empty | ternary "" (include "raft.secret" .))
  "metadata" (dict "labels" $labels "annotations" (include "raft.kept" . | fromYaml))
  "facts" $facts
  "init" (include "raft.initCommand" . | fromYamlArray)
  "lostSecret" (include "raft.lostSecret" .)
  "noBootstrap" (include "raft.noBootstrap" .)
  | toJson -}}
{{- end -}}

{{/* Command of a Job's pod. Takes (list root step). */}}
{{- define "raft.recordCommand" -}}
{{- $root := index . 0 -}}
{{- list "python" "-c" ($root.Files.Get "files/record.py") (index . 1) (include "raft.recordWishes" $root) | toYaml -}}
{{- end -}}

{{/* Name of a Job. Jobs are immutable, so each revision has its own. Takes (list root step pod). */}}
{{- define "raft.jobName" -}}
{{- $root := index . 0 -}}
{{- /* Under `helm template`, the revision is always 1. */ -}}
{{- $revision := print (index . 2) $root.Release.Revision (include "raft.podsHash" (list $root "")) -}}
{{- printf "%s-%s-%s" (include "raft.fullname" $root) (index . 1) (sha256sum $revision | trunc 8) | quote -}}
{{- end -}}

{{- define "raft.noBootstrap" -}}
{{- $exec := printf "%s-0 -n %s -- raftctl" (include "raft.fullname" .) .Release.Namespace -}}
The chart starts no new cluster here. If no node has data, run one of these commands once all pods are running:

  kubectl exec -i {{ $exec }} restore - < FILE  # restores a backup
  kubectl exec {{ $exec }} init --yes  # starts an empty cluster
{{- end -}}

{{- define "raft.lostSecret" -}}
{{- $name := include "raft.secret" . -}}
{{- $n := printf "-n %s" .Release.Namespace -}}
The Secret {{ $name }} is missing or empty, and new keys would lock out every client. Put back a saved one, or copy the keys from a running node:

  keys=$(kubectl exec {{ include "raft.fullname" . }}-0 {{ $n }} -- cat /etc/raft/cluster.secret) &&
    echo "$keys" | kubectl create secret generic {{ $name }} --from-file=cluster.secret=/dev/stdin --dry-run=client -o yaml |
    kubectl apply {{ $n }} --server-side --field-manager=operator -f -

For new keys, begin with `keys=$(openssl rand -hex 32) &&` instead.
{{- end -}}

{{/* The content of a Secret, as a JSON object. Takes (list root name). */}}
{{- define "raft.secretData" -}}
{{- lookup "v1" "Secret" (index . 0).Release.Namespace (index . 1) | default dict | dig "data" dict | toJson -}}
{{- end -}}

{{/* Names of the Secrets that the existing nodes mount with their settings, as a JSON list. */}}
{{- define "raft.mountedSecrets" -}}
{{- $names := list -}}
{{- range $volume := include "raft.live" . | fromJson | dig "spec" "template" "spec" "volumes" list -}}
{{- range eq $volume.name "config" | ternary (dig "projected" "sources" list $volume) list -}}
{{- with .secret }}{{ $names = append $names .name }}{{ end -}}
{{- end -}}
{{- end -}}
{{- toJson $names -}}
{{- end -}}

{{/* Whether the existing nodes come from a chart without a record, which 0.12.0 was the last of. */}}
{{- define "raft.predatesRecord" -}}
{{- $mountsRecord := has (include "raft.record" .) (include "raft.mountedSecrets" . | fromJsonArray) -}}
{{- if and (include "raft.live" . | fromJson) (not $mountsRecord) }}yes{{ end -}}
{{- end -}}

{{/* Whether a cluster is known to have run here. Without a record, only the chart's Secret tells. */}}
{{- define "raft.hasRun" -}}
{{- $record := lookup "v1" "Secret" .Release.Namespace (include "raft.record" .) | default dict -}}
{{- $secret := lookup "v1" "Secret" .Release.Namespace (include "raft.secret" .) | default dict -}}
{{- $hasKeys := and (dig "data" "cluster.secret" "" $secret) (dig "metadata" "labels" "app.kubernetes.io/instance" "" $secret) -}}
{{- $precedesRecord := dig "metadata" "annotations" "raft-zmq/precedes-record" "" $secret -}}
{{- $hasEarlierKeys := and (not $record) (include "raft.ownsSecret" .) $hasKeys (not $precedesRecord) -}}
{{- if or (dig "data" "bootstrapped" "" $record) $hasEarlierKeys (include "raft.predatesRecord" .) }}yes{{ end -}}
{{- end -}}

{{/* Whether this installation leaves the nodes empty, so that they wait for a restore or for `raftctl init`. */}}
{{- define "raft.waitsForData" -}}
{{- $hasLostAll := and (include "raft.hasRun" .) (not (include "raft.volumes" . | fromJsonArray)) -}}
{{- if and .Release.IsInstall (or (not .Values.startCluster) $hasLostAll) }}yes{{ end -}}
{{- end -}}

{{/* Without a Role, no Job can keep the record. Helm's hooks start a new release instead, because no rollback repeats them. */}}
{{- define "raft.usesHooks" -}}
{{- if and (not (include "raft.keepsRecord" .)) (include "raft.seesCluster" .) }}yes{{ end -}}
{{- end -}}
