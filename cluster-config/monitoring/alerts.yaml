# Prometheus alert rules for deposito. Each cluster is one job in scrape_configs.
groups:
  - name: deposito
    rules:
      # The nodes decide what is a problem (docs/problems.md). These rules only say how long one may last.
      - alert: DepositoNoMajority
        # Fires unless a leader is scraped and lists neither problem.
        # A cluster whose nodes are all down has no metrics. Recognize its job by name, or by its metrics from the last week.
        expr: >
          (
            group by (job) (up{job=~"deposito.*"} or last_over_time(deposito_raft_is_leader[7d]))
            unless on (job) (deposito_raft_is_leader == 1 unless on (job, instance) deposito_problems{code=~"no-majority|no-leader"})
          )
          or (absent_over_time(deposito_raft_is_leader[7d]) unless on () up{job=~"deposito.*"})
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: The cluster has no leader, so no file can be deposited or retrieved.
          description: "Run `deposito status` with the admin token to see which voters are down, and start them."
          manual: "docs/metrics.md#when-an-alert-fires"
      - alert: DepositoNodeAway
        expr: group by (job, subject) (deposito_problems{code="node-down"})
        for: 5m
        labels: { severity: warning, node: "{{ $labels.subject }}" }
        annotations:
          summary: "Node {{ $labels.subject }} is unreachable."
          description: Start the node, or replace it if it has failed permanently.
          manual: "docs/problems.md#node-down"
      - alert: DepositoQuorumOnOneMachine
        expr: group by (job) (deposito_problems{code="no-spare-machine"})
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: The loss of one machine would stop the cluster.
          description: "`deposito status` names the machine. Start the voters that are down, or put the voters on different machines."
          manual: "docs/problems.md#no-spare-machine"
      - alert: DepositoFilesAtRisk
        expr: group by (job, code) (deposito_problems{code=~"files-at-risk|files-unreachable|files-undecryptable|files-lost"})
        for: 10m
        labels:
          severity: critical
          state: '{{ if eq $labels.code "files-at-risk" }}at-risk{{ else }}unreadable{{ end }}'
        annotations:
          summary: "Files are at risk or unreadable: {{ $labels.code }}."
          description: "`deposito status --files` lists the files and a remedy for each."
          manual: "docs/problems.md#{{ $labels.code }}"
      - alert: DepositoFilesShort
        expr: group by (job) (deposito_problems{code=~"files-short|files-colocated"})
        for: 6h
        labels: { severity: warning }
        annotations:
          summary: Files have lacked replicas or machines for hours.
          description: "`deposito status --files` lists the files. A node may be out of space, or the cluster may have too few nodes."
          manual: "docs/metrics.md#when-an-alert-fires"
      - alert: DepositoNodeFull
        expr: group by (job, subject) (deposito_problems{code="disk-full"})
        for: 15m
        labels: { severity: critical, node: "{{ $labels.subject }}" }
        annotations:
          summary: "Node {{ $labels.subject }} accepts no new data."
          description: Its disk has less free space than limits.minFreeBytes. Free some space, or add a node.
          manual: "docs/problems.md#disk-full"
      - alert: DepositoAuditLinesLost
        # Routes and silences match the labels of the affected target, which only its own sample has.
        expr: group without (code, severity, own) (deposito_problems{code="audit-log-failing", own="true"})
        labels: { severity: warning, result: lost }
        annotations:
          summary: "{{ $labels.instance }} cannot write its audit log."
          description: The node's log gives the cause. Events from this period are missing from the audit log.
          manual: "docs/problems.md#audit-log-failing"
      - alert: DepositoCertificateEnds
        expr: group without (code, severity, own) (deposito_problems{code=~"certificate-expiring|certificate-expired", own="true"})
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "The certificate of {{ $labels.instance }} expires soon, or has expired."
          description: Replace the file with a renewed certificate; the node reloads it automatically.
          manual: "docs/metrics.md#when-an-alert-fires"
      - alert: DepositoRemoteFailing
        expr: group by (job, subject) (deposito_problems{code="remote-failing"})
        for: 15m
        labels: { severity: warning, remote: "{{ $labels.subject }}" }
        annotations:
          summary: "The remote {{ $labels.subject }} is unreachable, refuses access, is full or has another owner."
          description: Run `deposito status` for its last error. Uploads to it wait, and files that are only there may be unreadable.
          manual: "docs/problems.md#remote-failing"
      - alert: DepositoRemoteDamaged
        expr: group by (job, subject) (deposito_problems{code="remote-damaged"})
        labels: { severity: warning, remote: "{{ $labels.subject }}" }
        annotations:
          summary: "The remote {{ $labels.subject }} has lost or damaged replicas."
          description: They are uploaded again from the nodes. Run `deposito remote verify` to check the others.
          manual: "docs/problems.md#remote-damaged"
      - alert: DepositoRemoteBackupFailing
        expr: group by (job, subject) (deposito_problems{code="remote-backup-failing"})
        for: 1h
        labels: { severity: warning, remote: "{{ $labels.subject }}" }
        annotations:
          summary: "Metadata backups to the remote {{ $labels.subject }} start, but do not finish."
          description: A restore from it would lose the changes since its last backup. The leader's log gives the cause.
          manual: "docs/problems.md#remote-backup-failing"
      - alert: DepositoRemoteBackupLate
        expr: group by (job, subject) (deposito_problems{code=~"remote-backup-late|remote-backup-failing"})
        for: 5h
        labels: { severity: warning, remote: "{{ $labels.subject }}" }
        annotations:
          summary: "The metadata backup on the remote {{ $labels.subject }} has been overdue for hours."
          description: A restore from it would lose the changes since its last backup. The leader's log gives the cause.
          manual: "docs/metrics.md#when-an-alert-fires"
      - alert: DepositoWebhookBehind
        # A delay must last for 15 minutes. A backlog near its limit cannot wait that long.
        expr: >
          count_over_time((group by (job, subject) (deposito_problems{code=~"webhook-failing|webhook-behind"}))[15m:1m]) >= 15
          or group by (job, subject) (deposito_problems{code=~"webhook-filling|webhook-full"})
        labels: { severity: warning, webhook: "{{ $labels.subject }}" }
        annotations:
          summary: "Events for the webhook {{ $labels.subject }} are piling up."
          description: Run `deposito webhook ls` for its last error. At the backlog's limit, new events are dropped.
          manual: "docs/metrics.md#when-an-alert-fires"
      - alert: DepositoWebhookPaused
        expr: group by (job, subject) (deposito_problems{code=~"webhook-paused|webhook-stopped"})
        for: 1h
        labels: { severity: warning, webhook: "{{ $labels.subject }}" }
        annotations:
          summary: "The webhook {{ $labels.subject }} is paused."
          description: Run `deposito webhook ls` for the cause, and `deposito webhook resume` to send the waiting events.
          manual: "docs/metrics.md#when-an-alert-fires"
      - alert: DepositoProblem
        # Every other code, also those of later releases. An expired certificate is critical, so it fires here too.
        expr: >
          group by (job, code, severity, subject) (deposito_problems{
            code!~"no-majority|no-leader|node-down|no-spare-machine|files-at-risk",
            code!~"files-unreachable|files-lost|files-short|files-colocated|disk-full",
            code!~"audit-log-failing|certificate-expiring|remote-failing|remote-damaged|remote-backup-failing",
            code!~"remote-backup-late|webhook-failing|webhook-behind|webhook-filling|webhook-full",
            code!~"webhook-paused|webhook-stopped",
            code!~"files-undecryptable|disk-nearly-full",
            severity!="info"
          })
        for: 5m
        annotations:
          summary: "{{ $labels.subject }}: {{ $labels.code }}"
          description: Run `deposito status` with the admin token for the details and the next step.
          manual: "docs/problems.md#{{ $labels.code }}"
      # These need a history, which no node keeps.
      - alert: DepositoDiskFullInAWeek
        # Without the admin token, byte counts are rounded to two digits. A drop below 10 % may be one rounding step.
        # The problem measures only the node's share of a disk, so it can miss a disk that other data has filled.
        expr: >
          min by (job, instance) (
            predict_linear(deposito_disk_free_bytes[3d], 7 * 86400) / deposito_disk_total_bytes
            and deposito_disk_free_bytes < 0.9 * max_over_time(deposito_disk_free_bytes[3d])
          ) < 0.02
          or min by (job, instance) (deposito_disk_free_bytes / deposito_disk_total_bytes) < 0.05
          or group by (job, instance) (deposito_problems{code="disk-nearly-full", own="true"})
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "The disk of {{ $labels.instance }} will be full within a week."
          description: Free some space, or add a node.
          manual: "docs/problems.md#disk-nearly-full"
      - alert: DepositoSlowSyncs
        expr: >
          rate(deposito_log_sync_seconds_sum[5m]) / rate(deposito_log_sync_seconds_count[5m]) > 0.1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} takes {{ $value | humanizeDuration }} for a synced write."
          description: Every change waits for a synced write on a majority of voters. Check for other load on this disk, or replace it.
          manual: "docs/metrics.md#when-an-alert-fires"
      - alert: DepositoServerErrors
        # A probe says "no" with 503. A 501 is a feature that deposito lacks, and a 507 is a lack of space.
        expr: >
          sum without (route, method, status) (rate(deposito_http_requests_total{status=~"50[0234]", route!~"/(livez|readyz|stopz|metrics)|s3 GET /minio/.*"}[5m]))
          / sum without (route, method, status) (rate(deposito_http_requests_total{route!~"/(livez|readyz|stopz|metrics)|s3 GET /minio/.*"}[5m]))
          > 0.01
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} answers {{ $value | humanizePercentage }} of its requests with a server error."
          description: Run `deposito trace --errors` to see the failed requests and their causes.
          manual: "docs/metrics.md#when-an-alert-fires"
      - alert: DepositoRemoteBacklog
        expr: >
          min by (job, remote) (deposito_remote_files{state="backlog"}) > 0
          unless max by (job, remote) (changes(deposito_remote_files{state="present"}[30m])) > 0
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "No upload to the remote {{ $labels.remote }} finishes, although files wait."
          description: Check `deposito status` for errors, and the remote's rate limit. The waiting files are only on the nodes.
          manual: "docs/metrics.md#when-an-alert-fires"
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
          manual: "docs/metrics.md#when-an-alert-fires"
      - alert: DepositoEventsLost
        expr: max by (job, webhook, cause) (increase(deposito_webhook_lost_events_total[1h])) > 0
        labels: { severity: critical }
        annotations:
          summary: "The webhook {{ $labels.webhook }} has lost events: {{ $labels.cause }}."
          description: Its receiver has missed changes. The leader's log names the events that were given up.
          manual: "docs/metrics.md#when-an-alert-fires"
