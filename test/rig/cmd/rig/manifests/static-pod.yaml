apiVersion: v1
kind: Pod
metadata:
  name: pause
spec:
  containers:
    - name: pause
      image: PAUSE_IMAGE
      resources:
        limits: {cpu: 500m, memory: 64Mi}
