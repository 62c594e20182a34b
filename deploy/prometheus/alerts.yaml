# Alerts for the nodes and all services. docs/run/deployment/monitoring.md has the labels that they need.
groups:
  - name: blumfeld-processes
    rules:
      - alert: BlumfeldDown
        expr: up{blumfeld_service!=""} == 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.blumfeld_service }} on {{ $labels.instance }} does not respond"
          description: "See its log. If it runs, check the address, certificate and login with which Prometheus asks."
      - alert: BlumfeldRestarting
        expr: changes(process_start_time_seconds{blumfeld_service!=""}[30m]) >= 3
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.blumfeld_service }}{{ with $labels.broker }} {{ . }}{{ end }} on {{ $labels.instance }} has restarted {{ $value }} times in 30 minutes"
          description: "See the end of the log of its last run, and its memory limit."
      - alert: BlumfeldCertificateExpiring
        expr: blumfeld_certificate_expiry_timestamp_seconds - time() < 28 * 86400
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The certificate {{ $labels.subject }} of {{ $labels.used_by }} on {{ $labels.instance }} expires in {{ $value | humanizeDuration }}"
          description: "Put a renewed certificate into its keystore or truststore. A changed file needs no restart."
      - alert: BlumfeldEventLoopBlocked
        expr: avg_over_time(nodejs_eventloop_lag_max_seconds{blumfeld_service!=""}[5m]) > 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.blumfeld_service }}{{ with $labels.broker }} {{ . }}{{ end }} on {{ $labels.instance }} stalls for more than a second at a time"
          description: "Give it a whole core, check the latency of its disk, or add instances."
      - alert: BlumfeldEventLoopBusy
        expr: avg_over_time(nodejs_eventloop_utilization{blumfeld_service!=""}[5m]) > 0.8
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.blumfeld_service }}{{ with $labels.broker }} {{ . }}{{ end }} on {{ $labels.instance }} is busy more than 80 % of the time"
          description: "It has used up its one core, or waits for a CPU or a disk. Add instances of a service. For a broker, `blum doctor` says whether `blum start --cores` would help."
      - alert: BlumfeldOpenFilesNearLimit
        expr: process_open_fds{blumfeld_service!=""} / process_max_fds > 0.9
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.blumfeld_service }}{{ with $labels.broker }} {{ . }}{{ end }} on {{ $labels.instance }} uses more than 90 % of its open files"
          description: "Raise the limit, or find the client that leaks connections."
  - name: blumfeld-brokers
    rules:
      # With --cores, the machine's page responds even if one of its brokers does not.
      - alert: BlumfeldBrokerDown
        expr: blumfeld_broker_up == 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "broker {{ $labels.broker }} on {{ $labels.instance }} does not respond"
          description: "See the machine's page /health, and the lines of its log that have this id in the field `broker`."
      - alert: BlumfeldNoActiveController
        expr: sum by (job) (kafka_controller_kafkacontroller_activecontrollercount{blumfeld_service="broker"}) < 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "The cluster {{ $labels.job }} has no active controller"
          description: "Start a majority of the controllers. Until then no leader is elected and no topic changes."
      - alert: BlumfeldPartitionsOffline
        expr: max by (job) (kafka_controller_kafkacontroller_offlinepartitionscount{blumfeld_service="broker"}) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $value }} partitions of the cluster {{ $labels.job }} have no leader"
          description: "Start the brokers that have their replicas. `blum doctor` names the partitions."
      - alert: BlumfeldUncleanElection
        # A controller that has just started has no earlier sample to rise from, so its whole count is new.
        expr: >-
          sum by (job) (
            increase(kafka_controller_controllerstats_uncleanleaderelections_total{blumfeld_service="broker"}[1h]) > 0
            or (
              kafka_controller_controllerstats_uncleanleaderelections_total{blumfeld_service="broker"} > 0
              unless kafka_controller_controllerstats_uncleanleaderelections_total{blumfeld_service="broker"} offset 1h
            )
          )
        labels: { severity: critical }
        annotations:
          summary: "The cluster {{ $labels.job }} has elected leaders that may lack acknowledged records"
          description: "The controller's log names the partitions and what each replica had. `blum dump` reads the files set-aside.* of a log directory."
      - alert: BlumfeldCommittedRecordsTruncated
        expr: >-
          sum by (job) (
            increase(blumfeld_replica_committed_truncations_total{blumfeld_service="broker"}[1h]) > 0
            or (
              blumfeld_replica_committed_truncations_total{blumfeld_service="broker"} > 0
              unless blumfeld_replica_committed_truncations_total{blumfeld_service="broker"} offset 1h
            )
          )
        labels: { severity: critical }
        annotations:
          summary: "A replica of the cluster {{ $labels.job }} has given up committed records"
          description: "The broker's log names the file to which it has copied them. `blum dump` reads it."
      - alert: BlumfeldPartitionsUnderMinIsr
        expr: sum by (job) (kafka_server_replicamanager_underminisrpartitioncount{blumfeld_service="broker"}) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $value }} partitions of the cluster {{ $labels.job }} refuse writes with acks=all"
          description: "They have fewer in-sync replicas than min.insync.replicas. `blum doctor` names them."
      - alert: BlumfeldPartitionsUnderReplicated
        expr: sum by (job) (kafka_server_replicamanager_underreplicatedpartitions{blumfeld_service="broker"}) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} partitions of the cluster {{ $labels.job }} have replicas that are not in sync"
          description: "A broker is down or cannot keep up. `blum cluster nodes` shows the brokers."
      - alert: BlumfeldLogDirectoryOffline
        expr: kafka_log_logmanager_logdirectoryoffline{blumfeld_service="broker"} == 1
        labels: { severity: critical }
        annotations:
          summary: "The log directory {{ $labels.logDirectory }} of {{ $labels.instance }} has failed"
          description: "Repair or replace the disk, and restart the broker."
      - alert: BlumfeldRecordsLost
        expr: blumfeld_replica_lost_offsets > 0
        labels: { severity: critical }
        annotations:
          summary: "The broker{{ with $labels.broker }} {{ . }}{{ end }} on {{ $labels.instance }} has {{ $value }} damaged offsets of which no sound copy exists"
          description: "Readers stop there. `blum cluster scrub --status` names the offsets, and shows how to give them up."
      - alert: BlumfeldReplicaDamaged
        expr: blumfeld_replicas_damaged > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "The broker{{ with $labels.broker }} {{ . }}{{ end }} on {{ $labels.instance }} has {{ $value }} damaged replicas that it could not repair yet"
          description: "`blum cluster scrub --status` says what the repairs wait for."
      - alert: BlumfeldReplicaRepaired
        # A repair at a start can precede the first sample.
        expr: >-
          increase(blumfeld_replica_repairs_total[1h]) > 0
          or (blumfeld_replica_repairs_total > 0 unless blumfeld_replica_repairs_total offset 1h)
        labels: { severity: warning }
        annotations:
          summary: "The broker{{ with $labels.broker }} {{ . }}{{ end }} on {{ $labels.instance }} has repaired a damaged replica"
          description: "Check its disk, and replace it if the damage recurs. `blum cluster scrub` checks all replicas now."
      - alert: BlumfeldScrubOverdue
        # Until the first pass has ended, the time counts from the broker's start.
        expr: >-
          time() - (
            blumfeld_scrub_last_pass_timestamp_seconds > 0
            or (process_start_time_seconds and blumfeld_scrub_last_pass_timestamp_seconds)
          ) > 14 * 86400
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "The broker{{ with $labels.broker }} {{ . }}{{ end }} on {{ $labels.instance }} has not checked all its replicas for {{ $value | humanizeDuration }}"
          description: "Run `blum cluster scrub`, and raise blumfeld.log.scrub.bytes.per.second."
      - alert: BlumfeldDiskAlmostFull
        expr: blumfeld_log_volume_free_bytes / blumfeld_log_volume_bytes < 0.15
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The volume of {{ $labels.logDirectory }} on {{ $labels.instance }} is more than 85 % full"
          description: "Enlarge it, or shorten retention.ms or retention.bytes of large topics."
      - alert: BlumfeldDiskFull
        expr: blumfeld_log_directory_full == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "The disk of {{ $labels.logDirectory }} on {{ $labels.instance }} is full, and producers are refused"
          description: "Delete a topic or records, shorten a retention, or enlarge the volume. Writes resume without a restart."
      - alert: BlumfeldCompactionPaused
        expr: max by (job) (blumfeld_compaction_paused_partitions) > 0
        for: 6h
        labels: { severity: warning }
        annotations:
          summary: "Compacted topics of the cluster {{ $labels.job }} keep their tombstones and transaction markers"
          description: "A replica is absent or has not compacted. `blum doctor` names its broker: start it, or move its replicas."
      - alert: BlumfeldBucketFailing
        expr: blumfeld_bucket_failing == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} cannot replicate through its bucket"
          description: "Its log has the reason. Replication goes directly, which costs money between zones; with blumfeld.replication.bucket.wait.ms=-1, producers wait."
      - alert: BlumfeldBucketReadOnly
        expr: blumfeld_bucket_read_only == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} only reads its bucket, so its disks fill up"
          description: "Its cluster counts as a copy of the bucket's owner. If it replaces the owner, run `blum tier take-over`."
      - alert: BlumfeldTieringFailing
        expr: blumfeld_remote_failing_partitions > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} cannot copy, delete or read the tiered segments of {{ $value }} partitions"
          description: "`blum doctor` names the store's error, and says when the disks will be full."
      - alert: BlumfeldTieredSegmentsMissing
        expr: blumfeld_remote_missing_segments > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "{{ $value }} tiered segments of {{ $labels.instance }} are missing in the bucket"
          description: "Consumers stop there. `blum tier skip` lists them: restore the objects, or skip them with --yes."
      - alert: BlumfeldConsumerGroupBehind
        expr: max by (job, consumergroup) (kafka_consumergroup_max_lag_seconds{blumfeld_service="broker"}) > 900
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "The group {{ $labels.consumergroup }} is more than 15 minutes behind"
          description: "`blum group describe` shows its members and partitions. Delete the group if nobody uses it."
  - name: blumfeld-services
    rules:
      - alert: BlumfeldServiceUnhealthy
        expr: blumfeld_service_healthy == 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.blumfeld_service }} on {{ $labels.instance }} runs, but cannot do its work"
          description: "Its page /health says why. A Schema Registry without a leader cannot register schemas."
      - alert: BlumfeldServiceErrors
        expr: |
          sum by (job, instance, blumfeld_service) (rate(blumfeld_http_requests_total{status=~"5..", route!="/health"}[5m]))
            / sum by (job, instance, blumfeld_service) (rate(blumfeld_http_requests_total{route!~"/health|/live|/metrics"}[5m]))
            > 0.05
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.blumfeld_service }} on {{ $labels.instance }} fails more than 5 % of its requests"
          description: "Its log has each failed request."
      - alert: BlumfeldConnectTaskFailed
        expr: kafka_connect_connector_task_running == 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "A task of the connector {{ $labels.connector }} has failed"
          description: "`blum connector status` shows the error, and `blum connector restart` starts the task again."
      - alert: BlumfeldConnectRecordsSkipped
        expr: increase(kafka_connect_task_error_total_records_skipped[10m]) > 0
        labels: { severity: warning }
        annotations:
          summary: "The connector {{ $labels.connector }} skips records"
          description: "They are in its dead letter queue, if it has one."
      - alert: BlumfeldCdcSlotKeepsLog
        expr: blumfeld_cdc_slot_kept_bytes > 2^30
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "PostgreSQL keeps more than 1 GiB of log for the slot {{ $labels.slot }}"
          description: "It can fill the database's disk. Look for a long transaction and at `blum connector status`, and set max_slot_wal_keep_size."
      - alert: BlumfeldRestRecordsRefused
        expr: increase(blumfeld_rest_records_refused_total[5m]) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "The REST proxy {{ $labels.instance }} keeps refusing records"
          description: "The responses to its clients have the reasons, such as a size or a schema."
      - alert: BlumfeldMqttMessagesLost
        expr: increase(blumfeld_mqtt_lost_messages_total[10m]) > 0
        labels: { severity: warning }
        annotations:
          summary: "The MQTT gateway {{ $labels.instance }} loses messages of QoS 0"
          description: "Kafka does not take them. The gateway's log has the reason."
      - alert: BlumfeldSqlJobFailing
        expr: blumfeld_sql_job_state{state="FAILED"} == 1 or increase(blumfeld_sql_job_restarts_total[15m]) >= 3
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "The SQL job {{ $labels.job_name }} has failed or keeps restarting"
          description: "`blum sql jobs` and the console show its error."
      - alert: BlumfeldKsqlQueryFailed
        expr: max_over_time(blumfeld_ksql_query_state{state="ERROR"}[2m]) == 1
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "The ksqlDB query {{ $labels.query }} has failed"
          description: "EXPLAIN with its id shows the error."
      - alert: BlumfeldDataNotice
        expr: >-
          max by (job, connector, job_name, query, kind) (
            blumfeld_connect_notices or blumfeld_sql_job_notices or blumfeld_ksql_query_notices
          ) > 0
        for: 2m
        labels: { severity: '{{ if ne $labels.kind "doubtful" }}critical{{ else }}warning{{ end }}' }
        annotations:
          summary: "Data of {{ $labels.connector }}{{ $labels.job_name }}{{ $labels.query }} is {{ $labels.kind }}"
          description: "`blum notice list` shows the notice, and how to repair or dismiss it."
      - alert: BlumfeldOutputNotCurrent
        expr: >-
          max by (job, connector, job_name, query, state) (
            blumfeld_connect_freshness{state=~"behind|incomplete|stalled"}
            or blumfeld_sql_job_freshness{state=~"behind|incomplete|stalled"}
            or blumfeld_ksql_query_freshness{state=~"behind|incomplete|stalled"}
          ) > 0
        for: 10m
        labels: { severity: '{{ if eq $labels.state "behind" }}warning{{ else }}critical{{ end }}' }
        annotations:
          summary: "The output of {{ $labels.connector }}{{ $labels.job_name }}{{ $labels.query }} is {{ $labels.state }}"
          description: "`blum doctor` says up to when the output is complete, and which step holds it back."
      - alert: BlumfeldBalancerObstructed
        expr: max by (job) (blumfeld_balancer_obstacles) > 0
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "The balancer of the cluster {{ $labels.job }} has {{ $value }} findings that no move can fix"
          description: "`blum cluster moves` lists them, such as a full disk, a hot partition or too few brokers."
      - alert: BlumfeldBalancerMovesFailing
        expr: sum by (job) (increase(blumfeld_balancer_moves_total{outcome="given_up"}[15m])) > 0
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: "The balancer of the cluster {{ $labels.job }} keeps giving up moves"
          description: "`blum cluster moves` and the balancer's log have the reason for each."
  - name: blumfeld-copies
    rules:
      - alert: BlumfeldCopyBehind
        expr: blumfeld_copy_lag_seconds > 60 + blumfeld_copy_interval_seconds
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "The {{ $labels.copy }} on {{ $labels.instance }} is {{ $value | humanizeDuration }} behind its source"
          description: "`blum {{ $labels.copy }} status` shows what it lacks, and its log says why."
      - alert: BlumfeldCopyNotice
        expr: blumfeld_copy_notices > 0
        for: 2m
        labels: { severity: '{{ if ne $labels.kind "doubtful" }}critical{{ else }}warning{{ end }}' }
        annotations:
          summary: "Data of the {{ $labels.copy }} on {{ $labels.instance }} is {{ $labels.kind }}"
          description: "`blum {{ $labels.copy }} status` shows the notice, and how to repair or dismiss it."
