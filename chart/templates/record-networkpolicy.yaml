{{- if and (include "raft.keepsRecord" .) .Values.networkPolicy.enabled }}
# Lets the Jobs reach the Kubernetes API. A policy cannot select the API server, so this one lists its usual ports.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "raft.record" . | quote }}
  {{- include "raft.metadata" (list . "server") | nindent 2 }}
  annotations:
    {{ include "raft.firstWave" . }}
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: {{ include "raft.name" . | quote }}
      app.kubernetes.io/instance: {{ quote .Release.Name }}
    matchExpressions:
      - {key: app.kubernetes.io/component, operator: In, values: [init, keygen]}
  policyTypes: [Egress]
  egress:
    - ports:
        - {port: 443, protocol: TCP}
        - {port: 6443, protocol: TCP}
        - {port: 8443, protocol: TCP}
        - {port: 16443, protocol: TCP}  # MicroK8s
    {{- with .Values.networkPolicy.extraEgress }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
{{- end }}
