---
eventTime: null
firstTimestamp: null
involvedObject: {}
lastTimestamp: null
metadata: {}
reportingComponent: ""
reportingInstance: ""
source: {}
