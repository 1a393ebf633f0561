{{- with .Values.monitoring }}
{{- if .enabled }}
{{- $job := printf `namespace="%s", job="%s"` $.Release.Namespace (include "raft.headless" $) }}
{{- $days := include "raft.backupDays" $ }}
{{- $text := $.Files.Get "files/alerts.yaml" | replace `job="raft"` $job }}
{{- $rules := (first ($text | replace "> 8 * 86400" (printf "> %s * 86400" $days) | fromYaml).groups).rules }}
{{- if ($.Values.backup | default dict).schedule }}
{{- /* The age of a backup that never was saved is unknown. Only with a schedule is that a fault. */}}
{{- $never := deepCopy (last $rules) }}
{{- $_ := set $never "expr" (printf "absent(raft:backup_timestamp_seconds:max{%s})" $job) }}
{{- $_ := set $never "for" (printf "%sd" $days) }}
{{- $_ := set $never.annotations "summary" "The schedule has not saved any backup." }}
{{- $rules = append $rules $never }}
{{- end }}
{{- /* Alertmanager takes alerts with the same labels for one, and a namespace can have several releases. */}}
{{- range $rules }}
{{- if .alert }}
{{- $_ := merge .labels (dict "namespace" $.Release.Namespace "statefulset" (include "raft.fullname" $)) }}
{{- end }}
{{- end }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "raft.fullname" $ | quote }}
  namespace: {{ quote $.Release.Namespace }}
  labels:
    {{- include "raft.labels" (list $ "monitoring") | nindent 4 }}
    {{- with .labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  groups:
    - name: raft
      rules: {{- toYaml $rules | nindent 8 }}
{{- end }}
{{- end }}
