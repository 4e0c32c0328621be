# Alerts for Prometheus. Each description says what to do; docs/troubleshooting.md says more.
# The labels namespace and job tell clusters apart, so every aggregation must keep them.
groups:
  - name: tidemark
    rules:
      - alert: TidemarkNoController
        # A cluster whose nodes are all gone has no series, so it counts as 0 for a day.
        expr: >-
          (sum by (namespace, job) (tidemark_controller_active)
          or 0 * max by (namespace, job) (last_over_time(tidemark_controller_active[1d]))) != 1
          or absent_over_time(tidemark_controller_active[1d])
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: No active controller, or more than one
          description: Leaders cannot move. Check that a majority of the voters runs, and that they reach each other.
      - alert: TidemarkPartitionsOffline
        expr: sum by (namespace, job) (tidemark_partitions_offline) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: '{{ $value }} partitions have no leader'
          description: They can be neither read nor written. Start the nodes that had their replicas in sync last.
      - alert: TidemarkPartitionsUnderMinIsr
        expr: sum by (namespace, job) (tidemark_partitions_under_min_isr) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: '{{ $value }} partitions reject writes with acks = all'
          description: Too few of their replicas are in sync. Start the missing nodes.
      - alert: TidemarkPartitionsUnderReplicated
        expr: sum by (namespace, job) (tidemark_partitions_under_replicated) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: '{{ $value }} partitions have replicas that are not in sync'
          description: One more failure may stop writes. Look for nodes that are down, slow, or have a damaged disk.
      - alert: TidemarkNodeDown
        expr: sum by (namespace, job) (tidemark_brokers_fenced) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $value }} nodes are down'
          description: Start them again. Unregister a node that was removed for good.
      - alert: TidemarkVoterLost
        expr: sum by (namespace, job) (tidemark_voter_awaiting_promotion) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $value }} voters have a new directory, and do not vote yet'
          description: Stop no other voter. Check that the node reaches the controller, and that the other voters run.
      - alert: TidemarkUncleanElection
        expr: sum by (namespace, job) (increase(tidemark_leader_elections_unclean_total[10m])) > 0
        labels: {severity: critical}
        annotations:
          summary: A partition was elected a leader that may lack acknowledged records
          description: The controller's log names the partition, and how far the log of each replica reached.
      - alert: TidemarkIsrUnstable
        expr: sum by (namespace, job) (increase(tidemark_isr_shrinks_total[15m])) > 10
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: Replicas leave the ISR again and again
          description: A node or the network is overloaded, or a disk is slow.
      - alert: TidemarkDiskAlmostFull
        expr: tidemark_disk_free_bytes / tidemark_disk_size_bytes < 0.1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: 'The disk of {{ $labels.instance }} has {{ $value | humanizePercentage }} free'
          description: Shorten the retention, delete records, or enlarge the disk.
      - alert: TidemarkDiskFullSoon
        expr: predict_linear(tidemark_disk_free_bytes[6h], 24 * 3600) < 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: 'The disk of {{ $labels.instance }} is full within a day'
          description: Shorten the retention, delete records, or enlarge the disk.
      - alert: TidemarkSlowDisk
        expr: histogram_quantile(0.99, sum by (namespace, job, le, instance) (rate(tidemark_flush_duration_seconds_bucket[5m]))) > 0.25
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'The disk of {{ $labels.instance }} needs {{ $value | humanizeDuration }} for a flush (p99)'
          description: Writes wait for it. Look for other load on the disk.
      - alert: TidemarkSlowWrites
        expr: histogram_quantile(0.99, sum by (namespace, job, le) (rate(tidemark_request_duration_seconds_bucket{request="Produce"}[5m]))) > 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'Writes take {{ $value | humanizeDuration }} (p99)'
          description: Look for slow disks, and for replicas that are not in sync.
      - alert: TidemarkGroupStalled
        expr: max by (namespace, job, group) (tidemark_group_stalled_seconds) > 300
        # A consumer that starts after a long pause needs a moment for its first commit.
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: 'Group {{ $labels.group }} has lag, and has not moved for {{ $value | humanizeDuration }}'
          description: Its consumer hangs, or fails on a record. The dashboard names the member and the offset.
      - alert: TidemarkGroupLagUnknown
        # Only NaN differs from itself, and the maximum is NaN only if no node knows the lag.
        expr: max by (namespace, job, group) (tidemark_group_lag) != max by (namespace, job, group) (tidemark_group_lag)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'The lag of group {{ $labels.group }} is unknown'
          description: Its coordinator, or the leader of one of its partitions, does not answer. Run 'tidemark status'.
      - alert: TidemarkMachinesAreFaulty
        expr: tidemark_machines_unavailable > 0 or increase(tidemark_machines_divergences_total[15m]) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: 'State machines on {{ $labels.instance }} have failed, or differ from their leader'
          description: An event handler throws, or is not deterministic. The dashboard names the machine and the reason.
      - alert: TidemarkWorkIsParked
        expr: tidemark_machines_parked > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $value }} timers or scheduled jobs keep failing on {{ $labels.instance }}'
          description: They are kept and retried. The command 'tidemark machine TYPE' shows the reasons.
      - alert: TidemarkLimitNear
        expr: tidemark_limit_used_ratio > 0.7
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} uses {{ $value | humanizePercentage }} of its limit for {{ $labels.limit }}'
          description: See docs/limits.md for the way around. For memory, tidemark_memory_used_bytes shows who holds it.
      - alert: TidemarkMemoryExceeded
        expr: sum by (namespace, job, instance, pool) (tidemark_memory_used_bytes) > 1.2 * sum by (namespace, job, instance, pool) (tidemark_memory_limit_bytes)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'The pool {{ $labels.pool }} on {{ $labels.instance }} holds more than its part of tidemark.memory'
          description: One machine or request is larger than the pool, or the node has more replicas than fit. Raise the heap.
      - alert: TidemarkCompactionFails
        expr: tidemark_compaction_failed > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} cannot compact {{ $value }} replicas'
          description: No record is lost, but their logs grow. The dashboard names the partition and the reason. Check the free disk space.
      - alert: TidemarkCompactionOverdue
        expr: tidemark_compaction_overdue_seconds > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: 'Compaction on {{ $labels.instance }} is {{ $value | humanizeDuration }} overdue'
          description: Replaced and deleted values stay on the disk. The dashboard names the partition and the reason.
      - alert: TidemarkBackupOverdue
        # Raise the limit if you have raised tidemark.backup.interval or upload-interval.
        expr: max by (namespace, job) (tidemark_backup_age_seconds) > 900
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'No backup has completed for {{ $value | humanizeDuration }}'
          description: A loss of the cluster would lose all records since then. Run 'tidemark backup'; it names the store's error, or the partition that it waits for.
      - alert: TidemarkCertificateExpires
        # cert-manager renews a certificate after two thirds of its life. Lower the first limit if yours last less than a month.
        expr: >-
          tidemark_certificate_expiry_seconds{certificate="own"} < 7 * 24 * 3600
          or tidemark_certificate_expiry_seconds{certificate="authority"} < 30 * 24 * 3600
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'The {{ $labels.certificate }} certificate of {{ $labels.instance }} ({{ $labels.port }} port) expires in {{ $value | humanizeDuration }}'
          description: New connections will fail then. Renew the certificate, or rotate the authority. If you have, 'tidemark status' says why the node cannot load the new files.
      - alert: TidemarkUnhealthy
        expr: max by (namespace, job, kind) (max_over_time(tidemark_problems{severity!="info"}[2m])) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: 'The status shows the problem {{ $labels.kind }}'
          description: Run 'tidemark status'. It names the node and the reason, and says what to do.
