# A server on the worker, and a client on each node. The test replaces IMAGE.
apiVersion: v1
kind: Pod
metadata: {name: server, labels: {app: server}}
spec:
  nodeName: worker-1
  automountServiceAccountToken: false
  containers:
    - name: main
      image: IMAGE
      command: [sh, -c, 'echo hello >/tmp/index.html; exec httpd -f -p 8080 -h /tmp']
      ports: [{containerPort: 8080, hostPort: 8081}]
      readinessProbe: {httpGet: {port: 8080}, periodSeconds: 1, timeoutSeconds: 5, failureThreshold: 1}
---
apiVersion: v1
kind: Service
metadata: {name: server}
spec:
  type: NodePort
  selector: {app: server}
  ports: [{port: 8080, nodePort: 30080}]
---
apiVersion: v1
kind: Pod
metadata: {name: on-control-plane, labels: {app: client}}
spec:
  nodeName: control-plane
  automountServiceAccountToken: false
  containers: [{name: main, image: IMAGE, command: [sleep, '3600']}]
---
apiVersion: v1
kind: Pod
metadata: {name: on-worker-1, labels: {app: client}}
spec:
  nodeName: worker-1
  automountServiceAccountToken: false
  containers: [{name: main, image: IMAGE, command: [sleep, '3600']}]
