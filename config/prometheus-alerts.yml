# Alert rules for Prometheus. Name this file under `rule_files`, and scrape /metrics of every peer.
# Each mesh needs a `job` of its own. The manual's page on monitoring explains the metrics.
groups:
  - name: mesh-work
    rules:
      - alert: MeshSealed
        expr: max by (job) (mesh_alert{type="sealed"})
        labels: { severity: critical }
        annotations:
          summary: "The mesh has stopped for a final backup: it starts no tasks, and refuses writes."
          description: "Restore that backup, or go on with this mesh: `mesh unseal`."
      - alert: MeshLedgerStalled
        expr: max by (job, subject) (mesh_alert{type="stalled-ledger"})
        labels: { severity: critical }
        annotations:
          summary: "Ledger {{ $labels.subject }} makes no progress, so its tasks stand still."
          description: "`mesh status` has the cause and the remedy. Keep all data folders."
      - alert: MeshKindUnhandled
        expr: max by (job, subject) (mesh_alert{type="unhandled"})
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "Nobody handles the waiting tasks of kind {{ $labels.subject }}."
          description: "`mesh status` says why. Start a peer or a worker that can take them, or cancel the tasks on the live page."
      - alert: MeshTaskStuck
        expr: max by (job, subject) (mesh_alert{type="stuck-task"})
        labels: { severity: critical }
        annotations:
          summary: "The task {{ $labels.subject }} is stuck, with work that is neither finished nor undone."
          description: "`mesh task ID --why` names the ways out: retry the task, supply an outcome, or terminate it."
      - alert: MeshKeyBlocked
        expr: max by (job, subject) (mesh_alert{type="blocked-key"})
        labels: { severity: warning }
        annotations:
          summary: "The key {{ $labels.subject }} is blocked by a failed task."
          description: "`mesh status` names the task. Retry it, or skip it."
      - alert: MeshTasksWaitForFix
        expr: max by (job, subject) (mesh_alert{type="waiting-for-fix"})
        labels: { severity: warning }
        annotations:
          summary: "Tasks of the kind {{ $labels.subject }} wait for a fix."
          description: "`mesh status` names the error. After a fix or a rollback, the tasks go on by themselves."
      - alert: MeshKeysTakeMuchSpace
        expr: max by (job) (mesh_alert{type="key-space"})
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The states of keys and the tasks that block keys take much of the space for tasks."
          description: "`mesh status` has the sizes, and `mesh serial --largest` lists the keys. Delete states, or add space."
      - alert: MeshTasksDeletedEarly
        expr: max by (job, subject) (mesh_alert{type="deleted-early"})
        labels: { severity: warning }
        annotations:
          summary: "The kind {{ $labels.subject }} has lost ended tasks before the end of its retention."
          description: "`mesh status` has their number. Add space, work off the backlogs, or name a shorter retention."
      - alert: MeshRetentionAtRisk
        expr: max by (job, subject) (mesh_alert{type="retention-at-risk"})
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "The space for the ended tasks of the kind {{ $labels.subject }} is nearly full."
          description: "Add space, or work off the backlogs. `mesh export --ended` saves the tasks."
      - alert: MeshHistoryLong
        expr: max by (job, subject) (mesh_alert{type="long-history"})
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The task {{ $labels.subject }} has filled at least half of its history."
          description: "Let its handler continue as new, and let callers who poll read a published state."
      - alert: MeshTaskStopsSlowly
        expr: max by (job, subject) (mesh_alert{type="slow-stop"})
        labels: { severity: warning }
        annotations:
          summary: "The task {{ $labels.subject }} has been stopping for 15 minutes."
          description: "`mesh task ID --why` says what it waits for."
      - alert: MeshWorkerFailing
        expr: max by (job, subject) (mesh_alert{type="failing-worker"})
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "The worker {{ $labels.subject }} fails while others do not, or crashes again and again."
          description: "`mesh status` has the kind and the error. Fix the worker, or stop it."
      - alert: MeshBacklog
        expr: max by (job, subject) (mesh_alert{type="backlog"})
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The backlog of kind {{ $labels.subject }} grows or stands still."
          description: "Add workers. `mesh status` has the command that says why the tasks wait."
      - alert: MeshScheduleLate
        expr: max by (job, subject) (mesh_alert{type="late-schedule"})
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "The schedule {{ $labels.subject }} is late."
          description: "`mesh status` says why, and what to do."
      - alert: MeshTasksFailed
        expr: max by (job, subject) (mesh_alert{type="failures"})
        labels: { severity: warning }
        annotations:
          summary: "Tasks of kind {{ $labels.subject }} have failed in the last 15 minutes."
          description: "`mesh status` says whether a retry can help. The live page lists them by their errors."
      - alert: MeshBacklogNearlyFull
        expr: max by (job, kind) (mesh_kind_disk_share_used_ratio) >= 0.8
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "Kind {{ $labels.kind }} uses {{ $value | humanizePercentage }} of its share of the disk."
          description: "At 100% its new tasks are refused. Add workers, cancel tasks, or free disk space."
      - alert: MeshWorkUnchecked
        expr: min by (job) (max by (job, type) (mesh_alert_checked)) == 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "No peer can tell whether the work gets done, so other alerts may be missing."
          description: "A ledger or a shard of the schedules does not answer. See `mesh status`."

  - name: mesh-peers
    rules:
      - alert: MeshDown
        # It needs no `up`, because service discovery drops the targets of dead peers.
        expr: count by (job) (last_over_time(mesh_connectivity_ratio[7d])) unless count by (job) (mesh_connectivity_ratio)
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "No peer of {{ $labels.job }} answers Prometheus, so no other alert can fire."
          description: "Start the peers, or check the scrape's addresses and token. The alert ends after seven days."
      - alert: MeshPeerUnreachable
        expr: min by (job) (mesh_connectivity_ratio) < 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "A peer reaches only {{ $value | humanizePercentage }} of the registered peers."
          description: "`mesh status` names the missing peers. Start them again, or let them leave."
      - alert: MeshClockWrong
        expr: max by (job) (mesh_clocks_wrong) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "The clock of a peer is more than 2 seconds off."
          description: "`mesh status` names the peer. Check the time service of its machine."
      - alert: MeshHandlersHang
        expr: mesh_handler_threads_hung > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "Handlers at {{ $labels.instance }} ignore their interrupts."
          description: "The peer's log has their stacks. A restart of the peer ends them."
