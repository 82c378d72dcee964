# A soak in three parts, which share a volume. See docs/guides/machines.md.
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: rift-store}
spec:
  accessModes: [ReadWriteMany]
  resources: {requests: {storage: 30Gi}} # --disk-budget is 10GB for each part
---
apiVersion: batch/v1
kind: Job
metadata: {name: rift-soak}
spec:
  completionMode: Indexed
  completions: 3 # as in --part
  parallelism: 3
  # A new pod resumes its part, once the old one has ended. Exit code 1 is retried too, since a part
  # that has found a bug also exits with 1 if its pod is deleted. A finished part exits at once.
  backoffLimitPerIndex: 2
  podFailurePolicy:
    rules:
      - {action: Ignore, onPodConditions: [{type: DisruptionTarget}]}
      - {action: FailJob, onExitCodes: {operator: In, values: [64]}} # bad usage
  template:
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      securityContext: {runAsNonRoot: true, runAsUser: 65534, fsGroup: 65534}
      containers:
        - name: part
          image: rift-soak:dev
          args: [soak, /kv/kv.yaml, --cluster, sim, --time, 8h, --seed, "7", --jobs, "1", --resume, --part, $(JOB_COMPLETION_INDEX)/3]
          workingDir: /data
          env: [{name: HOME, value: /tmp}]
          resources: {requests: {cpu: 1, memory: 2Gi}} # for each of --jobs
          # The simulation creates a user namespace and mounts /proc, which ordinary pods may not do.
          securityContext: {privileged: true}
          volumeMounts: [{name: data, mountPath: /data}, {name: tmp, mountPath: /tmp}]
      volumes: [{name: data, persistentVolumeClaim: {claimName: rift-store}}, {name: tmp, emptyDir: {}}]
