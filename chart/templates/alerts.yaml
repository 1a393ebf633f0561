{{- with .Values.monitoring }}
{{- if .enabled }}
{{- $job := printf `namespace="%s", job="%s"` $.Release.Namespace (include "raft.headless" $) }}
{{- $days := include "raft.backupDays" $ }}
{{- $text := $.Files.Get "files/alerts.yaml" | replace `job="raft"` $job }}
{{- $rules := (first (fromYaml $text).groups).rules }}
{{- $tooOld := dict }}
{{- range $rules }}
{{- if eq (.alert | default "") "RaftBackupTooOld" }}
{{- $tooOld = . }}
{{- end }}
{{- end }}
{{- /* Replace the rule's maximum age, in days of 86400 s, by one that suits the backup schedule. */}}
{{- $_ := set $tooOld "expr" (regexReplaceAll `> \d+ \* 86400` $tooOld.expr (printf "> %s * 86400" $days)) }}
{{- if ($.Values.backup | default dict).schedule }}
{{- /* A backup that was never taken has no age. That is a problem only if there is a schedule. */}}
{{- $never := deepCopy $tooOld }}
{{- $_ := set $never "expr" (printf "absent(raft:backup_timestamp_seconds:max{%s})" $job) }}
{{- $_ := set $never "for" (printf "%sd" $days) }}
{{- $_ := set $never.annotations "summary" "No scheduled backup has succeeded yet." }}
{{- $rules = append $rules $never }}
{{- end }}
{{- /* Alertmanager merges alerts with identical labels, and a namespace can contain several releases. */}}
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
  labels: {{- include "raft.monitoringLabels" $ | nindent 4 }}
spec:
  groups:
    - name: raft
      rules: {{- toYaml $rules | nindent 8 }}
{{- end }}
{{- end }}
