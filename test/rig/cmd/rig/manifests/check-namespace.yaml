apiVersion: v1
kind: Namespace
metadata:
  name: rig-check
  labels:
    pod-security.kubernetes.io/enforce: restricted
