# For `promtool test rules`. Each test has a time at which nothing may fire, and one at which exactly the listed alerts fire.
rule_files: [../../../packaging/prometheus-alerts.yml]
tests:
  - name: the controller fails over, and is then lost
    interval: 1m
    input_series:
      - {series: 'kafka_controller_kafkacontroller_activecontrollercount{job="c",instance="a"}', values: 1 1 0x10}
      - {series: 'kafka_controller_kafkacontroller_activecontrollercount{job="c",instance="b"}', values: 0 0 0 1 1 0x7}
      - {series: 'kafka_controller_kafkacontroller_activecontrollercount{job="other",instance="z"}', values: 1x12}
    promql_expr_test:
      - {eval_time: 2m, expr: &firing 'count by (alertname, job, instance) (ALERTS{alertstate="firing"})', exp_samples: []}
      - {eval_time: 4m, expr: *firing, exp_samples: []}
      - eval_time: 7m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="MoldauNoActiveController",job="c"}', value: 1}

  - name: a disk fills
    interval: 1m
    input_series:
      - {series: 'moldau_disk_total_bytes{job="c",instance="a",directory="/d"}', values: 1000x20}
      - {series: 'moldau_disk_reserve_bytes{job="c",instance="a",directory="/d"}', values: 10x20}
      - {series: 'moldau_disk_free_bytes{job="c",instance="a",directory="/d"}', values: 500 100x9 9x9}
      - {series: 'moldau_disk_deleted_topics_bytes{job="c",instance="a",directory="/d"}', values: 0x20}
      - {series: 'moldau_disk_total_bytes{job="c",instance="b",directory="/d"}', values: 1000x20}
      - {series: 'moldau_disk_reserve_bytes{job="c",instance="b",directory="/d"}', values: 10x20}
      - {series: 'moldau_disk_free_bytes{job="c",instance="b",directory="/d"}', values: 20x20}
      - {series: 'moldau_disk_deleted_topics_bytes{job="c",instance="b",directory="/d"}', values: 500x20}
    promql_expr_test:
      - {eval_time: 4m, expr: *firing, exp_samples: []}
      - eval_time: 8m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="MoldauDiskSpaceLow",job="c",instance="a"}', value: 1}
      - eval_time: 14m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="MoldauDiskFull",job="c",instance="a"}', value: 1}

  - name: partitions lose their replicas
    interval: 1m
    input_series:
      - {series: 'kafka_controller_kafkacontroller_offlinepartitionscount{job="c",instance="a"}', values: 0 2x10}
      - {series: 'kafka_server_replicamanager_underminisrpartitioncount{job="c",instance="a"}', values: 0 2x10}
    promql_expr_test:
      - {eval_time: 1m, expr: *firing, exp_samples: []}
      - eval_time: 3m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="MoldauPartitionsOffline",job="c"}', value: 1}
          - {labels: '{alertname="MoldauPartitionsUnderMinIsr",job="c"}', value: 1}

  - name: a failover resets the counter, then an election is unclean
    interval: 1m
    input_series:
      - {series: 'kafka_controller_controllerstats_uncleanleaderelections_total{job="c",instance="a"}', values: 3 3 0x10}
      - {series: 'kafka_controller_controllerstats_uncleanleaderelections_total{job="c",instance="b"}', values: 0x4 1x30}
    promql_expr_test:
      - {eval_time: 4m, expr: *firing, exp_samples: []}
      - {eval_time: 25m, expr: *firing, exp_samples: []}
      - eval_time: 6m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="MoldauUncleanLeaderElection",job="c"}', value: 1}

  - name: one certificate reaches its last 14 days, another has expired
    interval: 1m
    input_series:
      - {series: 'moldau_tls_certificate_expiry_timestamp_seconds{job="c",instance="a",listener="SSL"}', values: 1209900x10}
      - {series: 'moldau_tls_certificate_expiry_timestamp_seconds{job="c",instance="b",listener="SSL"}', values: _x5 60x5}
    promql_expr_test:
      - {eval_time: 4m, expr: *firing, exp_samples: []}
      - eval_time: 7m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="MoldauCertificateExpiring",job="c",instance="a"}', value: 1}
          - {labels: '{alertname="MoldauCertificateExpiryImminent",job="c",instance="b"}', value: 1}

  - name: a disk fails
    interval: 1m
    input_series:
      - {series: 'moldau_degraded_brokers{job="c",instance="a"}', values: 0 1x5}
      - {series: 'moldau_lane_stalled{job="c",instance="b",lane="1"}', values: 0 1x5}
      - {series: 'kafka_log_logmanager_offlinelogdirectorycount{job="c",instance="a"}', values: 0 0 1x5}
      - {series: 'kafka_server_replicamanager_offlinereplicacount{job="c",instance="a"}', values: 0 0 7x5}
    promql_expr_test:
      - {eval_time: 1m, expr: *firing, exp_samples: []}
      - eval_time: 4m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="MoldauLogDirectoryOffline",job="c",instance="a"}', value: 1}
          - {labels: '{alertname="MoldauBrokerDegraded",job="c"}', value: 1}
          - {labels: '{alertname="MoldauLaneStalled",job="c",instance="b"}', value: 1}
          - {labels: '{alertname="MoldauReplicasOffline",job="c",instance="a"}', value: 1}

  - name: one disk fills up, another broker refuses a single request
    interval: 1m
    input_series:
      - {series: 'kafka_server_brokertopicmetrics_failedproducerequests_total{job="c",instance="a"}', values: 0 0+10x20}
      - {series: 'kafka_server_brokertopicmetrics_failedproducerequests_total{job="c",instance="b"}', values: 0 0 1x20}
    promql_expr_test:
      - {eval_time: 4m, expr: *firing, exp_samples: []}
      - eval_time: 9m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="MoldauProduceFailing",job="c",instance="a"}', value: 1}

  - name: a broker restarts, and later stays down; another job is not ours
    interval: 1m
    input_series:
      - {series: 'up{job="c",instance="a"}', values: 1 0 0 0 1 0x30}
      - {series: 'moldau_ready{job="c",instance="a"}', values: 1 stale _ _ 1 stale}
      - {series: 'kafka_controller_kafkacontroller_activecontrollercount{job="c",instance="b"}', values: 1x34}
      - {series: 'up{job="other",instance="z"}', values: 0x30}
      - {series: 'kafka_controller_kafkacontroller_fencedbrokercount{job="c",instance="b"}', values: 0 1 1 1 0 1x30}
      - {series: 'kafka_server_replicamanager_underreplicatedpartitions{job="c",instance="b"}', values: 0 9 9 9 0 9x30}
    promql_expr_test:
      - {eval_time: 3m, expr: *firing, exp_samples: []}
      - {eval_time: 9m, expr: *firing, exp_samples: []}
      - eval_time: 20m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="MoldauNodeDown",job="c",instance="a"}', value: 1}
          - {labels: '{alertname="MoldauBrokerFenced",job="c"}', value: 1}
          - {labels: '{alertname="MoldauPartitionsUnderReplicated",job="c"}', value: 1}

  - name: a node does not finish starting
    interval: 1m
    input_series:
      - {series: 'moldau_ready{job="c",instance="a"}', values: 0x40}
      - {series: 'kafka_controller_kafkacontroller_placeholderreplicacount{job="c",instance="b"}', values: 3x40}
      - {series: 'kafka_server_replicamanager_underreplicatedpartitions{job="c",instance="b"}', values: 3x40}
      - {series: 'moldau_partitions_lacking_only_placeholders{job="c",instance="b"}', values: 3x40}
    promql_expr_test:
      - {eval_time: 14m, expr: *firing, exp_samples: []}
      - eval_time: 31m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="MoldauNodeNotReady",job="c",instance="a"}', value: 1}
          - {labels: '{alertname="MoldauPlaceholderReplicas",job="c"}', value: 1}

  - name: one node is a moment behind, another stops following
    interval: 1m
    input_series:
      - {series: 'kafka_server_raftmetrics_high_watermark{job="c",instance="a"}', values: 100+100x20}
      - {series: 'kafka_server_raftmetrics_high_watermark{job="c",instance="b"}', values: 90+100x20}
      - {series: 'kafka_server_raftmetrics_high_watermark{job="c",instance="d"}', values: 100+100x5 600x15}
    promql_expr_test:
      - {eval_time: 6m, expr: *firing, exp_samples: []}
      - eval_time: 15m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="MoldauMetadataStale",job="c",instance="d"}', value: 1}

  - name: resources run out; another program is not ours
    interval: 1m
    input_series:
      - {series: 'moldau_ready{job="c",instance="a"}', values: 1x20}
      - {series: 'process_open_fds{job="c",instance="a"}', values: 50x4 95x15}
      - {series: 'process_max_fds{job="c",instance="a"}', values: 100x20}
      - {series: 'process_open_fds{job="other",instance="z"}', values: 95x20}
      - {series: 'process_max_fds{job="other",instance="z"}', values: 100x20}
      - {series: 'moldau_request_memory_bytes{job="c",instance="a"}', values: 0x4 95x15}
      - {series: 'moldau_request_memory_limit_bytes{job="c",instance="a"}', values: 100x20}
    promql_expr_test:
      - {eval_time: 8m, expr: *firing, exp_samples: []}
      - eval_time: 12m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="MoldauFileDescriptorsLow",job="c",instance="a"}', value: 1}
          - {labels: '{alertname="MoldauRequestMemoryFull",job="c",instance="a"}', value: 1}

  - name: one group is idle, one is behind but commits, one stalls
    interval: 1m
    input_series:
      - {series: 'kafka_consumergroup_lag{job="c",instance="a",consumergroup="idle",topic="t",partition="0"}', values: 0x40}
      - {series: 'kafka_consumergroup_current_offset{job="c",instance="a",consumergroup="idle",topic="t",partition="0"}', values: 5x40}
      - {series: 'kafka_consumergroup_lag{job="c",instance="a",consumergroup="busy",topic="t",partition="0"}', values: 9x40}
      - {series: 'kafka_consumergroup_current_offset{job="c",instance="a",consumergroup="busy",topic="t",partition="0"}', values: 0+5x40}
      - {series: 'kafka_consumergroup_lag{job="c",instance="a",consumergroup="stalled",topic="t",partition="0"}', values: 9x40}
      - {series: 'kafka_consumergroup_current_offset{job="c",instance="a",consumergroup="stalled",topic="t",partition="0"}', values: 0+5x10 50x30}
    promql_expr_test:
      - {eval_time: 20m, expr: *firing, exp_samples: []}
      - eval_time: 35m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="MoldauConsumerGroupStalled",job="c"}', value: 1}

  - name: one group has never committed, one has missed records
    interval: 1m
    input_series:
      - {series: 'kafka_consumergroup_lag{job="c",instance="a",consumergroup="stuck",topic="t",partition="0"}', values: 9x40}
      - {series: 'moldau_consumergroup_odd_positions{job="c",instance="a",consumergroup="stuck",topic="t",position="none"}', values: 1x40}
      - {series: 'moldau_consumergroup_odd_positions{job="c",instance="a",consumergroup="late",topic="t",position="before_start"}', values: 1x40}
    promql_expr_test:
      - eval_time: 20m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="MoldauConsumerGroupStalled",job="c"}', value: 1}
          - {labels: '{alertname="MoldauConsumerGroupOutOfRange",job="c",instance="a"}', value: 1}

  - name: one group keeps up, one replays, one falls behind
    interval: 1m
    input_series:
      - {series: 'moldau_consumergroup_oldest_unread_age_seconds{job="c",instance="a",consumergroup="quick",topic="t"}', values: 4x40}
      - {series: 'moldau_consumergroup_oldest_unread_age_seconds{job="c",instance="a",consumergroup="replay",topic="t"}', values: 90000-1000x40}
      - {series: 'moldau_consumergroup_oldest_unread_age_seconds{job="c",instance="a",consumergroup="slow",topic="t"}', values: 0+50x40}
    promql_expr_test:
      - {eval_time: 25m, expr: *firing, exp_samples: []}
      - eval_time: 35m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="MoldauConsumerGroupBehind",job="c",instance="a"}', value: 1}

  - name: one range is repaired, one waits, one has no intact copy
    interval: 1m
    input_series:
      - {series: 'moldau_damage_found_total{job="c",instance="a"}', values: 0 0 0 1x10}
      - {series: 'moldau_damaged_offsets{job="c",instance="a",topic="t",partition="0",offsets="0-4",state="repairing"}', values: _ _ _ 5 stale}
      - {series: 'moldau_damaged_offsets{job="c",instance="b",topic="t",partition="1",offsets="0-4",state="waiting"}', values: 5x10}
      - {series: 'moldau_damaged_offsets{job="c",instance="d",topic="t",partition="2",offsets="0-4",state="no_intact_copy"}', values: _ _ 5x10}
    promql_expr_test:
      - {eval_time: 2m, expr: *firing, exp_samples: []}
      - eval_time: 10m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="MoldauDamageFound",job="c",instance="a"}', value: 1}
          - {labels: '{alertname="MoldauRepairStalled",job="c",instance="b"}', value: 1}
          - {labels: '{alertname="MoldauNoIntactCopy",job="c",instance="d"}', value: 1}

  - name: the store fails, one topic's lag grows and another's is steady, an object is damaged
    interval: 1m
    input_series:
      - {series: 'moldau_tier_failing_partitions{job="c",instance="a"}', values: 0x30 2x30}
      - {series: 'moldau_tier_metadata_failing{job="c",instance="a"}', values: 0 1 1 0x60}
      - {series: 'moldau_tier_reads_failing{job="c",instance="a"}', values: 0x60}
      - {series: 'moldau_tier_damaged_objects{job="c",instance="a"}', values: 0x50 1x10}
      - {series: 'kafka_server_brokertopicmetrics_remotecopylagsegments{job="c",instance="a",topic="t"}', values: 0x30 0+1x30}
      - {series: 'kafka_server_brokertopicmetrics_remotecopylagsegments{job="c",instance="a",topic="delayed"}', values: 50x60}
    promql_expr_test:
      - {eval_time: 35m, expr: *firing, exp_samples: []}
      - eval_time: 60m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="MoldauTierFailing",job="c",instance="a"}', value: 1}
          - {labels: '{alertname="MoldauTierUploadsBehind",job="c"}', value: 1}
          - {labels: '{alertname="MoldauTierObjectDamaged",job="c",instance="a"}', value: 1}

  - name: one mirror stalls briefly, and another for good
    interval: 1m
    input_series:
      - {series: 'moldau_mirrors_stalled{job="c",instance="a"}', values: 0x8 1 1}
      - {series: 'moldau_mirrors_stalled{job="c",instance="b"}', values: 1x10}
    promql_expr_test:
      - eval_time: 10m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="MoldauMirrorStalled",job="c",instance="b"}', value: 1}

  - name: the registry fails during an election and on another broker for good, and one topic keeps getting invalid records
    interval: 1m
    input_series:
      - {series: 'moldau_registry_requests_total{job="c",instance="a",result="failed"}', values: 0x8 9x8}
      - {series: 'moldau_registry_requests_total{job="c",instance="b",result="failed"}', values: 0+9x16}
      - {series: 'moldau_schema_invalid_records_total{job="c",instance="a",topic="once"}', values: 0x8 1x8}
      - {series: 'moldau_schema_invalid_records_total{job="c",instance="a",topic="often"}', values: 0+1x16}
    promql_expr_test:
      - eval_time: 12m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="MoldauRegistryFailing",job="c",instance="b"}', value: 1}
          - {labels: '{alertname="MoldauInvalidRecords",job="c"}', value: 1}

  - name: a controller's pod restarts, and later stays Pending
    interval: 1m
    input_series:
      - {series: 'kafka_server_raftmetrics_number_of_voters{job="c",instance="a"}', values: 3x20}
      - {series: 'kafka_server_raftmetrics_current_state{job="c",instance="a",current_state="leader"}', values: 1x20}
      - {series: 'kafka_server_raftmetrics_current_state{job="c",instance="b",current_state="follower"}', values: 1x20}
      - {series: 'kafka_server_raftmetrics_current_state{job="c",instance="d",current_state="follower"}', values: 1 stale _x2 1x4 stale}
      - {series: 'kafka_server_raftmetrics_current_state{job="c",instance="broker",current_state="observer"}', values: 1x20}
    promql_expr_test:
      - {eval_time: 3m, expr: *firing, exp_samples: []}
      - {eval_time: 8m, expr: *firing, exp_samples: []}
      - eval_time: 15m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="MoldauControllerMissing",job="c"}', value: 1}

  - name: a backup's pod is replaced, and other backups get stuck, take no first point or end
    interval: 1m
    input_series:
      - {series: 'moldau_backup_has_point{job="replaced",instance="a"}', values: 1x3 stale}
      - {series: 'moldau_backup_has_point{job="replaced",instance="b"}', values: _x6 1x24}
      - {series: 'moldau_backup_point_age_seconds{job="replaced",instance="b"}', values: _x6 180 30x23}
      - {series: 'moldau_backup_has_point{job="stuck",instance="a"}', values: 1x30}
      - {series: 'moldau_backup_point_age_seconds{job="stuck",instance="a"}', values: 0+60x30}
      - {series: 'moldau_backup_has_point{job="new",instance="a"}', values: _x10 0x20}
      - {series: 'moldau_backup_has_point{job="ended",instance="a"}', values: 1x10 stale}
    promql_expr_test:
      - {eval_time: 6m, expr: *firing, exp_samples: []}
      - {eval_time: 14m, expr: *firing, exp_samples: []}
      - eval_time: 20m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="MoldauBackupStale",job="stuck"}', value: 1}
          - {labels: '{alertname="MoldauBackupStale",job="new"}', value: 1}
          - {labels: '{alertname="MoldauBackupStale",job="ended"}', value: 1}

  - name: a backup is behind during an election, another stays behind, and retention overtakes a third
    interval: 1m
    input_series:
      - {series: 'moldau_backup_behind_partitions{job="election",instance="a"}', values: 0 3 3 0x20}
      - {series: 'moldau_backup_behind_partitions{job="offline",instance="a"}', values: 0 1x22}
      - {series: 'moldau_backup_skipped_offsets_total{job="overtaken",instance="a"}', values: 0 0 500x21}
    promql_expr_test:
      - {eval_time: 8m, expr: *firing, exp_samples: []}
      - eval_time: 20m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="MoldauBackupIncomplete",job="offline"}', value: 1}
          - {labels: '{alertname="MoldauBackupIncomplete",job="overtaken"}', value: 1}
