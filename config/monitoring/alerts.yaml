apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: guestcluster
  namespace: guestcluster-system
  labels:
    app.kubernetes.io/part-of: guestcluster
spec:
  groups:
  - name: guestcluster
    rules:
    - alert: GuestclusterBreakerOpen
      expr: max by (pool_namespace, pool) (guestcluster_pool_breaker{state="closed"}) == 0
      for: 15m
      labels:
        severity: warning
      annotations:
        summary: Pool {{ $labels.pool_namespace }}/{{ $labels.pool }} cannot provision instances.
        description: "Its circuit breaker is open. kubectl get cpool -n {{ $labels.pool_namespace }} {{ $labels.pool }} -o yaml: status.lastFailure names the run, task and step."
    - alert: GuestclusterLeasesWait
      expr: |
        max by (pool_namespace, pool) (guestcluster_leases{phase="Pending", pool!="(unknown)"})
        > max by (pool_namespace, pool) (guestcluster_pool_refused_leases)
        unless max by (pool_namespace, pool) (guestcluster_pool_starting) > 0
        unless max by (pool_namespace, pool) (increase(guestcluster_lease_wait_seconds_count[30m])) > 0
        unless max by (pool_namespace, pool) (guestcluster_lease_wait_seconds_count unless guestcluster_lease_wait_seconds_count offset 30m)
      for: 30m
      labels:
        severity: warning
      annotations:
        summary: Leases of pool {{ $labels.pool_namespace }}/{{ $labels.pool }} have waited for 30 minutes, and none was bound in the last hour.
        description: "The REASON column shows the cause. Run: kubectl get clease -A"
    - alert: GuestclusterLeasesWithoutPool
      expr: max(guestcluster_leases{phase="Pending", pool="(unknown)"} or guestcluster_pool_refused_leases) > 0
      for: 30m
      labels:
        severity: info
      annotations:
        summary: Leases wait for a pool that does not exist, or that they may not use.
        description: "Look for the reasons PoolNotFound, NoMatchingPool, NamespaceNotAllowed and AccessMissing. Run: kubectl get clease -A"
    - alert: GuestclusterPoolNotReady
      expr: |
        max by (pool_namespace, pool) (guestcluster_pool_blocked) > 0
        and max by (pool_namespace, pool) (guestcluster_pool_active) > 0
      for: 15m
      labels:
        severity: warning
      annotations:
        summary: Pool {{ $labels.pool_namespace }}/{{ $labels.pool }} is not Ready.
        description: "The condition Ready names the cause. Run: kubectl describe cpool -n {{ $labels.pool_namespace }} {{ $labels.pool }}"
    - alert: GuestclusterSparesUnhealthy
      expr: |
        sum_over_time(max by (pool_namespace, pool) (guestcluster_pool_withheld_instances)[1h:1m])
        > sum_over_time(max by (pool_namespace, pool) (guestcluster_pool_available_instances)[1h:1m])
        and sum_over_time(max by (pool_namespace, pool) (guestcluster_pool_withheld_instances)[3h:1m]) > 15
        and max by (pool_namespace, pool) (guestcluster_pool_active) > 0
      for: 10m
      labels:
        severity: warning
      annotations:
        summary: Pool {{ $labels.pool_namespace }}/{{ $labels.pool }} has had more unhealthy spares than available ones in the last hour.
        description: "The pool's instances and last failure name the cause. Run: kubectl guestcluster describe pool/{{ $labels.pool }} -n {{ $labels.pool_namespace }}"
    - alert: GuestclusterDeletionStuck
      expr: max by (pool_namespace, pool) (guestcluster_longest_deletion_seconds) > 3600
      for: 5m
      labels:
        severity: warning
      annotations:
        summary: An instance of pool {{ $labels.pool_namespace }}/{{ $labels.pool }} has been terminating for an hour.
        description: "The condition Deleting or the finalizers show what it waits for. Run: kubectl describe cinst -n {{ $labels.pool_namespace }}"
    - alert: GuestclusterCacheStale
      expr: min by (resource) (guestcluster_open_watches) == 0
      for: 5m
      labels:
        severity: warning
      annotations:
        summary: A Guestcluster controller cannot watch {{ $labels.resource }}, so it misses their changes.
        description: "If the log has no error, the API server may be overloaded and answer with 429. Run: kubectl logs -n guestcluster-system -l app.kubernetes.io/name=guestcluster-controller --prefix --tail=100"
    - alert: GuestclusterPoolAtCapacity
      expr: |
        sum by (pool_namespace, pool) (max by (pool_namespace, pool, phase) (guestcluster_instances))
        >= max by (pool_namespace, pool) (guestcluster_pool_max_instances)
        and max by (pool_namespace, pool) (guestcluster_leases{phase="Pending"}) > 0
      for: 1h
      labels:
        severity: info
      annotations:
        summary: Pool {{ $labels.pool_namespace }}/{{ $labels.pool }} is at maxSize and leases are pending.
        description: "kubectl get clease -A: release unused leases, or raise maxSize."
    - alert: GuestclusterInvalidSchedule
      expr: max by (pool_namespace, pool) (guestcluster_pool_misconfigured{reason="InvalidSchedule"}) > 0
      for: 15m
      labels:
        severity: warning
      annotations:
        summary: Pool {{ $labels.pool_namespace }}/{{ $labels.pool }} ignores its schedules, because one is invalid.
        description: "kubectl describe cpool -n {{ $labels.pool_namespace }} {{ $labels.pool }}: the condition SchedulesValid names the field."
    - alert: GuestclusterBudgetTooSmall
      expr: max by (pool_namespace, pool) (guestcluster_pool_misconfigured{reason="BudgetTooSmall"}) > 0
      for: 15m
      labels:
        severity: warning
      annotations:
        summary: One instance of pool {{ $labels.pool_namespace }}/{{ $labels.pool }} needs more than the namespace's whole budget.
        description: "kubectl describe cpool -n {{ $labels.pool_namespace }} {{ $labels.pool }}: the condition CapacityAvailable names the ResourceQuota."
    - alert: GuestclusterRunsFail
      expr: |
        sum by (pool_namespace, pool, pipeline) (increase(guestcluster_runs_total{outcome!="succeeded"}[1h]))
        > sum by (pool_namespace, pool, pipeline) (increase(guestcluster_runs_total[1h])) / 2
      for: 15m
      labels:
        severity: warning
      annotations:
        summary: More than half of the runs of {{ $labels.pipeline }} fail (pool {{ $labels.pool_namespace }}/{{ $labels.pool }}).
        description: "kubectl describe cpool,crcbundles -A: status.lastFailure of the pool, or the status of the CRCBundle, names the step."
    - alert: GuestclusterHostsOutOfService
      expr: max by (inventory_namespace, inventory, phase) (guestcluster_hosts{phase=~"Quarantined|Unavailable"}) > 0
      for: 30m
      labels:
        severity: warning
      annotations:
        summary: Inventory {{ $labels.inventory_namespace }}/{{ $labels.inventory }} has {{ $labels.phase }} hosts.
        description: "kubectl describe chost -n {{ $labels.inventory_namespace }}: the condition Ready names the cause and what to do."
    - alert: GuestclusterDeprovisionStuck
      expr: max by (pool_namespace, pool) (guestcluster_deprovision_stuck_instances) > 0
      for: 30m
      labels:
        severity: warning
      annotations:
        summary: Pool {{ $labels.pool_namespace }}/{{ $labels.pool }} cannot deprovision a cluster, which may still incur costs.
        description: "kubectl describe cinst -n {{ $labels.pool_namespace }}: the condition Deprovisioned names the cause and the command that gives up."
    - alert: GuestclusterOrphans
      expr: max by (kind, proof) (guestcluster_orphans) > 0
      for: 90m
      labels:
        severity: warning
      annotations:
        summary: Objects of kind {{ $labels.kind }} are orphaned by deleted instances.
        description: "kubectl get events -A --field-selector reason=OrphanFound. The sweep does not delete objects that match only by label, objects with other owners, or anything in a dry run."
    - alert: GuestclusterControllerAbsent
      expr: absent(guestcluster_orphans)
      for: 15m
      labels:
        severity: critical
      annotations:
        summary: No Guestcluster controller is the leader.
        description: "Nothing is provisioned, bound or released. kubectl get pods,leases -n guestcluster-system"
