{{- with .Values.monitoring }}
{{- if .enabled }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "raft.fullname" $ | quote }}
  namespace: {{ quote $.Release.Namespace }}
  labels: {{- include "raft.monitoringLabels" $ | nindent 4 }}
spec:
  selector:
    matchLabels: {{- include "raft.selectorLabels" (list $ "server") | nindent 6 }}
  endpoints:
    - port: http  # only the headless Service has it
{{- end }}
{{- end }}
