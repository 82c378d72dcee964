# Merges the parts of job.yaml on their volume. Its log is the summary.
apiVersion: batch/v1
kind: Job
metadata: {name: rift-merge}
spec:
  backoffLimit: 0
  template:
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      securityContext: {runAsNonRoot: true, runAsUser: 65534, fsGroup: 65534, seccompProfile: {type: RuntimeDefault}}
      containers:
        - name: merge
          image: rift-soak:dev
          args: [merge, store]
          workingDir: /data
          securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
          volumeMounts: [{name: data, mountPath: /data}]
      volumes: [{name: data, persistentVolumeClaim: {claimName: rift-store}}]
