apiVersion: v1
kind: Pod
metadata:
  name: web
  labels: {app: web}
spec:
  affinity:
    nodeAffinity:
      requiredDuringSchedulingIgnoredDuringExecution:
        nodeSelectorTerms:
          - matchExpressions: [{key: node-role.kubernetes.io/control-plane, operator: DoesNotExist}]
  # The boot after the power cut may take longer than the default toleration.
  tolerations: [{operator: Exists}]
  containers:
    - name: web
      image: downloads.hosts.rig.test/busybox:latest
      command: [sh, -c, 'mkdir /www; echo hello >/www/index.html; exec httpd -f -h /www -p 8080']
      resources:
        limits: {memory: 64Mi}
---
apiVersion: v1
kind: Service
metadata:
  name: web
spec:
  clusterIP: 10.97.0.80
  selector: {app: web}
  ports: [{port: 8080}]
