# A pod on each node writes to volumes of each common kind, and keeps them open.
apiVersion: v1
kind: PersistentVolume
metadata: {name: data}
spec:
  capacity: {storage: 1Mi}
  accessModes: [ReadWriteMany]
  # As local-path-provisioner creates it.
  hostPath: {path: /opt/local-path-provisioner/pvc-0_default_data, type: DirectoryOrCreate}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: data}
spec:
  accessModes: [ReadWriteMany]
  resources: {requests: {storage: 1Mi}}
  volumeName: data
---
apiVersion: v1
kind: Secret
metadata: {name: writer}
stringData: {password: of a lessee}
---
apiVersion: v1
kind: Service
metadata: {name: writer}
spec:
  type: NodePort
  selector: {app: writer}
  ports: [{port: 8080}]
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: writer}
spec:
  selector:
    matchLabels: {app: writer}
  template:
    metadata:
      labels: {app: writer}
    spec:
      tolerations: [{operator: Exists}]
      volumes:
        - {name: claim, persistentVolumeClaim: {claimName: data}}
        - {name: disk, emptyDir: {}}
        - {name: memory, emptyDir: {medium: Memory}}
        - {name: secret, secret: {secretName: writer}}
      containers:
        - name: writer
          image: downloads.hosts.rig.test/busybox:latest
          command: [sh, -ec, 'exec 3>/claim/data 4>/disk/data 5>/memory/data; for fd in 3 4 5; do cat /password >&$fd; done; exec httpd -f -p 8080']
          ports: [{containerPort: 8080, hostPort: 8080}]
          readinessProbe: {tcpSocket: {port: 8080}, periodSeconds: 1}
          volumeMounts:
            - {name: claim, mountPath: /claim}
            - {name: disk, mountPath: /disk}
            - {name: memory, mountPath: /memory}
            - {name: secret, mountPath: /password, subPath: password}
