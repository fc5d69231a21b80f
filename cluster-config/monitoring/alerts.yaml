# Rules for Prometheus. Each group of nodes is one job of its scrape_configs.
groups:
  - name: deposito
    rules:
      - alert: DepositoNoMajority
        # A cluster whose nodes are all down has no metrics. Its job is known by its name, or by the metrics of the last week.
        expr: >
          (
            group by (job) (up{job=~"deposito.*"} or last_over_time(deposito_raft_is_leader[7d]))
            unless on (job) deposito_raft_is_leader == 1
          )
          or (absent_over_time(deposito_raft_is_leader[7d]) unless on () up{job=~"deposito.*"})
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: No node leads, so no file can be deposited or retrieved.
          description: "`deposito status` with the admin token names the voters that are down: start them."
      - alert: DepositoNodeAway
        expr: max by (job, node) (deposito_node_condition{condition=~"down|away|lost"}) == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Node {{ $labels.node }} is out of reach."
          description: Start it, or replace it if it is dead for good.
      - alert: DepositoFilesAtRisk
        expr: max by (job, state) (deposito_cluster_files{state=~"at-risk|unreadable"}) > 0
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: "{{ $value }} files are {{ $labels.state }}."
          description: "`deposito status --files` lists them, with what would help."
      - alert: DepositoFilesShort
        expr: max by (job) (deposito_cluster_files{state="short"}) > 0
        for: 6h
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} files have had fewer replicas than they want for hours."
          description: "`deposito status --files` lists them: a node may lack room, or there are too few."
      - alert: DepositoNodeFull
        expr: min by (job, node) (deposito_node_takes_bytes) == 0
        for: 15m
        labels: { severity: critical }
        annotations:
          summary: "Node {{ $labels.node }} takes no more bytes."
          description: Its disk has less room than limits.minFreeBytes. Make room, or add a node.
      - alert: DepositoDiskFullInAWeek
        # Without the admin token, bytes are rounded to two digits. One step of that is less than a tenth, and is no trend.
        expr: >
          min by (job, instance) (
            predict_linear(deposito_disk_free_bytes[3d], 7 * 86400) / deposito_disk_total_bytes
            and deposito_disk_free_bytes < 0.9 * max_over_time(deposito_disk_free_bytes[3d])
          ) < 0.02
          or min by (job, instance) (deposito_disk_free_bytes / deposito_disk_total_bytes) < 0.05
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "The disk of {{ $labels.instance }} is full within a week."
          description: Make room, or add a node.
      - alert: DepositoSlowSyncs
        expr: >
          rate(deposito_log_sync_seconds_sum[5m]) / rate(deposito_log_sync_seconds_count[5m]) > 0.1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} takes {{ $value | humanizeDuration }} for a synced write."
          description: Every change waits for a majority of such writes. Look for other work on this disk, or replace it.
      - alert: DepositoAuditLinesLost
        expr: increase(deposito_audit_lines_total{result="lost"}[15m]) > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} cannot write its audit log."
          description: The node's log says why. What happened meanwhile is missing there.
      - alert: DepositoCertificateEnds
        # In the last quarter of its lifetime, and at most 14 days before it expires.
        expr: >
          deposito_tls_certificate_ends_seconds - time() < 14 * 86400
          unless deposito_tls_certificate_ends_seconds - time() > deposito_tls_certificate_lifetime_seconds / 4
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "The certificate of {{ $labels.instance }} ends in {{ $value | humanizeDuration }}."
          description: Put a renewed one in its place; the node reads it again by itself.
