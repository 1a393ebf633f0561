{{- if and (include "raft.needsKeygen" .) .Values.networkPolicy.enabled }}
# Lets the Job reach the Kubernetes API in a default-deny namespace. A policy cannot select the API server, so this one
# lists its usual ports.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "raft.keygen" . | quote }}
  {{- include "raft.metadata" (list . "keygen") | nindent 2 }}
spec:
  podSelector:
    matchLabels: {{- include "raft.selectorLabels" (list . "keygen") | nindent 6 }}
  policyTypes: [Egress]
  egress:
    - ports:
        - {port: 443, protocol: TCP}
        - {port: 6443, protocol: TCP}
        - {port: 8443, protocol: TCP}
{{- end }}
