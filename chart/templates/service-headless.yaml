# Gives each pod a DNS name. Nodes need it before they are ready, in order to hold the first election.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "raft.headless" . | quote }}
  {{- include "raft.metadata" (list . "server") | nindent 2 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "raft.selectorLabels" (list . "server") | nindent 4 }}
  ports:
    - name: client
      port: 6000
      targetPort: client
    - name: peer
      port: 6001
      targetPort: peer
    - name: http
      port: 8080
      targetPort: http
