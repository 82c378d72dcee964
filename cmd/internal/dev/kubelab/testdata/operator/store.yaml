apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: data}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
---
apiVersion: rift.test/v1
kind: Store
metadata: {name: store}
spec:
  hostname: store
  containers:
  - name: node
    image: rift
    args: [node, -id=n1, "-haddr=store:8080", "-raddr=store:7000", /data]
    volumeMounts: [{name: data, mountPath: /data}]
  volumes: [{name: data, persistentVolumeClaim: {claimName: data}}]
---
apiVersion: v1
kind: Service
metadata: {name: store}
spec: {clusterIP: None, selector: {app: store}}
---
apiVersion: batch/v1
kind: Job
metadata: {name: init}
spec:
  template:
    spec:
      restartPolicy: OnFailure
      containers: [{name: init, image: rift, args: [node, init, -timeout=5m, "store:8080"]}]
