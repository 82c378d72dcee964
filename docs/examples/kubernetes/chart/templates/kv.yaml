{{- $name := .Release.Name }}
{{- $domain := printf "%s.%s.svc.cluster.local" $name .Release.Namespace }}
apiVersion: v1
kind: Service
metadata: {name: {{ $name }}}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: {{ $name }}}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: {{ $name }}}
spec:
  maxUnavailable: 1
  selector: {matchLabels: {app: {{ $name }}}}
{{- /* The only node of set a founds the cluster, and those of set b join it. */}}
{{- range $set, $replicas := dict "a" 1 "b" (sub .Values.replicas 1) }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: {{ $name }}-{{ $set }}}
spec:
  serviceName: {{ $name }}
  replicas: {{ $replicas }}
  podManagementPolicy: Parallel
  selector: {matchLabels: {app: {{ $name }}, set: {{ $set }}}}
  template:
    metadata: {labels: {app: {{ $name }}, set: {{ $set }}}}
    spec:
      terminationGracePeriodSeconds: 2
      topologySpreadConstraints:
      - maxSkew: 1
        topologyKey: kubernetes.io/hostname
        whenUnsatisfiable: ScheduleAnyway
        labelSelector: {matchLabels: {app: {{ $name }}}}
      containers:
      - name: node
        image: {{ $.Values.image }}
        env:
        - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
        args:
        - node
        - -id=$(POD)
        - -haddr=$(POD).{{ $domain }}:8080
        - -raddr=$(POD).{{ $domain }}:7000
        {{- if eq $set "b" }}
        - -join={{ $name }}-a-0.{{ $domain }}:8080
        {{- end }}
        - /data
        resources: {requests: {cpu: 100m}}
        startupProbe: {httpGet: {path: /healthz, port: 8080}, periodSeconds: 1, failureThreshold: 60}
        readinessProbe: {httpGet: {path: /readyz, port: 8080}, periodSeconds: 1}
        livenessProbe: {httpGet: {path: /healthz, port: 8080}, periodSeconds: 2}
        volumeMounts: [{name: data, mountPath: /data}]
  volumeClaimTemplates:
  - metadata: {name: data}
    spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
{{- end }}
