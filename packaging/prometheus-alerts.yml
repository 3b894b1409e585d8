# Prometheus alert rules for Moldau. They expect all nodes of a cluster, controllers included, in one job, and one job for each cluster.
# Each `moldau backup run` needs a job of its own.
groups:
  - name: moldau
    rules:
      - alert: MoldauNoActiveController
        # If no node reports the count, for example because all are down, it counts as 0.
        expr: >-
          (sum by (job) (kafka_controller_kafkacontroller_activecontrollercount)
          or (0 * count by (job) (up) and count by (job) (last_over_time(moldau_ready[1d])))) != 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }} has {{ $value }} active controllers. Check that a majority of the controllers runs."
          runbook: "docs/operate/alerts.md#nodes"

      - alert: MoldauPartitionsOffline
        expr: sum by (job) (kafka_controller_kafkacontroller_offlinepartitionscount) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} partitions have no leader. Run moldau cluster health."
          runbook: "docs/operate/alerts.md#partitions"

      - alert: MoldauPartitionsUnderMinIsr
        expr: sum by (job) (kafka_server_replicamanager_underminisrpartitioncount) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} partitions refuse acks=all. Run moldau cluster health."
          runbook: "docs/operate/alerts.md#partitions"

      - alert: MoldauUncleanLeaderElection
        # increase() misses an election before the first scrape after an outage. So also compare with the last sample
        # that is 15 minutes old. The counter restarts in each epoch, so in a new epoch any count is new.
        expr: >-
          sum by (job) (
          increase(kafka_controller_controllerstats_uncleanleaderelections_total[15m]) > 0
          or (kafka_controller_controllerstats_uncleanleaderelections_total > 0
          unless kafka_controller_controllerstats_uncleanleaderelections_total
          == last_over_time(kafka_controller_controllerstats_uncleanleaderelections_total[1d] offset 15m))
          or (kafka_controller_controllerstats_uncleanleaderelections_total > 0 and on (job, instance)
          kafka_server_raftmetrics_current_epoch != last_over_time(kafka_server_raftmetrics_current_epoch[1d] offset 15m)))
        labels: {severity: critical}
        annotations:
          summary: "An unclean election may have lost records. The controller's log names the partitions."
          runbook: "docs/operate/alerts.md#partitions"

      - alert: MoldauLogDirectoryOffline
        expr: kafka_log_logmanager_offlinelogdirectorycount > 0
        labels: {severity: critical}
        annotations:
          summary: "A log directory of {{ $labels.instance }} has failed. Its log says why."
          runbook: "docs/operate/alerts.md#disks"

      - alert: MoldauLaneStalled
        expr: max by (job, instance) (moldau_lane_stalled) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "A stalled disk blocks partitions of {{ $labels.instance }}. Its log names the disk."
          runbook: "docs/operate/alerts.md#disks"

      - alert: MoldauCertificateExpiryImminent
        expr: moldau_tls_certificate_expiry_timestamp_seconds - time() < 86400
        labels: {severity: critical}
        annotations:
          summary: "The certificate of listener {{ $labels.listener }} on {{ $labels.instance }} has expired or expires within a day. Replace it."
          runbook: "docs/operate/alerts.md#clients"

      - alert: MoldauCertificateExpiring
        expr: moldau_tls_certificate_expiry_timestamp_seconds - time() < 14 * 86400 >= 86400
        labels: {severity: warning}
        annotations:
          summary: "The certificate of listener {{ $labels.listener }} on {{ $labels.instance }} expires in {{ $value | humanizeDuration }}."
          runbook: "docs/operate/alerts.md#clients"

      - alert: MoldauReplicasOffline
        expr: kafka_server_replicamanager_offlinereplicacount > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot serve {{ $value }} replicas. Check for a full or failed disk."
          runbook: "docs/operate/alerts.md#disks"

      - alert: MoldauDiskFull
        expr: moldau_disk_free_bytes < moldau_disk_reserve_bytes
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The disk of {{ $labels.directory }} on {{ $labels.instance }} is full, and its partitions refuse producers."
          runbook: "docs/operate/alerts.md#disks"

      - alert: MoldauDiskSpaceLow
        expr: ((moldau_disk_free_bytes - moldau_disk_reserve_bytes >= 0) + moldau_disk_deleted_topics_bytes) / moldau_disk_total_bytes < 0.1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Producers can use only {{ $value | humanizePercentage }} more of the disk of {{ $labels.directory }} on {{ $labels.instance }}."
          runbook: "docs/operate/alerts.md#disks"

      - alert: MoldauProduceFailing
        expr: max by (job, instance) (increase(kafka_server_brokertopicmetrics_failedproducerequests_total[3m])) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} keeps refusing produce requests. Check its log and its free disk space."
          runbook: "docs/operate/alerts.md#clients"

      - alert: MoldauNodeDown
        expr: up == 0 and on (job) count by (job) (last_over_time(moldau_ready[1d]))
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot be scraped."
          runbook: "docs/operate/alerts.md#nodes"

      - alert: MoldauControllerMissing
        # A pod that is Pending has no address, so it is no target and MoldauNodeDown does not fire.
        expr: >-
          max by (job) (kafka_server_raftmetrics_number_of_voters
          and on (job, instance) kafka_server_raftmetrics_current_state{current_state="leader"})
          - count by (job) (kafka_server_raftmetrics_current_state{current_state=~"leader|follower"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} controllers of {{ $labels.job }} are not in the quorum. Run moldau cluster health."
          runbook: "docs/operate/alerts.md#nodes"

      - alert: MoldauNodeNotReady
        expr: moldau_ready == 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} does not finish starting or stopping. Its /ready says why."
          runbook: "docs/operate/alerts.md#nodes"

      - alert: MoldauBrokerFenced
        expr: sum by (job) (kafka_controller_kafkacontroller_fencedbrokercount) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} brokers are down or cut off. Start or decommission them."
          runbook: "docs/operate/alerts.md#nodes"

      - alert: MoldauMetadataStale
        expr: >-
          kafka_server_raftmetrics_high_watermark
          < on (job) group_left max by (job) (kafka_server_raftmetrics_high_watermark offset 2m)
        for: 3m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} does not follow the metadata log. Check its connection to the controllers."
          runbook: "docs/operate/alerts.md#nodes"

      - alert: MoldauPartitionsUnderReplicated
        expr: >
          sum by (job) (kafka_server_replicamanager_underreplicatedpartitions - moldau_partitions_lacking_only_placeholders
            or kafka_server_replicamanager_underreplicatedpartitions) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} partitions have replicas that are down or behind."
          runbook: "docs/operate/alerts.md#partitions"

      - alert: MoldauPlaceholderReplicas
        expr: sum by (job) (kafka_controller_kafkacontroller_placeholderreplicacount) > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} placeholders hold no data until a broker joins. Add or start brokers."
          runbook: "docs/operate/alerts.md#partitions"

      - alert: MoldauNoIntactCopy
        expr: moldau_damaged_offsets{state="no_intact_copy"} > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "No replica of {{ $labels.topic }}-{{ $labels.partition }} has offsets {{ $labels.offsets }} intact. See `moldau storage damage`."
          runbook: "docs/operate/alerts.md#disks"

      - alert: MoldauBrokerDegraded
        expr: max by (job) (moldau_degraded_brokers) > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "A broker has a hung disk or a broken link. `moldau controller status` names it and the cause."
          runbook: "docs/operate/alerts.md#nodes"

      - alert: MoldauRepairStalled
        expr: max without (state) (moldau_damaged_offsets{state!="no_intact_copy"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has not repaired offsets {{ $labels.offsets }} of {{ $labels.topic }}-{{ $labels.partition }}. Start all replicas."
          runbook: "docs/operate/alerts.md#disks"

      - alert: MoldauDamageFound
        expr: increase(moldau_damage_found_total[30m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has found damage in its logs. Check its disks."
          runbook: "docs/operate/alerts.md#disks"

      - alert: MoldauTierFailing
        expr: moldau_tier_failing_partitions + moldau_tier_metadata_failing + moldau_tier_reads_failing > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot use tiered storage. Run moldau tier describe and moldau tier check."
          runbook: "docs/operate/alerts.md#tiered-storage"

      - alert: MoldauTierUploadsBehind
        expr: >-
          sum by (job, topic) (kafka_server_brokertopicmetrics_remotecopylagsegments)
          - sum by (job, topic) (kafka_server_brokertopicmetrics_remotecopylagsegments offset 30m) > 10
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The upload lag of {{ $labels.topic }} has grown by {{ $value }} segments in 30 minutes. They stay on the local disks."
          runbook: "docs/operate/alerts.md#tiered-storage"

      - alert: MoldauTierObjectDamaged
        expr: moldau_tier_damaged_objects > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has found damaged or missing objects in tiered storage. Run moldau tier describe."
          runbook: "docs/operate/alerts.md#tiered-storage"

      - alert: MoldauFileDescriptorsLow
        expr: process_open_fds / process_max_fds > 0.9 and on (job, instance) moldau_ready
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} uses over 90% of its file descriptors. Raise the limit."
          runbook: "docs/operate/alerts.md#nodes"

      - alert: MoldauRequestMemoryFull
        expr: moldau_request_memory_bytes / (moldau_request_memory_limit_bytes > 0) > 0.9
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} uses over 90% of queued.max.request.bytes. Look for slow followers or disks."
          runbook: "docs/operate/alerts.md#nodes"

      - alert: MoldauConsumerGroupStalled
        expr: >-
          count by (job, consumergroup, topic)
          (kafka_consumergroup_lag > 0 unless changes(kafka_consumergroup_current_offset[5m]) > 0)
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Group {{ $labels.consumergroup }} has lag and commits nothing on {{ $value }} partitions of {{ $labels.topic }}."
          runbook: "docs/operate/alerts.md#clients"

      - alert: MoldauConsumerGroupOutOfRange
        expr: moldau_consumergroup_odd_positions{position!="none"} > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Group {{ $labels.consumergroup }} has offsets outside the logs of {{ $value }} partitions of {{ $labels.topic }}: {{ $labels.position }}."
          runbook: "docs/operate/alerts.md#clients"

      # A group that replays old records has a high age too, but a falling one.
      - alert: MoldauConsumerGroupBehind
        expr: >-
          moldau_consumergroup_oldest_unread_age_seconds > 900
          and delta(moldau_consumergroup_oldest_unread_age_seconds[10m]) >= 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Group {{ $labels.consumergroup }} has left a record of {{ $labels.topic }} unread for {{ $value | humanizeDuration }}, and is not catching up."
          runbook: "docs/operate/alerts.md#clients"

      - alert: MoldauMirrorStalled
        expr: moldau_mirrors_stalled > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} does not copy some partitions of a mirror. `moldau mirror describe` shows why."
          runbook: "docs/operate/alerts.md#mirrors"

      - alert: MoldauRegistryFailing
        expr: max by (job, instance) (moldau_registry_problems > 0 or rate(moldau_registry_requests_total{result="failed"}[2m]) > 0)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The schema registry fails requests on {{ $labels.instance }}, or needs an operator. `moldau cluster health` shows why."
          runbook: "docs/operate/alerts.md#schemas"

      - alert: MoldauInvalidRecords
        expr: sum by (job, topic) (rate(moldau_schema_invalid_records_total[5m])) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Producers keep sending records to {{ $labels.topic }} that fail schema validation. The leader's log shows the fault."
          runbook: "docs/operate/alerts.md#schemas"

      # The last case is a backup that no longer runs. Raise the age if --interval is over 5 minutes.
      - alert: MoldauBackupStale
        expr: >-
          max by (job) (moldau_backup_point_age_seconds) > 600
          or max by (job) (moldau_backup_has_point) == 0
          or (max by (job) (last_over_time(moldau_backup_has_point[1d])) unless on (job) moldau_backup_has_point)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The backup {{ $labels.job }} has no recent point. Check that `moldau backup run` runs, and read its output."
          runbook: "docs/operate/alerts.md#backups"

      - alert: MoldauBackupIncomplete
        expr: max by (job) (moldau_backup_behind_partitions > 0 or increase(moldau_backup_skipped_offsets_total[1h]) > 0)
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The backup {{ $labels.job }} lacks records. `moldau backup list --topics` names the topics."
          runbook: "docs/operate/alerts.md#backups"
