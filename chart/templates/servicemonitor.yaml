{{- with .Values.monitoring }}
{{- if .enabled }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "raft.fullname" $ | quote }}
  namespace: {{ quote $.Release.Namespace }}
  labels:
    {{- include "raft.labels" (list $ "monitoring") | nindent 4 }}
    {{- with .labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  selector:
    matchLabels: {{- include "raft.selectorLabels" (list $ "server") | nindent 6 }}
  endpoints:
    - port: http  # only the headless Service has it
{{- end }}
{{- end }}
