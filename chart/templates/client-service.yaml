{{- if .Values.client.enabled }}
# Gives the client pod its DNS name.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "raft.clientName" . | quote }}
  {{- include "raft.metadata" (list . "client") | nindent 2 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "raft.selectorLabels" (list . "client") | nindent 4 }}
  ports:
    - name: http
      port: {{ .Values.client.port }}
      targetPort: http
{{- end }}
