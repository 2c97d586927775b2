# Each alert is silent at first, and then fires: promtool test rules monitoring/alerts_test.yml
# runbook_url has only its anchor where a test has no series `up`. tests/tidy/test_monitoring.py tests the kinds of stator_problems.
rule_files: [alerts.yml]
tests:
  - interval: 1m
    input_series:
      - series: 'up{job="stator",instance="a"}'
        values: 1 1 0 1 1 0x5
      - series: 'up{job="stator",instance="b"}'
        values: 1x10
      - series: 'up{job="web",instance="c"}'
        values: 0x10
    alert_rule_test:
      - {eval_time: 2m, alertname: StatorNodeDown}
      - {eval_time: 4m, alertname: StatorNodeDown}
      - eval_time: 7m
        alertname: StatorNodeDown
        exp_alerts:
          - exp_labels: {severity: critical, job: stator, instance: a}
            exp_annotations:
              summary: Prometheus cannot reach a
              runbook: docs/runbook.md#statornodedown
              runbook_url: http://b/console/runbook.html#statornodedown

  - interval: 1m
    input_series:
      - series: 'stator_cluster_nodes{job="stator",instance="a"}'
        values: 3x20
      - series: 'stator_cluster_nodes_connected{job="stator",instance="a"}'
        values: 3 2 2 3 2x16
    alert_rule_test:
      - {eval_time: 2m, alertname: StatorNodeDisconnected}
      - {eval_time: 7m, alertname: StatorNodeDisconnected}
      - eval_time: 10m
        alertname: StatorNodeDisconnected
        exp_alerts:
          - exp_labels: {severity: warning, job: stator}
            exp_annotations:
              summary: Some nodes of the cluster cannot reach each other
              runbook: docs/runbook.md#statornodedisconnected
              runbook_url: "#statornodedisconnected"

  - interval: 1m
    input_series:
      - series: 'stator_peer_relayed{job="stator",instance="a",peer="2"}'
        values: 0x10
      - series: 'stator_peer_relayed{job="stator",instance="a",peer="3"}'
        values: 0 1 0 1x7
      - series: 'stator_problems{job="stator",instance="a",kind="link_broken"}'
        values: 0 1 0 1x7
    alert_rule_test:
      - {eval_time: 2m, alertname: StatorLinkBroken}
      - eval_time: 5m
        alertname: StatorLinkBroken
        exp_alerts:
          - exp_labels: {severity: warning, job: stator, instance: a, peer: "3"}
            exp_annotations:
              summary: The link between a and node 3 is broken or loses packets
              runbook: docs/runbook.md#statorlinkbroken
              runbook_url: "#statorlinkbroken"

  # One isolated node is not a lost majority.
  - interval: 1m
    input_series:
      - series: 'stator_cluster_has_majority{job="stator",instance="a"}'
        values: 0x10
      - series: 'stator_cluster_has_majority{job="stator",instance="b"}'
        values: 1x4 0x5
    alert_rule_test:
      - {eval_time: 4m, alertname: StatorMajorityLost}
      - eval_time: 7m
        alertname: StatorMajorityLost
        exp_alerts:
          - exp_labels: {severity: critical, job: stator}
            exp_annotations:
              summary: The cluster has no majority and cannot serve requests
              runbook: docs/runbook.md#statormajoritylost
              runbook_url: "#statormajoritylost"

  # No node is left to say so. The annotations are not compared, because runbook_url may name either node.
  - interval: 1m
    input_series:
      - series: 'up{job="stator",instance="a"}'
        values: 0x10
      - series: 'up{job="stator",instance="b"}'
        values: 1x4 0x5
    alert_rule_test:
      - {eval_time: 4m, alertname: StatorMajorityLost}
    promql_expr_test:
      - expr: count(ALERTS{alertname="StatorMajorityLost",alertstate="firing",job="stator"})
        eval_time: 7m
        exp_samples: [{labels: "{}", value: 1}]

  # With one node, the link is certain even though that node is down.
  - interval: 1m
    input_series:
      - series: 'up{job="stator",instance="a"}'
        values: 1x4 0x5
    alert_rule_test:
      - eval_time: 7m
        alertname: StatorMajorityLost
        exp_alerts:
          - exp_labels: {severity: critical, job: stator}
            exp_annotations:
              summary: The cluster has no majority and cannot serve requests
              runbook: docs/runbook.md#statormajoritylost
              runbook_url: http://a/console/runbook.html#statormajoritylost

  - interval: 1m
    input_series:
      - series: 'stator_partitions_leaderless{job="stator",instance="a"}'
        values: 9x10
      - series: 'stator_partitions_leaderless{job="stator",instance="b"}'
        values: 0 2 0 0 0 2x5
      - series: 'stator_partitions_leaderless{job="stator",instance="not-joined"}'
        values: 0x10
      - series: 'stator_problems{job="stator",instance="not-joined",kind="not_serving"}'
        values: 1x10
    alert_rule_test:
      - {eval_time: 1m, alertname: StatorPartitionsWithoutLeader}
      - {eval_time: 4m, alertname: StatorPartitionsWithoutLeader}
      - eval_time: 8m
        alertname: StatorPartitionsWithoutLeader
        exp_alerts:
          - exp_labels: {severity: critical, job: stator}
            exp_annotations:
              summary: Some partitions have no leader, so their items are unavailable
              runbook: docs/runbook.md#statorpartitionswithoutleader
              runbook_url: "#statorpartitionswithoutleader"

  - interval: 1m
    input_series:
      - series: 'stator_partitions_under_replicated{job="stator",instance="a"}'
        values: 0x30
      - series: 'stator_partitions_under_replicated{job="stator",instance="b"}'
        values: 4x5 0 4x23
    alert_rule_test:
      - {eval_time: 5m, alertname: StatorUnderReplicated}
      - {eval_time: 15m, alertname: StatorUnderReplicated}
      - eval_time: 18m
        alertname: StatorUnderReplicated
        exp_alerts:
          - exp_labels: {severity: warning, job: stator}
            exp_annotations:
              summary: Some partitions have fewer up-to-date replicas than they should
              runbook: docs/runbook.md#statorunderreplicated
              runbook_url: "#statorunderreplicated"

  - interval: 1m
    input_series:
      - series: 'stator_leader_changes_total{job="stator",instance="a"}'
        values: 0 0 500x20 500+2x30
    alert_rule_test:
      - {eval_time: 5m, alertname: StatorFrequentElections}
      - {eval_time: 20m, alertname: StatorFrequentElections}
      - eval_time: 45m
        alertname: StatorFrequentElections
        exp_alerts:
          - exp_labels: {severity: warning, job: stator}
            exp_annotations:
              summary: Leaders have kept changing for 15 minutes
              runbook: docs/runbook.md#statorfrequentelections
              runbook_url: "#statorfrequentelections"

  - interval: 1m
    input_series:
      - series: 'stator_clock_astray{job="stator",instance="a"}'
        values: 0 1 0 0 1x6
    alert_rule_test:
      - {eval_time: 1m, alertname: StatorClockAstray}
      - {eval_time: 3m, alertname: StatorClockAstray}
      - eval_time: 7m
        alertname: StatorClockAstray
        exp_alerts:
          - exp_labels: {severity: warning, job: stator, instance: a}
            exp_annotations:
              summary: The clock of a is more than a second off
              runbook: docs/runbook.md#statorclockastray
              runbook_url: "#statorclockastray"

  - interval: 1m
    input_series:
      - series: 'stator_certificate_expiry_timestamp_seconds{job="stator",instance="a",use="api"}'
        values: 1209900x10
    alert_rule_test:
      - {eval_time: 4m, alertname: StatorCertificateExpiring}
      - eval_time: 6m
        alertname: StatorCertificateExpiring
        exp_alerts:
          - exp_labels: {severity: warning, job: stator, instance: a, use: api}
            exp_annotations:
              summary: The api certificate of a expires within 14 days
              runbook: docs/runbook.md#statorcertificateexpiring
              runbook_url: "#statorcertificateexpiring"

  # Clients' own errors do not count.
  - interval: 1m
    input_series:
      - series: 'stator_requests_total{job="stator",instance="a",operation="PutItem"}'
        values: 0+1000x50
      - series: 'stator_request_errors_total{job="stator",instance="a",operation="PutItem",class="user"}'
        values: 0+500x50
      - series: 'stator_request_errors_total{job="stator",instance="a",operation="PutItem",class="system"}'
        values: 0+5x20 100+50x29
    alert_rule_test:
      - {eval_time: 20m, alertname: StatorServerErrors}
      - eval_time: 40m
        alertname: StatorServerErrors
        exp_alerts:
          - exp_labels: {severity: critical, job: stator}
            exp_annotations:
              summary: More than 1 % of requests fail with a server error
              runbook: docs/runbook.md#statorservererrors
              runbook_url: "#statorservererrors"

  - interval: 1m
    input_series:
      - series: 'stator_request_duration_seconds_bucket{job="stator",instance="a",operation="GetItem",le="0.1"}'
        values: 0+100x20 2000+50x30
      - series: 'stator_request_duration_seconds_bucket{job="stator",instance="a",operation="GetItem",le="2.5"}'
        values: 0+100x51
      - series: 'stator_request_duration_seconds_bucket{job="stator",instance="a",operation="GetItem",le="+Inf"}'
        values: 0+100x51
    alert_rule_test:
      - {eval_time: 20m, alertname: StatorHighLatency}
      - eval_time: 40m
        alertname: StatorHighLatency
        exp_alerts:
          - exp_labels: {severity: warning, job: stator, operation: GetItem}
            exp_annotations:
              summary: The 99th percentile of GetItem is above 500 ms
              runbook: docs/runbook.md#statorhighlatency
              runbook_url: "#statorhighlatency"

  - interval: 1m
    input_series:
      - series: 'stator_log_fsync_duration_seconds_bucket{job="stator",instance="a",le="0.01"}'
        values: 0+100x20 2000+50x30
      - series: 'stator_log_fsync_duration_seconds_bucket{job="stator",instance="a",le="1"}'
        values: 0+100x51
      - series: 'stator_log_fsync_duration_seconds_bucket{job="stator",instance="a",le="+Inf"}'
        values: 0+100x51
    alert_rule_test:
      - {eval_time: 20m, alertname: StatorSlowSync}
      - eval_time: 40m
        alertname: StatorSlowSync
        exp_alerts:
          - exp_labels: {severity: warning, job: stator, instance: a}
            exp_annotations:
              summary: The 99th percentile of disk syncs on a is above 250 ms
              runbook: docs/runbook.md#statorslowsync
              runbook_url: "#statorslowsync"

  - interval: 1m
    input_series:
      - series: 'stator_disk_size_bytes{job="stator",instance="a"}'
        values: 1000x20
      - series: 'stator_disk_reserve_bytes{job="stator",instance="a"}'
        values: 50x20
      - series: 'stator_disk_free_bytes{job="stator",instance="a"}'
        values: 160x9 140x10
    alert_rule_test:
      - {eval_time: 9m, alertname: StatorDiskSpaceLow}
      - eval_time: 16m
        alertname: StatorDiskSpaceLow
        exp_alerts:
          - exp_labels: {severity: warning, job: stator, instance: a}
            exp_annotations:
              summary: Less than 10 % of the disk of a is left above the reserve
              runbook: docs/runbook.md#statordiskspacelow
              runbook_url: "#statordiskspacelow"

  - interval: 1m
    input_series:
      - series: 'stator_disk_full{job="stator",instance="a"}'
        values: 0 0 1
    alert_rule_test:
      - {eval_time: 1m, alertname: StatorDiskFull}
      - eval_time: 2m
        alertname: StatorDiskFull
        exp_alerts:
          - exp_labels: {severity: critical, job: stator, instance: a}
            exp_annotations:
              summary: a refuses writes because its disk is full
              runbook: docs/runbook.md#statordiskfull
              runbook_url: "#statordiskfull"

  - interval: 1m
    input_series:
      - series: 'stator_storage_damage_total{job="stator",instance="a"}'
        values: 0x4 1x80
    alert_rule_test:
      - {eval_time: 4m, alertname: StatorStorageDamaged}
      - eval_time: 6m
        alertname: StatorStorageDamaged
        exp_alerts:
          - exp_labels: {severity: critical, job: stator, instance: a}
            exp_annotations:
              summary: a found damaged data on its disk; its log names the file
              runbook: docs/runbook.md#statorstoragedamaged
              runbook_url: "#statorstoragedamaged"
      - {eval_time: 80m, alertname: StatorStorageDamaged}

  # Found during the start.
  - interval: 1m
    input_series:
      - series: 'stator_storage_damage_total{job="stator",instance="a"}'
        values: 1x80
      - series: 'process_start_time_seconds{job="stator",instance="a"}'
        values: 0x80
    alert_rule_test:
      - eval_time: 1m
        alertname: StatorStorageDamaged
        exp_alerts:
          - exp_labels: {severity: critical, job: stator, instance: a}
            exp_annotations:
              summary: a found damaged data on its disk; its log names the file
              runbook: docs/runbook.md#statorstoragedamaged
              runbook_url: "#statorstoragedamaged"
      - {eval_time: 70m, alertname: StatorStorageDamaged}

  - interval: 1m
    input_series:
      - series: 'stator_stream_group_lag_seconds{job="stator",instance="a",table="orders",group="search",kind="trigger"}'
        values: 0+60x8 stale
      - series: 'stator_stream_group_lag_seconds{job="stator",instance="b",table="orders",group="search",kind="trigger"}'
        values: _x9 540+60x10
      - series: 'stator_stream_group_lag_seconds{job="stator",instance="a",table="orders",group="search",kind="group"}'
        values: 0x20
    alert_rule_test:
      - {eval_time: 5m, alertname: StatorConsumerLag}
      - eval_time: 12m
        alertname: StatorConsumerLag
        exp_alerts:
          - exp_labels: {severity: warning, job: stator, table: orders, group: search, kind: trigger}
            exp_annotations:
              summary: The trigger search of table orders is more than 5 minutes behind
              runbook: docs/runbook.md#statorconsumerlag
              runbook_url: "#statorconsumerlag"

  # An old loss does not fire when another node takes over the measuring; a new one does.
  - interval: 1m
    input_series:
      - series: 'stator_stream_group_dropped_records_total{job="stator",instance="a",table="orders",group="search",kind="trigger"}'
        values: 3x100 stale
      - series: 'stator_stream_group_dropped_records_total{job="stator",instance="b",table="orders",group="search",kind="trigger"}'
        values: _x102 3x20 8x40
    alert_rule_test:
      - {eval_time: 110m, alertname: StatorRecordsDropped}
      - {eval_time: 122m, alertname: StatorRecordsDropped}
      - eval_time: 125m
        alertname: StatorRecordsDropped
        exp_alerts:
          - exp_labels: {severity: critical, job: stator, table: orders, group: search, kind: trigger}
            exp_annotations:
              summary: The trigger search of table orders gave up records
              runbook: docs/runbook.md#statorrecordsdropped
              runbook_url: "#statorrecordsdropped"
      - {eval_time: 160m, alertname: StatorRecordsDropped}

  # The first measurement already has a loss.
  - interval: 1m
    input_series:
      - series: 'stator_stream_group_dropped_records_total{job="stator",instance="a",table="orders",group="search",kind="trigger"}'
        values: _x10 5x40
    alert_rule_test:
      - {eval_time: 5m, alertname: StatorRecordsDropped}
      - eval_time: 12m
        alertname: StatorRecordsDropped
        exp_alerts:
          - exp_labels: {severity: critical, job: stator, table: orders, group: search, kind: trigger}
            exp_annotations:
              summary: The trigger search of table orders gave up records
              runbook: docs/runbook.md#statorrecordsdropped
              runbook_url: "#statorrecordsdropped"
      - {eval_time: 40m, alertname: StatorRecordsDropped}

  # An old loss does not fire when another node takes over the measuring; a new one does.
  - interval: 1m
    input_series:
      - series: 'stator_stream_group_gaps_total{job="stator",instance="a",table="orders",group="search",kind="trigger"}'
        values: 3x100 stale
      - series: 'stator_stream_group_gaps_total{job="stator",instance="b",table="orders",group="search",kind="trigger"}'
        values: _x102 3x20 8x40
    alert_rule_test:
      - {eval_time: 110m, alertname: StatorRecordsTrimmed}
      - {eval_time: 122m, alertname: StatorRecordsTrimmed}
      - eval_time: 125m
        alertname: StatorRecordsTrimmed
        exp_alerts:
          - exp_labels: {severity: critical, job: stator, table: orders, group: search, kind: trigger}
            exp_annotations:
              summary: Records were trimmed before the trigger search of table orders read them
              runbook: docs/runbook.md#statorrecordstrimmed
              runbook_url: "#statorrecordstrimmed"
      - {eval_time: 160m, alertname: StatorRecordsTrimmed}

  # The first measurement already has a loss.
  - interval: 1m
    input_series:
      - series: 'stator_stream_group_gaps_total{job="stator",instance="a",table="orders",group="search",kind="trigger"}'
        values: _x10 5x40
    alert_rule_test:
      - {eval_time: 5m, alertname: StatorRecordsTrimmed}
      - eval_time: 12m
        alertname: StatorRecordsTrimmed
        exp_alerts:
          - exp_labels: {severity: critical, job: stator, table: orders, group: search, kind: trigger}
            exp_annotations:
              summary: Records were trimmed before the trigger search of table orders read them
              runbook: docs/runbook.md#statorrecordstrimmed
              runbook_url: "#statorrecordstrimmed"
      - {eval_time: 40m, alertname: StatorRecordsTrimmed}

  - interval: 1m
    input_series:
      - series: 'stator_index_lag_seconds{job="stator",instance="a"}'
        values: 0+60x20
    alert_rule_test:
      - {eval_time: 5m, alertname: StatorIndexLag}
      - {eval_time: 10m, alertname: StatorIndexLag}
      - eval_time: 12m
        alertname: StatorIndexLag
        exp_alerts:
          - exp_labels: {severity: warning, job: stator, instance: a}
            exp_annotations:
              summary: A global index is more than 5 minutes behind on a
              runbook: docs/runbook.md#statorindexlag
              runbook_url: "#statorindexlag"

  - interval: 1m
    input_series:
      - series: 'stator_archive_lag_seconds{job="stator",instance="a"}'
        values: 0+60x20
    alert_rule_test:
      - {eval_time: 10m, alertname: StatorArchiveLag}
      - {eval_time: 15m, alertname: StatorArchiveLag}
      - eval_time: 17m
        alertname: StatorArchiveLag
        exp_alerts:
          - exp_labels: {severity: warning, job: stator, instance: a}
            exp_annotations:
              summary: The archive is more than 10 minutes behind on a
              runbook: docs/runbook.md#statorarchivelag
              runbook_url: "#statorarchivelag"

  - interval: 1m
    input_series:
      - series: 'stator_region_lag_seconds{job="stator",instance="a",table="orders",peer_region="eu-west-1"}'
        values: 0+60x20
    alert_rule_test:
      - {eval_time: 5m, alertname: StatorRegionLag}
      - {eval_time: 10m, alertname: StatorRegionLag}
      - eval_time: 12m
        alertname: StatorRegionLag
        exp_alerts:
          - exp_labels: {severity: warning, job: stator, table: orders, peer_region: eu-west-1}
            exp_annotations:
              summary: Region eu-west-1 is more than 5 minutes behind on table orders
              runbook: docs/runbook.md#statorregionlag
              runbook_url: "#statorregionlag"

  - interval: 1m
    input_series:
      - series: 'stator_region_floor_age_seconds{job="stator",instance="a",table="orders"}'
        values: 10+60x40
      - series: 'stator_region_clock_skew_seconds{job="stator",instance="a",peer_region="eu-west-1"}'
        values: 0.5x9 -2x10
    alert_rule_test:
      - {eval_time: 29m, alertname: StatorRegionFloorStalled}
      - eval_time: 37m
        alertname: StatorRegionFloorStalled
        exp_alerts:
          - exp_labels: {severity: warning, job: stator, table: orders}
            exp_annotations:
              summary: Table orders has kept its tombstones and expired items for more than 30 minutes
              runbook: docs/runbook.md#statorregionfloorstalled
              runbook_url: "#statorregionfloorstalled"
      - {eval_time: 9m, alertname: StatorRegionClockSkew}
      - eval_time: 17m
        alertname: StatorRegionClockSkew
        exp_alerts:
          - exp_labels: {severity: warning, job: stator, peer_region: eu-west-1}
            exp_annotations:
              summary: The clocks of region eu-west-1 differ from this region's by more than a second
              runbook: docs/runbook.md#statorregionclockskew
              runbook_url: "#statorregionclockskew"

  - interval: 1m
    input_series:
      - series: 'stator_region_stamps_ahead_seconds{job="stator",instance="a",table="orders"}'
        values: 0x4 3600x5
      - series: 'stator_region_replica_damaged{job="stator",instance="a",table="orders",replica_region="eu-west-1"}'
        values: _x5 1x5
    alert_rule_test:
      - {eval_time: 4m, alertname: StatorRegionStampsAhead}
      - eval_time: 8m
        alertname: StatorRegionStampsAhead
        exp_alerts:
          - exp_labels: {severity: warning, job: stator, table: orders}
            exp_annotations:
              summary: Writes to table orders are stamped ahead of the clock, so an earlier write may win a conflict
              runbook: docs/runbook.md#statorregionstampsahead
              runbook_url: "#statorregionstampsahead"
      - {eval_time: 4m, alertname: StatorRegionReplicaDamaged}
      - eval_time: 8m
        alertname: StatorRegionReplicaDamaged
        exp_alerts:
          - exp_labels: {severity: critical, job: stator, table: orders, replica_region: eu-west-1}
            exp_annotations:
              summary: The replica of table orders in eu-west-1 is damaged and serves no items
              runbook: docs/runbook.md#statorregionreplicadamaged
              runbook_url: "#statorregionreplicadamaged"

  - interval: 1m
    input_series:
      - series: 'stator_journal_entries{job="stator",instance="a",table="seats"}'
        values: 0+60000x20
      - series: 'stator_journal_entries{job="stator",instance="a",table="busy"}'
        values: 2000x20
    alert_rule_test:
      - {eval_time: 8m, alertname: StatorJournalGrowing}
      - eval_time: 15m
        alertname: StatorJournalGrowing
        exp_alerts:
          - exp_labels: {severity: warning, job: stator, table: seats}
            exp_annotations:
              summary: The journal of table seats keeps more than 100,000 writes that a region has not applied
              runbook: docs/runbook.md#statorjournalgrowing
              runbook_url: "#statorjournalgrowing"

  - interval: 1m
    input_series:
      - series: 'stator_jobs{job="stator",instance="a",kind="backup",state="retrying"}'
        values: 0 1 0x8 1x4 0 1x15
    alert_rule_test:
      - {eval_time: 3m, alertname: StatorJobFailing}
      - {eval_time: 12m, alertname: StatorJobFailing}
      - eval_time: 22m
        alertname: StatorJobFailing
        exp_alerts:
          - exp_labels: {severity: warning, job: stator, instance: a, kind: backup}
            exp_annotations:
              summary: A backup job on a has kept failing for 10 minutes
              runbook: docs/runbook.md#statorjobfailing
              runbook_url: "#statorjobfailing"

  - interval: 1m
    input_series:
      - series: 'stator_audit_dropped_total{job="stator",instance="a",reason="write_failed"}'
        values: 0x5 40x20
    alert_rule_test:
      - {eval_time: 4m, alertname: StatorAuditDropping}
      - eval_time: 8m
        alertname: StatorAuditDropping
        exp_alerts:
          - exp_labels: {severity: warning, job: stator, instance: a, reason: write_failed}
            exp_annotations:
              summary: "The audit log of a drops events: write_failed"
              runbook: docs/runbook.md#statorauditdropping
              runbook_url: "#statorauditdropping"
      - {eval_time: 20m, alertname: StatorAuditDropping}

  # A pod that comes back with another address is not missing. Later one node goes, and then the other.
  - interval: 1m
    input_series:
      - series: 'up{job="stator",instance="a"}'
        values: 1x20 stale
      - series: 'stator_cluster_nodes{job="stator",instance="a"}'
        values: 2x20 stale
      - series: 'up{job="stator",instance="b"}'
        values: 1 1 stale
      - series: 'up{job="stator",instance="c"}'
        values: _ _ _ 0x7 stale
    alert_rule_test:
      - {eval_time: 10m, alertname: StatorTargetsMissing}
      - eval_time: 18m
        alertname: StatorTargetsMissing
        exp_alerts:
          - exp_labels: {severity: critical, job: stator}
            exp_annotations:
              summary: Nodes are missing from Prometheus' targets, so nothing watches them
              runbook: docs/runbook.md#statortargetsmissing
              runbook_url: "http://a/console/runbook.html#statortargetsmissing"
    promql_expr_test:
      - expr: count(ALERTS{alertname="StatorTargetsMissing",alertstate="firing",job="stator"})
        eval_time: 1h
        exp_samples: [{labels: "{}", value: 1}]

  - interval: 1m
    input_series:
      - series: 'up{job="web",instance="c"}'
        values: 1x10
    alert_rule_test:
      - eval_time: 6m
        alertname: StatorTargetsMissing
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations:
              summary: Nodes are missing from Prometheus' targets, so nothing watches them
              runbook: docs/runbook.md#statortargetsmissing
              runbook_url: "#statortargetsmissing"
