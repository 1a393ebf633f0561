{{- /* Refuses an installation or upgrade that would change the keys by accident. Renders nothing. */ -}}
{{- $n := printf "-n %s" .Release.Namespace -}}
{{- $ownName := printf "%s-secret" (include "raft.fullname" .) -}}
{{- $owns := include "raft.ownsSecret" . -}}
{{- $usedName := without (include "raft.mountedSecrets" . | fromJsonArray) (include "raft.record" .) | first | default "" -}}

{{- range $name := list (include "raft.record" .) ($owns | empty | ternary "" $ownName) | compact -}}
{{- $owner := lookup "v1" "Secret" $.Release.Namespace $name | default dict | dig "metadata" "labels" "app.kubernetes.io/instance" "" -}}
{{- if and $owner (ne $owner $.Release.Name) -}}
{{- $problem := printf "The Secret %s belongs to the release %s. Choose another release name or fullnameOverride." $name $owner -}}
{{- $takeover := printf " To take over that release's keys and volumes, run `kubectl label pvc,secret %s --overwrite -l app.kubernetes.io/instance=%s,app.kubernetes.io/component=server app.kubernetes.io/instance=%s`." $n $owner $.Release.Name -}}
{{- fail (print $problem (include "raft.live" $ | fromJson | empty | ternary $takeover "")) -}}
{{- end -}}
{{- end -}}

{{- if $owns -}}
{{- $own := include "raft.secretData" (list . $ownName) | fromJson -}}
{{- $key := get $own "cluster.secret" -}}
{{- if and $own (not $key) -}}
{{- fail (printf "The Secret %s exists, but has no key cluster.secret, so the nodes would have no keys. Add that key, name another Secret in auth.existingSecret, or delete it if it is unused." $ownName) -}}
{{- end -}}

{{- $usedKey := and $usedName (get (include "raft.secretData" (list . $usedName) | fromJson) "cluster.secret") -}}
{{- if and $usedKey (ne $usedKey $key) -}}
{{- fail (printf "auth.existingSecret: expected %s, whose keys the nodes use, found none. Pass your values file. To change to the keys in %s on purpose, name that Secret in auth.existingSecret." $usedName $ownName) -}}
{{- end -}}

{{- $isRecorded := hasKey (include "raft.secretData" (list . (include "raft.record" .)) | fromJson) "has-keys" -}}
{{- $hasReadyNodes := include "raft.live" . | fromJson | dig "status" "readyReplicas" 0 -}}
{{- $isInUse := and (eq $usedName $ownName) (or $hasReadyNodes (include "raft.predatesRecord" .)) -}}
{{- if and (not $key) (or $isRecorded $isInUse (and (include "raft.usesHooks" .) (include "raft.hasRun" .))) -}}
{{- fail (include "raft.lostSecret" .) -}}
{{- end -}}
{{- end -}}

{{- /* Before 0.12.0, the Secret was part of the manifest. Helm deletes what leaves it, unless the live object is marked. */ -}}
{{- with and (include "raft.predatesRecord" .) (lookup "v1" "Secret" .Release.Namespace $ownName) -}}
{{- $hasOurLabel := eq (dig "metadata" "labels" "app.kubernetes.io/instance" "" .) $.Release.Name -}}
{{- $isKept := eq (dig "metadata" "annotations" "helm.sh/resource-policy" "" .) "keep" -}}
{{- if and (or $owns $hasOurLabel) (not $isKept) -}}
{{- fail (printf "The Secret %s has no annotation that keeps Helm from deleting it in an upgrade. Run `kubectl annotate secret %s %s --overwrite helm.sh/resource-policy=keep`, and repeat this command." $ownName $ownName $n) -}}
{{- end -}}
{{- end -}}
