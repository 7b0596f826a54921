---
metadata: {}
