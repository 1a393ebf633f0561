{{- if .Values.networkPolicy.enabled }}
# The other pods of the chart connect to the nodes and to the DNS only. In a namespace that denies all connections by
# default, `raftctl init` could not start the cluster without this policy.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: "{{ include "raft.fullname" . }}-clients"
  {{- include "raft.metadata" (list . "client") | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: {{ include "raft.name" . | quote }}
      app.kubernetes.io/instance: {{ quote .Release.Name }}
    matchExpressions:
      - {key: app.kubernetes.io/component, operator: In, values: [init, client, backup, test]}
  policyTypes: [Egress]
  egress:
    - to:
        - podSelector:
            matchLabels: {{- include "raft.selectorLabels" (list . "server") | nindent 14 }}
      ports:
        - {port: client, protocol: TCP}
        - {port: http, protocol: TCP}
    {{- include "raft.dnsRule" . | nindent 4 }}
{{- end }}
