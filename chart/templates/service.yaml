apiVersion: v1
kind: Service
metadata:
  name: {{ include "raft.service" . | quote }}
  {{- include "raft.metadata" (list . "server") | nindent 2 }}
  {{- with .Values.service.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ quote .Values.service.type }}
  selector: {{- include "raft.selectorLabels" (list . "server") | nindent 4 }}
  ports:
    - name: client
      port: 6000
      targetPort: client
      {{- with .Values.service.nodePort }}
      nodePort: {{ int . }}
      {{- end }}
