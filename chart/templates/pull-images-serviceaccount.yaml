{{- $name := include "raft.imageCheck" . }}
{{- if $name }}
# The chart's own account does not exist yet, and many admission policies forbid the default one.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ quote $name }}
  {{- include "raft.metadata" (list . "pull-images") | nindent 2 }}
  annotations:
    helm.sh/hook: pre-install,pre-upgrade
    helm.sh/hook-weight: "-1"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
automountServiceAccountToken: false
{{- end }}
