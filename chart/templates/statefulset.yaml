{{- $readiness := include "raft.readiness" . -}}
{{- /* The checksum triggers a rollout when the settings change. */ -}}
{{- $annotations := dict "checksum/config" (include "raft.settings" . | sha256sum) "kubectl.kubernetes.io/default-container" "raft" -}}
{{- /* The defaults are here, because `helm upgrade --reuse-values` does not see new defaults in values.yaml. */ -}}
{{- $live := dict "path" "/livez" "port" "http" -}}
{{- $probes := dict
  "startupProbe" (dict "httpGet" $live "periodSeconds" 1 "timeoutSeconds" 2 "failureThreshold" 600)
  "livenessProbe" (dict "httpGet" $live "periodSeconds" 5 "timeoutSeconds" 3 "failureThreshold" 6)
  "readinessProbe" (dict "httpGet" (dict "path" $readiness "port" "http") "periodSeconds" 2 "timeoutSeconds" 2 "failureThreshold" 2)
-}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "raft.fullname" . | quote }}
  {{- include "raft.metadata" (list . "server") | nindent 2 }}
  annotations:
    raft-zmq/replicas: {{ int .Values.replicas | quote }}
spec:
  serviceName: {{ include "raft.headless" . | quote }}
  replicas: {{ include "raft.replicas" . }}
  # Pods must start together, because none becomes ready without a quorum.
  podManagementPolicy: Parallel
  minReadySeconds: {{ int64 .Values.minReadySeconds }}
  updateStrategy:
    type: RollingUpdate
    {{- if and (contains "repair" $readiness) (semverCompare ">=1.35.0-0 <1.35.4-0" .Capabilities.KubeVersion.Version) }}
    # These versions do not replace a pod while others are not ready, unless the limit exceeds their number.
    rollingUpdate:
      maxUnavailable: {{ mul 2 (include "raft.replicas" .) }}
    {{- end }}
  persistentVolumeClaimRetentionPolicy:
    whenDeleted: Retain
    whenScaled: Retain
  selector:
    matchLabels: {{- include "raft.selectorLabels" (list . "server") | nindent 6 }}
  template:
    {{- include "raft.pod" (dict "root" . "component" "server" "annotations" $annotations) | nindent 4 }}
      # A preStop hook is not needed: on SIGTERM, a leader transfers leadership and exits within two seconds.
      terminationGracePeriodSeconds: {{ int64 .Values.terminationGracePeriodSeconds }}
      {{- with .Values.affinity }}
      affinity: {{- toYaml . | nindent 8 }}
      {{- end }}
      topologySpreadConstraints:
        {{- range .Values.topologySpreadConstraints }}
        - {{- toYaml . | nindent 10 }}
          {{- if not (hasKey . "labelSelector") }}
          labelSelector:
            matchLabels: {{- include "raft.selectorLabels" (list $ "server") | nindent 14 }}
          {{- end }}
        {{- else }}
        # Spreads the nodes over machines and zones if there are several.
        {{- range $key := list "kubernetes.io/hostname" "topology.kubernetes.io/zone" }}
        - maxSkew: 1
          topologyKey: {{ $key }}
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{- include "raft.selectorLabels" (list $ "server") | nindent 14 }}
        {{- end }}
        {{- end }}
      {{- with .Values.extraInitContainers }}
      initContainers: {{- toYaml . | nindent 8 }}
      {{- end }}
      containers:
        - {{- include "raft.container" (dict "root" . "name" "raft" "image" "server" "resources" .Values.resources) | nindent 10 }}
          env:
            - {{ include "raft.configEnv" . }}
            # A pod that is added later joins the cluster automatically, because it knows its own address.
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: RAFT_ADDRESS
              value: "$(POD_NAME).{{ include "raft.headless" . }}.{{ include "raft.domain" . }}"
            {{- with .Values.extraEnv }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          {{- with .Values.extraEnvFrom }}
          envFrom: {{- toYaml . | nindent 12 }}
          {{- end }}
          ports:
            - {name: client, containerPort: 6000}
            - {name: peer, containerPort: 6001}
            - {name: http, containerPort: 8080}
          # /livez: the main loop is running. /readyz: the node knows the leader and has caught up.
          {{- range $name, $probe := $probes }}
          {{ $name }}: {{- mergeOverwrite $probe (get $.Values $name | default dict) | toYaml | nindent 12 }}
          {{- end }}
          volumeMounts:
            - {name: data, mountPath: /var/lib/raft}
            - {{ include "raft.configMount" . }}
            {{- with .Values.extraVolumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
        {{- with .Values.extraContainers }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      volumes:
        - {{- include "raft.configVolume" . | nindent 10 }}
        {{- with .Values.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- include "raft.storageClass" . | nindent 8 }}
        resources:
          requests:
            storage: {{ include "raft.quantity" .Values.storage.size }}
