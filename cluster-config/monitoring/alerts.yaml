# Prometheus alert rules for deposito. Each cluster is one job in scrape_configs.
groups:
  - name: deposito
    rules:
      - alert: DepositoNoMajority
        # A cluster whose nodes are all down has no metrics. Recognize its job by name, or by its metrics from the last week.
        expr: >
          (
            group by (job) (up{job=~"deposito.*"} or last_over_time(deposito_raft_is_leader[7d]))
            unless on (job) deposito_raft_is_leader == 1
          )
          or (absent_over_time(deposito_raft_is_leader[7d]) unless on () up{job=~"deposito.*"})
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: The cluster has no leader, so no file can be deposited or retrieved.
          description: "Run `deposito status` with the admin token to see which voters are down, and start them."
      - alert: DepositoNodeAway
        expr: max by (job, node) (deposito_node_condition{condition=~"down|away|lost"}) == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Node {{ $labels.node }} is unreachable."
          description: Start the node, or replace it if it has failed permanently.
      - alert: DepositoQuorumOnOneMachine
        # With fewer than three machines, no choice of voters survives the loss of each.
        expr: max by (job) (deposito_cluster_spare_machines) == 0 and max by (job) (deposito_cluster_machines) >= 3
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: The loss of one machine would stop the cluster.
          description: "`deposito status` names the machine. Start the voters that are down, or put the voters on different machines."
      - alert: DepositoFilesAtRisk
        expr: max by (job, state) (deposito_cluster_files{state=~"at-risk|unreadable"}) > 0
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: "{{ $value }} files are {{ $labels.state }}."
          description: "`deposito status --files` lists the files and a remedy for each."
      - alert: DepositoFilesShort
        expr: max by (job) (deposito_cluster_files{state="short"}) > 0
        for: 6h
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} files have lacked replicas or machines for hours."
          description: "`deposito status --files` lists the files. A node may be out of space, or the cluster may have too few nodes."
      - alert: DepositoNodeFull
        expr: min by (job, node) (deposito_node_takes_bytes) == 0
        for: 15m
        labels: { severity: critical }
        annotations:
          summary: "Node {{ $labels.node }} accepts no new data."
          description: Its disk has less free space than limits.minFreeBytes. Free some space, or add a node.
      - alert: DepositoDiskFullInAWeek
        # Without the admin token, byte counts are rounded to two digits. A drop below 10 % may be one rounding step.
        expr: >
          min by (job, instance) (
            predict_linear(deposito_disk_free_bytes[3d], 7 * 86400) / deposito_disk_total_bytes
            and deposito_disk_free_bytes < 0.9 * max_over_time(deposito_disk_free_bytes[3d])
          ) < 0.02
          or min by (job, instance) (deposito_disk_free_bytes / deposito_disk_total_bytes) < 0.05
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "The disk of {{ $labels.instance }} will be full within a week."
          description: Free some space, or add a node.
      - alert: DepositoSlowSyncs
        expr: >
          rate(deposito_log_sync_seconds_sum[5m]) / rate(deposito_log_sync_seconds_count[5m]) > 0.1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} takes {{ $value | humanizeDuration }} for a synced write."
          description: Every change waits for a synced write on a majority of voters. Check for other load on this disk, or replace it.
      - alert: DepositoAuditLinesLost
        expr: increase(deposito_audit_lines_total{result="lost"}[15m]) > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} cannot write its audit log."
          description: The node's log gives the cause. Events from this period are missing from the audit log.
      - alert: DepositoCertificateEnds
        # Fires in the last quarter of the certificate's lifetime, and at most 14 days before it expires.
        expr: >
          deposito_tls_certificate_ends_seconds - time() < 14 * 86400
          unless deposito_tls_certificate_ends_seconds - time() > deposito_tls_certificate_lifetime_seconds / 4
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "The certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}."
          description: Replace the file with a renewed certificate; the node reloads it automatically.
      - alert: DepositoRemoteFailing
        expr: max by (job, remote) (deposito_remote_state{state=~"unreachable|refused|full|foreign"}) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "The remote {{ $labels.remote }} is unreachable, refuses access, is full or has another owner."
          description: Run `deposito status` for its last error. Uploads to it wait, and files that are only there may be unreadable.
      - alert: DepositoRemoteBacklog
        expr: >
          min by (job, remote) (deposito_remote_files{state="backlog"}) > 0
          unless max by (job, remote) (changes(deposito_remote_files{state="present"}[30m])) > 0
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "No upload to the remote {{ $labels.remote }} finishes, although files wait."
          description: Check `deposito status` for errors, and the remote's rate limit. The waiting files are only on the nodes.
      - alert: DepositoRemoteFallingBehind
        # One large import raises the backlog only once, so it meets the condition for two hours at most.
        expr: >
          max by (job, remote) (min_over_time(deposito_remote_file_bytes{state="backlog"}[1h]))
          > max by (job, remote) (max_over_time(deposito_remote_file_bytes{state="backlog"}[1h] offset 3h))
        for: 3h
        labels: { severity: warning }
        annotations:
          summary: "The backlog of the remote {{ $labels.remote }} has been growing for hours."
          description: Files arrive faster than they are uploaded. Check the remote's rate limit and the leader's bandwidth.
      - alert: DepositoRemoteDamaged
        expr: max by (job, remote) (deposito_remote_files{state="damaged"}) > 0
        labels: { severity: warning }
        annotations:
          summary: "The remote {{ $labels.remote }} has lost or damaged replicas."
          description: They are uploaded again from the nodes. Run `deposito remote verify` to check the others.
      - alert: DepositoRemoteBackupFailing
        expr: >
          min by (job, remote) (deposito_remote_backup_age_seconds) > 3600
          and max by (job, remote) (deposito_remote_backup_unfinished) > 0
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "Metadata backups to the remote {{ $labels.remote }} start, but do not finish."
          description: A restore from it would lose the changes since its last backup. The leader's log gives the cause.
      - alert: DepositoRemoteBackupLate
        # An unchanged catalog is not backed up again, so age alone is no fault.
        expr: >
          min by (job, remote) (deposito_remote_backup_age_seconds) > 6 * 3600
          and max by (job, remote) (changes(deposito_remote_files{state="present"}[5h] offset 1h)) > 0
          and max by (job, remote) (deposito_remote_backup_interval_seconds) < 3600
        labels: { severity: warning }
        annotations:
          summary: "The remote {{ $labels.remote }} has had no metadata backup for hours, although its files changed."
          description: A restore from it would lose the changes since its last backup. The leader's log gives the cause.
      - alert: DepositoWebhookBehind
        expr: >
          max by (job, webhook) (deposito_webhook_oldest_age_seconds) > 900
          or max by (job, webhook) (deposito_webhook_backlog_events / deposito_webhook_limit_events) > 0.5
        labels: { severity: warning }
        annotations:
          summary: "Events for the webhook {{ $labels.webhook }} are piling up."
          description: Run `deposito webhook ls` for its last error. At the backlog's limit, new events are dropped.
      - alert: DepositoWebhookPaused
        expr: max by (job, webhook) (deposito_webhook_paused * deposito_webhook_backlog_events) > 0
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "The webhook {{ $labels.webhook }} is paused, and events wait for it."
          description: Run `deposito webhook ls` for the cause, and `deposito webhook resume` to send them.
      - alert: DepositoEventsLost
        expr: max by (job, webhook, cause) (increase(deposito_webhook_lost_events_total[1h])) > 0
        labels: { severity: critical }
        annotations:
          summary: "The webhook {{ $labels.webhook }} has lost events: {{ $labels.cause }}."
          description: Its receiver has missed changes. The leader's log names the events that were given up.
