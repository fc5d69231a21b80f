# promtool test rules alerts.test.yaml
rule_files: [alerts.yaml]
evaluation_interval: 1m
tests:
  - name: a group in order raises no alert
    interval: 1m
    input_series:
      - { series: 'deposito_raft_is_leader{job="depot", instance="n1"}', values: "1x200" }
      - { series: 'deposito_raft_is_leader{job="depot", instance="n2"}', values: "0x200" }
      - { series: 'deposito_node_condition{job="depot", instance="n1", node="n2", condition="up"}', values: "1x200" }
      - { series: 'deposito_cluster_files{job="depot", instance="n1", state="at-risk"}', values: "0x200" }
      - { series: 'deposito_disk_free_bytes{job="depot", instance="n1", folder="data"}', values: "500000000000-1000000x200" }
      - { series: 'deposito_disk_total_bytes{job="depot", instance="n1", folder="data"}', values: "1000000000000x200" }
      - { series: 'deposito_node_takes_bytes{job="depot", instance="n1", node="n2"}', values: "1x200" }
      - { series: 'deposito_log_sync_seconds_sum{job="depot", instance="n1"}', values: "0+1x200" }
      - { series: 'deposito_log_sync_seconds_count{job="depot", instance="n1"}', values: "0+1000x200" }
      - { series: 'deposito_audit_lines_total{job="depot", instance="n1", result="written"}', values: "0+9x200" }
      - { series: 'deposito_audit_lines_total{job="depot", instance="n1", result="lost"}', values: "7x200" }
      - { series: 'deposito_tls_certificate_ends_seconds{job="depot", instance="n1"}', values: "5000000x200" }
    alert_rule_test:
      - { eval_time: 3h, alertname: DepositoNoMajority, exp_alerts: [] }
      - { eval_time: 3h, alertname: DepositoNodeAway, exp_alerts: [] }
      - { eval_time: 3h, alertname: DepositoFilesAtRisk, exp_alerts: [] }
      - { eval_time: 3h, alertname: DepositoFilesShort, exp_alerts: [] }
      - { eval_time: 3h, alertname: DepositoNodeFull, exp_alerts: [] }
      - { eval_time: 3h, alertname: DepositoDiskFullInAWeek, exp_alerts: [] }
      - { eval_time: 3h, alertname: DepositoSlowSyncs, exp_alerts: [] }
      - { eval_time: 3h, alertname: DepositoAuditLinesLost, exp_alerts: [] }
      - { eval_time: 3h, alertname: DepositoCertificateEnds, exp_alerts: [] }
  - name: a small disk is full long before a twentieth is left of it
    interval: 1m
    input_series:
      - { series: 'deposito_node_takes_bytes{job="depot", instance="n1", node="n2"}', values: "1 0x60" }
      - { series: 'deposito_node_takes_bytes{job="depot", instance="n2", node="n2"}', values: "1 0x60" }
      - { series: 'deposito_disk_free_bytes{job="depot", instance="n2", folder="data"}', values: "250000000x60" }
      - { series: 'deposito_disk_total_bytes{job="depot", instance="n2", folder="data"}', values: "1000000000x60" }
    alert_rule_test:
      - { eval_time: 50m, alertname: DepositoDiskFullInAWeek, exp_alerts: [] }
      - { eval_time: 5m, alertname: DepositoNodeFull, exp_alerts: [] }
      - eval_time: 20m
        alertname: DepositoNodeFull
        exp_alerts:
          - exp_labels: { severity: critical, job: depot, node: n2 }
            exp_annotations:
              summary: Node n2 takes no more bytes.
              description: Its disk has less room than limits.minFreeBytes. Make room, or add a node.
  - name: no node leads, and then none can be asked
    interval: 1m
    input_series:
      - { series: 'deposito_raft_is_leader{job="depot", instance="n1"}', values: "1 1 0x10 stale" }
      - { series: 'deposito_raft_is_leader{job="depot", instance="n2"}', values: "0 0 0x10 stale" }
    alert_rule_test:
      - { eval_time: 1m, alertname: DepositoNoMajority, exp_alerts: [] }
      - eval_time: 5m
        alertname: DepositoNoMajority
        exp_alerts:
          - exp_labels: { severity: critical, job: depot }
            exp_annotations: &leaderless
              summary: No node leads, so no file can be deposited or retrieved.
              description: "`deposito status` with the admin token names the voters that are down: start them."
      - eval_time: 30m
        alertname: DepositoNoMajority
        exp_alerts:
          - exp_labels: { severity: critical, job: depot }
            exp_annotations: *leaderless
  - name: clusters that are all down, or were never up, alert beside one that runs; other jobs do not
    interval: 1m
    input_series:
      - { series: 'deposito_raft_is_leader{job="live", instance="a"}', values: "1x60" }
      - { series: 'deposito_raft_is_leader{job="dead", instance="b"}', values: "1x10 stale" }
      - { series: 'up{job="deposito-new", instance="c"}', values: "0x60" }
      - { series: 'up{job="printer", instance="d"}', values: "0x60" }
    alert_rule_test:
      - eval_time: 30m
        alertname: DepositoNoMajority
        exp_alerts:
          - { exp_labels: { severity: critical, job: dead }, exp_annotations: *leaderless }
          - { exp_labels: { severity: critical, job: deposito-new }, exp_annotations: *leaderless }
  - name: no cluster is scraped at all
    interval: 1m
    input_series:
      - { series: 'up{job="printer", instance="d"}', values: "1x10" }
    alert_rule_test:
      - eval_time: 5m
        alertname: DepositoNoMajority
        exp_alerts: [{ exp_labels: { severity: critical }, exp_annotations: *leaderless }]
  - name: steps of the rounding on disks that fill slowly are no trend
    interval: 5m
    input_series:
      - { series: 'deposito_disk_free_bytes{job="depot", instance="n1", folder="data"}', values: "110x700 100x200" }
      - { series: 'deposito_disk_free_bytes{job="depot", instance="n2", folder="data"}', values: "120x50 110x650 100x200" }
      - { series: 'deposito_disk_total_bytes{job="depot", instance="n1", folder="data"}', values: "250x900" }
      - { series: 'deposito_disk_total_bytes{job="depot", instance="n2", folder="data"}', values: "250x900" }
    alert_rule_test:
      - { eval_time: 7h, alertname: DepositoDiskFullInAWeek, exp_alerts: [] }
      - { eval_time: 70h, alertname: DepositoDiskFullInAWeek, exp_alerts: [] }
  - name: a certificate of 160 hours alerts in its last 40
    interval: 1m
    input_series:
      - { series: 'deposito_tls_certificate_ends_seconds{job="depot", instance="n1"}', values: "151200x300" }
      - { series: 'deposito_tls_certificate_lifetime_seconds{job="depot", instance="n1"}', values: "576000x300" }
    alert_rule_test:
      - { eval_time: 2h, alertname: DepositoCertificateEnds, exp_alerts: [] }
      - eval_time: 4h
        alertname: DepositoCertificateEnds
        exp_alerts:
          - exp_labels: { severity: warning, job: depot, instance: n1 }
            exp_annotations:
              summary: The certificate of n1 ends in 1d 14h 0m 0s.
              description: Put a renewed one in its place; the node reads it again by itself.
  - name: a node is away, and files have one replica left
    interval: 1m
    input_series:
      - { series: 'deposito_node_condition{job="depot", instance="n1", node="n3", condition="up"}', values: "1 0x60" }
      - { series: 'deposito_node_condition{job="depot", instance="n1", node="n3", condition="away"}', values: "0 1x60" }
      - { series: 'deposito_cluster_files{job="depot", instance="n1", state="at-risk"}', values: "0 7x60" }
      - { series: 'deposito_cluster_files{job="depot", instance="n2", state="at-risk"}', values: "0 7x60" }
    alert_rule_test:
      - { eval_time: 5m, alertname: DepositoNodeAway, exp_alerts: [] }
      - eval_time: 20m
        alertname: DepositoNodeAway
        exp_alerts:
          - exp_labels: { severity: warning, job: depot, node: n3 }
            exp_annotations:
              summary: Node n3 is out of reach.
              description: Start it, or replace it if it is dead for good.
      - eval_time: 20m
        alertname: DepositoFilesAtRisk
        exp_alerts:
          - exp_labels: { severity: critical, job: depot, state: at-risk }
            exp_annotations:
              summary: 7 files are at-risk.
              description: "`deposito status --files` lists them, with what would help."
  - name: a repair is over after two hours, and another one never ends
    interval: 5m
    input_series:
      - { series: 'deposito_cluster_files{job="depot", instance="n1", state="short"}', values: "3x24 0 2x100" }
    alert_rule_test:
      - { eval_time: 7h, alertname: DepositoFilesShort, exp_alerts: [] }
      - eval_time: 9h
        alertname: DepositoFilesShort
        exp_alerts:
          - exp_labels: { severity: warning, job: depot }
            exp_annotations:
              summary: 2 files have had fewer replicas than they want for hours.
              description: "`deposito status --files` lists them: a node may lack room, or there are too few."
  - name: the file system that all folders of a node share raises one alert, and so does the fullest of several
    interval: 1m
    input_series:
      - { series: 'deposito_disk_free_bytes{job="depot", instance="n1", folder="data"}', values: "40x200" }
      - { series: 'deposito_disk_free_bytes{job="depot", instance="n1", folder="blobs"}', values: "40x200" }
      - { series: 'deposito_disk_free_bytes{job="depot", instance="n1", folder="segments"}', values: "40x200" }
      - { series: 'deposito_disk_total_bytes{job="depot", instance="n1", folder="data"}', values: "1000x200" }
      - { series: 'deposito_disk_total_bytes{job="depot", instance="n1", folder="blobs"}', values: "1000x200" }
      - { series: 'deposito_disk_total_bytes{job="depot", instance="n1", folder="segments"}', values: "1000x200" }
      - { series: 'deposito_disk_free_bytes{job="depot", instance="n2", folder="data"}', values: "900x200" }
      - { series: 'deposito_disk_free_bytes{job="depot", instance="n2", folder="blobs"}', values: "80-0.1x200" }
      - { series: 'deposito_disk_total_bytes{job="depot", instance="n2", folder="data"}', values: "1000x200" }
      - { series: 'deposito_disk_total_bytes{job="depot", instance="n2", folder="blobs"}', values: "1000x200" }
    alert_rule_test:
      - eval_time: 3h
        alertname: DepositoDiskFullInAWeek
        exp_alerts:
          - exp_labels: { severity: warning, job: depot, instance: n1 }
            exp_annotations:
              summary: The disk of n1 is full within a week.
              description: &room Make room, or add a node.
          - exp_labels: { severity: warning, job: depot, instance: n2 }
            exp_annotations:
              summary: The disk of n2 is full within a week.
              description: *room
  - name: a disk fills by a tenth each day, syncs take a fifth of a second, a certificate has a week, and the audit log has no room
    interval: 1m
    input_series:
      - { series: 'deposito_disk_free_bytes{job="depot", instance="n1", folder="data"}', values: "600-0.07x1100" }
      - { series: 'deposito_disk_total_bytes{job="depot", instance="n1", folder="data"}', values: "1000x1100" }
      - { series: 'deposito_log_sync_seconds_sum{job="depot", instance="n1"}', values: "0+12x200" }
      - { series: 'deposito_log_sync_seconds_count{job="depot", instance="n1"}', values: "0+60x200" }
      - { series: 'deposito_tls_certificate_ends_seconds{job="depot", instance="n1"}', values: "700000x200" }
      - { series: 'deposito_audit_lines_total{job="depot", instance="n1", result="lost"}', values: "0+1x200" }
    alert_rule_test:
      - eval_time: 18h
        alertname: DepositoDiskFullInAWeek
        exp_alerts:
          - exp_labels: { severity: warning, job: depot, instance: n1 }
            exp_annotations:
              summary: The disk of n1 is full within a week.
              description: Make room, or add a node.
      - eval_time: 3h
        alertname: DepositoSlowSyncs
        exp_alerts:
          - exp_labels: { severity: warning, job: depot, instance: n1 }
            exp_annotations:
              summary: n1 takes 200ms for a synced write.
              description: Every change waits for a majority of such writes. Look for other work on this disk, or replace it.
      - eval_time: 3h
        alertname: DepositoAuditLinesLost
        exp_alerts:
          - exp_labels: { severity: warning, job: depot, instance: n1, result: lost }
            exp_annotations:
              summary: n1 cannot write its audit log.
              description: The node's log says why. What happened meanwhile is missing there.
      - eval_time: 3h
        alertname: DepositoCertificateEnds
        exp_alerts:
          - exp_labels: { severity: warning, job: depot, instance: n1 }
            exp_annotations:
              summary: The certificate of n1 ends in 7d 23h 26m 40s.
              description: Put a renewed one in its place; the node reads it again by itself.
