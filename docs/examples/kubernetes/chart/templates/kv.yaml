{{- $name := .Release.Name }}
{{- $domain := printf "%s.%s.svc.cluster.local" $name .Release.Namespace }}
{{- $first := printf "%s-a-0.%s:8080" $name $domain }}
{{- $join := $first }}
{{- range until (int (sub .Values.replicas 1)) }}
{{- $join = printf "%s,%s-b-%d.%s:8080" $join $name . $domain }}
{{- end }}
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
---
# This Job founds the cluster, unless a node already belongs to one. The nodes never found it.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-init
  annotations: {helm.sh/hook: post-install}
spec:
  template:
    spec:
      restartPolicy: OnFailure
      containers:
      - {name: init, image: {{ .Values.image }}, args: [node, init, -timeout=5m, "{{ $first }}"]}
{{- /* All nodes have the same -join, so any of them can rejoin after it has lost its volume. */}}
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
        - -join={{ $join }}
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
