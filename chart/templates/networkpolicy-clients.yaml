{{- if .Values.networkPolicy.enabled }}
# The chart's other pods may connect only to the nodes and to DNS. In a default-deny namespace, `raftctl init` could not
# bootstrap the cluster without this policy.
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
      ports:  # numbers, because older versions of Cilium skip a port name that other pods define differently
        - {port: 6000, protocol: TCP}
        - {port: 8080, protocol: TCP}
    {{- include "raft.dnsRule" . | nindent 4 }}
    {{- with .Values.networkPolicy.extraEgress }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
{{- end }}
