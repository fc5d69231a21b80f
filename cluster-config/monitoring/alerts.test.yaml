# Tests for the alert rules. Run them with: promtool test rules alerts.test.yaml
rule_files: [alerts.yaml]
evaluation_interval: 1m
tests:
  - name: a healthy cluster raises no alert
    interval: 1m
    input_series:
      - { series: 'deposito_raft_is_leader{job="depot", instance="n1"}', values: "1x200" }
      - { series: 'deposito_raft_is_leader{job="depot", instance="n2"}', values: "0x200" }
      - { series: 'deposito_disk_free_bytes{job="depot", instance="n1", folder="data"}', values: "500000000000-1000000x200" }
      - { series: 'deposito_disk_total_bytes{job="depot", instance="n1", folder="data"}', values: "1000000000000x200" }
      - { series: 'deposito_log_sync_seconds_sum{job="depot", instance="n1"}', values: "0+1x200" }
      - { series: 'deposito_log_sync_seconds_count{job="depot", instance="n1"}', values: "0+1000x200" }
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
  - name: lasting server errors raise an alert, unlike rare ones, one burst, probes and the mistakes of clients
    interval: 1m
    input_series:
      - { series: 'deposito_http_requests_total{job="depot", instance="n1", route="s3 GET /{bucket}/{key}", method="GET", status="200"}', values: "0+540x30" }
      - { series: 'deposito_http_requests_total{job="depot", instance="n1", route="s3 GET /{bucket}/{key}", method="GET", status="500"}', values: "0+60x30" }
      - { series: 'deposito_http_requests_total{job="depot", instance="n1", route="/readyz", method="GET", status="200"}', values: "0+60x30" }
      - { series: 'deposito_http_requests_total{job="depot", instance="n2", route="s3 GET /{bucket}/{key}", method="GET", status="200"}', values: "0+600x30" }
      - { series: 'deposito_http_requests_total{job="depot", instance="n2", route="s3 GET /{bucket}/{key}", method="GET", status="503"}', values: "0+1x30" }
      - { series: 'deposito_http_requests_total{job="depot", instance="n2", route="s3 GET /{bucket}/{key}", method="GET", status="404"}', values: "0+60x30" }
      - { series: 'deposito_http_requests_total{job="depot", instance="n2", route="s3 GET /{bucket}/{key}", method="GET", status="501"}', values: "0+60x30" }
      - { series: 'deposito_http_requests_total{job="depot", instance="n2", route="/stopz", method="GET", status="503"}', values: "0+60x30" }
      - { series: 'deposito_http_requests_total{job="depot", instance="n2", route="s3 GET /minio/health", method="GET", status="503"}', values: "0+60x30" }
      - { series: 'deposito_http_requests_total{job="depot", instance="n3", route="s3 GET /{bucket}/{key}", method="GET", status="503"}', values: "0x14 500x15" }
    alert_rule_test:
      - { eval_time: 5m, alertname: DepositoServerErrors, exp_alerts: [] }
      - eval_time: 17m
        alertname: DepositoServerErrors
        exp_alerts:
          - exp_labels: { severity: warning, job: depot, instance: n1 }
            exp_annotations:
              summary: n1 answers 10% of its requests with a server error.
              description: Run `deposito trace --errors` to see the failed requests and their causes.
              manual: "docs/metrics.md#when-an-alert-fires"
  - name: a small disk stops accepting data long before its free space falls to 5 %
    interval: 1m
    input_series:
      - { series: 'deposito_problems{job="depot", instance="n1", code="disk-full", severity="warning", subject="n2"}', values: "_ 1x60" }
      - { series: 'deposito_problems{job="depot", instance="n2", code="disk-full", severity="warning", subject="n2"}', values: "_ 1x60" }
      - { series: 'deposito_disk_free_bytes{job="depot", instance="n2", folder="data"}', values: "250000000x60" }
      - { series: 'deposito_disk_total_bytes{job="depot", instance="n2", folder="data"}', values: "1000000000x60" }
    alert_rule_test:
      - { eval_time: 50m, alertname: DepositoDiskFullInAWeek, exp_alerts: [] }
      - { eval_time: 5m, alertname: DepositoNodeFull, exp_alerts: [] }
      - eval_time: 20m
        alertname: DepositoNodeFull
        exp_alerts:
          - exp_labels: { severity: critical, job: depot, node: n2, subject: n2 }
            exp_annotations:
              summary: Node n2 accepts no new data.
              description: Its disk has less free space than limits.minFreeBytes. Free some space, or add a node.
              manual: "docs/problems.md#disk-full"
  - name: the cluster has no leader, and then no node can be scraped
    interval: 1m
    input_series:
      - { series: 'deposito_problems{job="depot", instance="n2", code="no-majority", severity="critical", subject="cluster"}', values: "1x12 stale" }
      - { series: 'deposito_problems{job="depot", instance="n1", code="no-leader", severity="critical", subject="cluster"}', values: "_ _ 1x10 stale" }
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
              manual: "docs/metrics.md#when-an-alert-fires"
      - eval_time: 30m
        alertname: DepositoNoMajority
        exp_alerts:
          - exp_labels: { severity: critical, job: depot }
            exp_annotations: *leaderless
  - name: the leader is lost during an upgrade, and a node that lists no problems is scraped
    interval: 1m
    input_series:
      - { series: 'deposito_raft_is_leader{job="depot", instance="n1"}', values: "0x10" }
    alert_rule_test:
      - eval_time: 5m
        alertname: DepositoNoMajority
        exp_alerts:
          - { exp_labels: { severity: critical, job: depot }, exp_annotations: *leaderless }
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
  - name: a node is away, and files have one replica left
    interval: 1m
    input_series:
      - { series: 'deposito_problems{job="depot", instance="n1", code="node-down", severity="warning", subject="n3"}', values: "_ 1x60" }
      - { series: 'deposito_problems{job="depot", instance="n1", code="files-at-risk", severity="warning", subject="cluster"}', values: "_ 1x60" }
      - { series: 'deposito_problems{job="depot", instance="n2", code="files-at-risk", severity="warning", subject="cluster"}', values: "_ 1x60" }
    alert_rule_test:
      - { eval_time: 5m, alertname: DepositoNodeAway, exp_alerts: [] }
      - eval_time: 20m
        alertname: DepositoNodeAway
        exp_alerts:
          - exp_labels: { severity: warning, job: depot, node: n3, subject: n3 }
            exp_annotations:
              summary: Node n3 is unreachable.
              description: Start the node, or replace it if it has failed permanently.
              manual: "docs/problems.md#node-down"
      - eval_time: 20m
        alertname: DepositoFilesAtRisk
        exp_alerts:
          - exp_labels: { severity: critical, job: depot, state: at-risk, code: files-at-risk }
            exp_annotations:
              summary: "Files are at risk or unreadable: files-at-risk."
              description: "`deposito status --files` lists the files and a remedy for each."
              manual: "docs/problems.md#files-at-risk"
  - name: a quorum that depends on one machine raises an alert
    interval: 5m
    input_series:
      - { series: 'deposito_problems{job="depot", instance="n1", code="no-spare-machine", severity="info", subject="cluster"}', values: "1x30" }
    alert_rule_test:
      - eval_time: 2h
        alertname: DepositoQuorumOnOneMachine
        exp_alerts:
          - exp_labels: { severity: warning, job: depot }
            exp_annotations:
              summary: The loss of one machine would stop the cluster.
              description: "`deposito status` names the machine. Start the voters that are down, or put the voters on different machines."
              manual: "docs/problems.md#no-spare-machine"
  - name: one repair finishes after two hours, and another never finishes
    interval: 5m
    input_series:
      - { series: 'deposito_problems{job="depot", instance="n1", code="files-short", severity="warning", subject="cluster"}', values: "1x24 stale 1x100" }
    alert_rule_test:
      - { eval_time: 7h, alertname: DepositoFilesShort, exp_alerts: [] }
      - eval_time: 9h
        alertname: DepositoFilesShort
        exp_alerts:
          - exp_labels: { severity: warning, job: depot }
            exp_annotations:
              summary: Files have lacked replicas or machines for hours.
              description: "`deposito status --files` lists the files. A node may be out of space, or the cluster may have too few nodes."
              manual: "docs/metrics.md#when-an-alert-fires"
  - name: a nearly full disk raises one alert without any trend, and so does the fastest filling of several
    interval: 1m
    input_series:
      - { series: 'deposito_problems{job="depot", instance="n4", code="disk-nearly-full", severity="warning", subject="n3", own="false"}', values: "1x200" }
      - { series: 'deposito_problems{job="depot", instance="store-3:9001", team="ops", code="disk-nearly-full", severity="warning", subject="n3", own="true"}', values: "1x200" }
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
              manual: "docs/problems.md#disk-nearly-full"
          - exp_labels: { severity: warning, job: depot, instance: n2 }
            exp_annotations:
              summary: The disk of n2 will be full within a week.
              description: *space
              manual: "docs/problems.md#disk-nearly-full"
          - exp_labels: { severity: warning, job: depot, instance: "store-3:9001" }
            exp_annotations:
              summary: The disk of store-3:9001 will be full within a week.
              description: *space
              manual: "docs/problems.md#disk-nearly-full"
  - name: a disk fills by 10 % a day, syncs take 200 ms, a certificate expires in a week, and the audit log cannot be written
    interval: 1m
    input_series:
      - { series: 'deposito_problems{job="depot", instance="n4", code="certificate-expiring", severity="warning", subject="n3", own="false"}', values: "1x200" }
      - { series: 'deposito_problems{job="depot", instance="store-3:9001", team="ops", code="certificate-expiring", severity="warning", subject="n3", own="true"}', values: "1x200" }
      - { series: 'deposito_problems{job="depot", instance="n4", code="audit-log-failing", severity="warning", subject="n3", own="false"}', values: "1x200" }
      - { series: 'deposito_problems{job="depot", instance="store-3:9001", team="ops", code="audit-log-failing", severity="warning", subject="n3", own="true"}', values: "1x200" }
      - { series: 'deposito_disk_free_bytes{job="depot", instance="n1", folder="data"}', values: "600-0.07x1100" }
      - { series: 'deposito_disk_total_bytes{job="depot", instance="n1", folder="data"}', values: "1000x1100" }
      - { series: 'deposito_log_sync_seconds_sum{job="depot", instance="n1"}', values: "0+12x200" }
      - { series: 'deposito_log_sync_seconds_count{job="depot", instance="n1"}', values: "0+60x200" }
    alert_rule_test:
      - eval_time: 18h
        alertname: DepositoDiskFullInAWeek
        exp_alerts:
          - exp_labels: { severity: warning, job: depot, instance: n1 }
            exp_annotations:
              summary: The disk of n1 will be full within a week.
              description: Free some space, or add a node.
              manual: "docs/problems.md#disk-nearly-full"
      - eval_time: 3h
        alertname: DepositoSlowSyncs
        exp_alerts:
          - exp_labels: { severity: warning, job: depot, instance: n1 }
            exp_annotations:
              summary: n1 takes 200ms for a synced write.
              description: Every change waits for a synced write on a majority of voters. Check for other load on this disk, or replace it.
              manual: "docs/metrics.md#when-an-alert-fires"
      - eval_time: 3h
        alertname: DepositoAuditLinesLost
        exp_alerts:
          - exp_labels: { severity: warning, job: depot, instance: "store-3:9001", team: ops, result: lost, subject: n3 }
            exp_annotations:
              summary: store-3:9001 cannot write its audit log.
              description: The node's log gives the cause. Events from this period are missing from the audit log.
              manual: "docs/problems.md#audit-log-failing"
      - eval_time: 3h
        alertname: DepositoCertificateEnds
        exp_alerts:
          - exp_labels: { severity: warning, job: depot, instance: "store-3:9001", team: ops, subject: n3 }
            exp_annotations:
              summary: The certificate of store-3:9001 expires soon, or has expired.
              description: Replace the file with a renewed certificate; the node reloads it automatically.
              manual: "docs/metrics.md#when-an-alert-fires"
  - name: the remote attic fails in every way, while cloud is only busy
    interval: 1m
    input_series:
      - { series: 'deposito_problems{job="depot", instance="n1", code="remote-failing", severity="warning", subject="attic"}', values: "1x200" }
      - { series: 'deposito_problems{job="depot", instance="n1", code="remote-damaged", severity="warning", subject="attic"}', values: "1x200" }
      - { series: 'deposito_problems{job="depot", instance="n1", code="remote-backup-failing", severity="warning", subject="attic"}', values: "1x200 stale" }
      - { series: 'deposito_problems{job="depot", instance="n1", code="remote-backup-late", severity="warning", subject="attic"}', values: "_x201 1x200" }
      - { series: 'deposito_remote_files{job="depot", instance="n1", remote="attic", state="present"}', values: "9 10x200" }
      - { series: 'deposito_remote_files{job="depot", instance="n1", remote="attic", state="backlog"}', values: "4x200" }
      - { series: 'deposito_remote_file_bytes{job="depot", instance="n1", remote="slow", state="backlog"}', values: "0+1000x500" }
      - { series: 'deposito_remote_file_bytes{job="depot", instance="n1", remote="import", state="backlog"}', values: "0x200 900000-1000x300" }
      - { series: 'deposito_remote_files{job="depot", instance="n1", remote="cloud", state="present"}', values: "10+5x200" }
      - { series: 'deposito_remote_files{job="depot", instance="n1", remote="cloud", state="backlog"}', values: "4x200" }
    alert_rule_test:
      - eval_time: 3h
        alertname: DepositoRemoteFailing
        exp_alerts:
          - exp_labels: { severity: warning, job: depot, remote: attic, subject: attic }
            exp_annotations:
              summary: The remote attic is unreachable, refuses access, is full or has another owner.
              description: Run `deposito status` for its last error. Uploads to it wait, and files that are only there may be unreadable.
              manual: "docs/problems.md#remote-failing"
      - eval_time: 3h
        alertname: DepositoRemoteBacklog
        exp_alerts:
          - exp_labels: { severity: warning, job: depot, remote: attic }
            exp_annotations:
              summary: No upload to the remote attic finishes, although files wait.
              description: Check `deposito status` for errors, and the remote's rate limit. The waiting files are only on the nodes.
              manual: "docs/metrics.md#when-an-alert-fires"
      - eval_time: 3h
        alertname: DepositoRemoteDamaged
        exp_alerts:
          - exp_labels: { severity: warning, job: depot, remote: attic, subject: attic }
            exp_annotations:
              summary: The remote attic has lost or damaged replicas.
              description: They are uploaded again from the nodes. Run `deposito remote verify` to check the others.
              manual: "docs/problems.md#remote-damaged"
      - eval_time: 6h
        alertname: DepositoRemoteBackupLate
        exp_alerts:
          - exp_labels: { severity: warning, job: depot, remote: attic, subject: attic }
            exp_annotations:
              summary: The metadata backup on the remote attic has been overdue for hours.
              description: A restore from it would lose the changes since its last backup. The leader's log gives the cause.
              manual: "docs/metrics.md#when-an-alert-fires"
      - eval_time: 3h
        alertname: DepositoRemoteBackupFailing
        exp_alerts:
          - exp_labels: { severity: warning, job: depot, remote: attic, subject: attic }
            exp_annotations:
              summary: Metadata backups to the remote attic start, but do not finish.
              description: A restore from it would lose the changes since its last backup. The leader's log gives the cause.
              manual: "docs/problems.md#remote-backup-failing"
      - eval_time: 7h30m
        alertname: DepositoRemoteFallingBehind
        exp_alerts:
          - exp_labels: { severity: warning, job: depot, remote: slow }
            exp_annotations:
              summary: The backlog of the remote slow has been growing for hours.
              description: Files arrive faster than they are uploaded. Check the remote's rate limit and the leader's bandwidth.
              manual: "docs/metrics.md#when-an-alert-fires"
  - name: webhooks that are behind, paused or losing events, beside a healthy one
    interval: 1m
    input_series:
      - { series: 'deposito_problems{job="depot", instance="n1", code="webhook-failing", severity="warning", subject="dead"}', values: "1x90" }
      - { series: 'deposito_problems{job="depot", instance="n1", code="webhook-failing", severity="warning", subject="well"}', values: "_x65 1x5" }
      - { series: 'deposito_problems{job="depot", instance="n1", code="webhook-full", severity="warning", subject="held"}', values: "_x69 1x20" }
      - { series: 'deposito_problems{job="depot", instance="n1", code="webhook-paused", severity="info", subject="held"}', values: "1x90" }
      - { series: 'deposito_webhook_lost_events_total{job="depot", webhook="well", cause="dropped"}', values: "3x90" }
      - { series: 'deposito_webhook_lost_events_total{job="depot", webhook="held", cause="dropped"}', values: "0+1x90" }
    alert_rule_test:
      - eval_time: 70m
        alertname: DepositoWebhookBehind
        exp_alerts:
          - exp_labels: { severity: warning, job: depot, webhook: dead, subject: dead }
            exp_annotations:
              summary: Events for the webhook dead are piling up.
              description: Run `deposito webhook ls` for its last error. At the backlog's limit, new events are dropped.
              manual: "docs/metrics.md#when-an-alert-fires"
          - exp_labels: { severity: warning, job: depot, webhook: held, subject: held }
            exp_annotations:
              summary: Events for the webhook held are piling up.
              description: Run `deposito webhook ls` for its last error. At the backlog's limit, new events are dropped.
              manual: "docs/metrics.md#when-an-alert-fires"
      - eval_time: 70m
        alertname: DepositoWebhookPaused
        exp_alerts:
          - exp_labels: { severity: warning, job: depot, webhook: held, subject: held }
            exp_annotations:
              summary: The webhook held is paused.
              description: Run `deposito webhook ls` for the cause, and `deposito webhook resume` to send the waiting events.
              manual: "docs/metrics.md#when-an-alert-fires"
      - eval_time: 70m
        alertname: DepositoEventsLost
        exp_alerts:
          - exp_labels: { severity: critical, job: depot, webhook: held, cause: dropped }
            exp_annotations:
              summary: "The webhook held has lost events: dropped."
              description: Its receiver has missed changes. The leader's log names the events that were given up.
              manual: "docs/metrics.md#when-an-alert-fires"
  - name: a problem without an alert of its own fires the general one, unless it is only information
    interval: 1m
    input_series:
      - { series: 'deposito_problems{job="depot", instance="n1", code="writes-fail", severity="critical", subject="cluster"}', values: "1x20" }
      - { series: 'deposito_problems{job="depot", instance="n2", code="writes-fail", severity="critical", subject="cluster"}', values: "1x20" }
      - { series: 'deposito_problems{job="depot", instance="n1", code="public-writes", severity="info", subject="cluster"}', values: "2x20" }
      - { series: 'deposito_problems{job="depot", instance="n1", code="node-down", severity="warning", subject="n3"}', values: "1x20" }
    alert_rule_test:
      - { eval_time: 4m, alertname: DepositoProblem, exp_alerts: [] }
      - eval_time: 10m
        alertname: DepositoProblem
        exp_alerts:
          - exp_labels: { severity: critical, job: depot, code: writes-fail, subject: cluster }
            exp_annotations:
              summary: "cluster: writes-fail"
              description: Run `deposito status` with the admin token for the details and the next step.
              manual: "docs/problems.md#writes-fail"
