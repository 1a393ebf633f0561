{{- with .Values.monitoring }}
{{- if .enabled }}
{{- $job := printf `namespace=\"%s\", job=\"%s\"` $.Release.Namespace (include "raft.headless" $) }}
{{- $release := printf "%s/%s" $.Release.Namespace (include "raft.fullname" $) }}
{{- $title := printf `"title": "Raft: %s"` $release }}
{{- $uid := printf `"uid": "raft-%s"` (sha256sum $release | trunc 12) }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: "{{ include "raft.fullname" $ }}-dashboard"
  namespace: {{ quote $.Release.Namespace }}
  labels:
    {{- include "raft.labels" (list $ "monitoring") | nindent 4 }}
    grafana_dashboard: "1"  # Grafana's sidecar loads ConfigMaps with this label
data:
  # Grafana skips a whole folder if two dashboards share a title or uid, and the sidecar keeps one file per name.
  "{{ replace "/" "-" $release }}.json": |
    {{- $.Files.Get "files/dashboard.json" | replace `job=\"raft\"` $job | replace `"title": "Raft"` $title
          | replace `"uid": "raft-zmq"` $uid | nindent 4 }}
{{- end }}
{{- end }}
