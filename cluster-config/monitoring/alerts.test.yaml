# Tests for the alert rules. Run them with: promtool test rules alerts.test.yaml
rule_files: [alerts.yaml]
evaluation_interval: 1m
tests:
  - name: a healthy cluster raises no alert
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
  - name: a small disk stops accepting data long before its free space falls to 5 %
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
              summary: Node n2 accepts no new data.
              description: Its disk has less free space than limits.minFreeBytes. Free some space, or add a node.
  - name: the cluster has no leader, and then no node can be scraped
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
              summary: The cluster has no leader, so no file can be deposited or retrieved.
              description: "Run `deposito status` with the admin token to see which voters are down, and start them."
      - eval_time: 30m
        alertname: DepositoNoMajority
        exp_alerts:
          - exp_labels: { severity: critical, job: depot }
            exp_annotations: *leaderless
  - name: clusters that are all down, or were never up, alert even while another cluster runs; other jobs do not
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
  - name: rounding steps on slowly filling disks do not count as a trend
    interval: 5m
    input_series:
      - { series: 'deposito_disk_free_bytes{job="depot", instance="n1", folder="data"}', values: "110x700 100x200" }
      - { series: 'deposito_disk_free_bytes{job="depot", instance="n2", folder="data"}', values: "120x50 110x650 100x200" }
      - { series: 'deposito_disk_total_bytes{job="depot", instance="n1", folder="data"}', values: "250x900" }
      - { series: 'deposito_disk_total_bytes{job="depot", instance="n2", folder="data"}', values: "250x900" }
    alert_rule_test:
      - { eval_time: 7h, alertname: DepositoDiskFullInAWeek, exp_alerts: [] }
      - { eval_time: 70h, alertname: DepositoDiskFullInAWeek, exp_alerts: [] }
  - name: a certificate valid for 160 hours alerts in its last 40 hours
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
              summary: The certificate of n1 expires in 1d 14h 0m 0s.
              description: Replace the file with a renewed certificate; the node reloads it automatically.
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
              summary: Node n3 is unreachable.
              description: Start the node, or replace it if it has failed permanently.
      - eval_time: 20m
        alertname: DepositoFilesAtRisk
        exp_alerts:
          - exp_labels: { severity: critical, job: depot, state: at-risk }
            exp_annotations:
              summary: 7 files are at-risk.
              description: "`deposito status --files` lists the files and a remedy for each."
  - name: a quorum that depends on one machine raises an alert only if there are three machines
    interval: 5m
    input_series:
      - { series: 'deposito_cluster_spare_machines{job="depot", instance="n1"}', values: "0x30" }
      - { series: 'deposito_cluster_machines{job="depot", instance="n1"}', values: "3x30" }
      - { series: 'deposito_cluster_spare_machines{job="single", instance="n1"}', values: "0x30" }
      - { series: 'deposito_cluster_machines{job="single", instance="n1"}', values: "1x30" }
    alert_rule_test:
      - eval_time: 2h
        alertname: DepositoQuorumOnOneMachine
        exp_alerts:
          - exp_labels: { severity: warning, job: depot }
            exp_annotations:
              summary: The loss of one machine would stop the cluster.
              description: "`deposito status` names the machine. Start the voters that are down, or put the voters on different machines."
  - name: one repair finishes after two hours, and another never finishes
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
              summary: 2 files have lacked replicas or machines for hours.
              description: "`deposito status --files` lists the files. A node may be out of space, or the cluster may have too few nodes."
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
              summary: The disk of n1 will be full within a week.
              description: &space Free some space, or add a node.
          - exp_labels: { severity: warning, job: depot, instance: n2 }
            exp_annotations:
              summary: The disk of n2 will be full within a week.
              description: *space
  - name: a disk fills by 10 % a day, syncs take 200 ms, a certificate expires in a week, and the audit log cannot be written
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
              summary: The disk of n1 will be full within a week.
              description: Free some space, or add a node.
      - eval_time: 3h
        alertname: DepositoSlowSyncs
        exp_alerts:
          - exp_labels: { severity: warning, job: depot, instance: n1 }
            exp_annotations:
              summary: n1 takes 200ms for a synced write.
              description: Every change waits for a synced write on a majority of voters. Check for other load on this disk, or replace it.
      - eval_time: 3h
        alertname: DepositoAuditLinesLost
        exp_alerts:
          - exp_labels: { severity: warning, job: depot, instance: n1, result: lost }
            exp_annotations:
              summary: n1 cannot write its audit log.
              description: The node's log gives the cause. Events from this period are missing from the audit log.
      - eval_time: 3h
        alertname: DepositoCertificateEnds
        exp_alerts:
          - exp_labels: { severity: warning, job: depot, instance: n1 }
            exp_annotations:
              summary: The certificate of n1 expires in 7d 23h 26m 40s.
              description: Replace the file with a renewed certificate; the node reloads it automatically.
  - name: the remote attic fails in every way, while cloud is only busy, and idle has nothing new to back up
    interval: 1m
    input_series:
      - { series: 'deposito_remote_state{job="depot", instance="n1", remote="attic", state="unreachable"}', values: "1x200" }
      - { series: 'deposito_remote_files{job="depot", instance="n1", remote="attic", state="present"}', values: "9 10x200" }
      - { series: 'deposito_remote_files{job="depot", instance="n1", remote="attic", state="backlog"}', values: "4x200" }
      - { series: 'deposito_remote_files{job="depot", instance="n1", remote="attic", state="damaged"}', values: "2x200" }
      - { series: 'deposito_remote_backup_age_seconds{job="depot", instance="n1", remote="attic"}', values: "20000+60x200" }
      - { series: 'deposito_remote_backup_interval_seconds{job="depot", instance="n1", remote="attic"}', values: "900x200" }
      - { series: 'deposito_remote_files{job="depot", instance="n1", remote="idle", state="present"}', values: "10x200" }
      - { series: 'deposito_remote_backup_age_seconds{job="depot", instance="n1", remote="idle"}', values: "90000+60x200" }
      - { series: 'deposito_remote_backup_interval_seconds{job="depot", instance="n1", remote="idle"}', values: "900x200" }
      - { series: 'deposito_remote_backup_unfinished{job="depot", instance="n1", remote="attic"}', values: "1x200" }
      - { series: 'deposito_remote_backup_unfinished{job="depot", instance="n1", remote="idle"}', values: "0x170 1x30" }
      - { series: 'deposito_remote_file_bytes{job="depot", instance="n1", remote="slow", state="backlog"}', values: "0+1000x500" }
      - { series: 'deposito_remote_file_bytes{job="depot", instance="n1", remote="import", state="backlog"}', values: "0x200 900000-1000x300" }
      - { series: 'deposito_remote_state{job="depot", instance="n1", remote="cloud", state="up"}', values: "1x200" }
      - { series: 'deposito_remote_files{job="depot", instance="n1", remote="cloud", state="present"}', values: "10+5x200" }
      - { series: 'deposito_remote_files{job="depot", instance="n1", remote="cloud", state="backlog"}', values: "4x200" }
      - { series: 'deposito_remote_files{job="depot", instance="n1", remote="cloud", state="damaged"}', values: "0x200" }
      - { series: 'deposito_remote_backup_age_seconds{job="depot", instance="n1", remote="cloud"}', values: "600x200" }
      - { series: 'deposito_remote_backup_interval_seconds{job="depot", instance="n1", remote="cloud"}', values: "900x200" }
    alert_rule_test:
      - eval_time: 3h
        alertname: DepositoRemoteFailing
        exp_alerts:
          - exp_labels: { severity: warning, job: depot, remote: attic }
            exp_annotations:
              summary: The remote attic is unreachable, refuses access, is full or has another owner.
              description: Run `deposito status` for its last error. Uploads to it wait, and files that are only there may be unreadable.
      - eval_time: 3h
        alertname: DepositoRemoteBacklog
        exp_alerts:
          - exp_labels: { severity: warning, job: depot, remote: attic }
            exp_annotations:
              summary: No upload to the remote attic finishes, although files wait.
              description: Check `deposito status` for errors, and the remote's rate limit. The waiting files are only on the nodes.
      - eval_time: 3h
        alertname: DepositoRemoteDamaged
        exp_alerts:
          - exp_labels: { severity: warning, job: depot, remote: attic }
            exp_annotations:
              summary: The remote attic has lost or damaged replicas.
              description: They are uploaded again from the nodes. Run `deposito remote verify` to check the others.
      - eval_time: 3h
        alertname: DepositoRemoteBackupLate
        exp_alerts:
          - exp_labels: { severity: warning, job: depot, remote: attic }
            exp_annotations:
              summary: The remote attic has had no metadata backup for hours, although its files changed.
              description: A restore from it would lose the changes since its last backup. The leader's log gives the cause.
      - eval_time: 3h
        alertname: DepositoRemoteBackupFailing
        exp_alerts:
          - exp_labels: { severity: warning, job: depot, remote: attic }
            exp_annotations:
              summary: Metadata backups to the remote attic start, but do not finish.
              description: A restore from it would lose the changes since its last backup. The leader's log gives the cause.
      - eval_time: 7h30m
        alertname: DepositoRemoteFallingBehind
        exp_alerts:
          - exp_labels: { severity: warning, job: depot, remote: slow }
            exp_annotations:
              summary: The backlog of the remote slow has been growing for hours.
              description: Files arrive faster than they are uploaded. Check the remote's rate limit and the leader's bandwidth.
  - name: webhooks that are behind, paused or losing events, beside a healthy one
    interval: 1m
    input_series:
      - { series: 'deposito_webhook_oldest_age_seconds{job="depot", webhook="dead"}', values: "0+60x90" }
      - { series: 'deposito_webhook_oldest_age_seconds{job="depot", webhook="well"}', values: "1x90" }
      - { series: 'deposito_webhook_backlog_events{job="depot", webhook="well"}', values: "9x90" }
      - { series: 'deposito_webhook_limit_events{job="depot", webhook="well"}', values: "100x90" }
      - { series: 'deposito_webhook_paused{job="depot", webhook="well"}', values: "0x90" }
      - { series: 'deposito_webhook_lost_events_total{job="depot", webhook="well", cause="dropped"}', values: "3x90" }
      - { series: 'deposito_webhook_backlog_events{job="depot", webhook="held"}', values: "100x90" }
      - { series: 'deposito_webhook_limit_events{job="depot", webhook="held"}', values: "100x90" }
      - { series: 'deposito_webhook_paused{job="depot", webhook="held"}', values: "1x90" }
      - { series: 'deposito_webhook_lost_events_total{job="depot", webhook="held", cause="dropped"}', values: "0+1x90" }
    alert_rule_test:
      - eval_time: 70m
        alertname: DepositoWebhookBehind
        exp_alerts:
          - exp_labels: { severity: warning, job: depot, webhook: dead }
            exp_annotations:
              summary: Events for the webhook dead are piling up.
              description: Run `deposito webhook ls` for its last error. At the backlog's limit, new events are dropped.
          - exp_labels: { severity: warning, job: depot, webhook: held }
            exp_annotations:
              summary: Events for the webhook held are piling up.
              description: Run `deposito webhook ls` for its last error. At the backlog's limit, new events are dropped.
      - eval_time: 70m
        alertname: DepositoWebhookPaused
        exp_alerts:
          - exp_labels: { severity: warning, job: depot, webhook: held }
            exp_annotations:
              summary: The webhook held is paused, and events wait for it.
              description: Run `deposito webhook ls` for the cause, and `deposito webhook resume` to send them.
      - eval_time: 70m
        alertname: DepositoEventsLost
        exp_alerts:
          - exp_labels: { severity: critical, job: depot, webhook: held, cause: dropped }
            exp_annotations:
              summary: "The webhook held has lost events: dropped."
              description: Its receiver has missed changes. The leader's log names the events that were given up.
