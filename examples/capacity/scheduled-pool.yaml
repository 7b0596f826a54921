# Three spares during Berlin's working hours, one at other times, and none over New Year.
apiVersion: guestcluster.opdev.io/v1alpha1
kind: ClusterPool
metadata:
  name: scheduled-pool
  namespace: clusters
spec:
  type: crc
  warmSpares: 1
  maxSize: 5
  # Where windows overlap, the first schedule applies.
  schedules:
  - name: holidays
    cron: "0 0 24 dec *"
    duration: 216h
    timeZone: Europe/Berlin
    warmSpares: 0
  - name: working-hours
    # An hour early, so that the spares are Ready by eight.
    cron: "0 7 * * mon-fri"
    duration: 11h
    timeZone: Europe/Berlin
    warmSpares: 3
  template:
    crcVersion: "4.22.14"
    vmCPURequest: 2
