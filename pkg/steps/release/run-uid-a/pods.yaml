---
metadata: {}
spec:
  containers: null
status: {}
