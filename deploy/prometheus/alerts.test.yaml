# For `promtool test rules`: routine events raise no alert, and lasting faults do so in time.
rule_files: [alerts.yaml]
tests:
  - name: a node that restarts for an upgrade raises no alert
    interval: 1m
    input_series:
      - { series: 'up{job="a", instance="1", blumfeld_service="broker"}', values: 1 1 0 1x20 }
      - { series: 'process_start_time_seconds{job="a", instance="1", blumfeld_service="broker"}', values: 1 1 _ 170x20 }
      - series: 'kafka_server_replicamanager_underreplicatedpartitions{job="a", instance="2", blumfeld_service="broker"}'
        values: 0 0 9x6 0x14
      - series: 'kafka_controller_kafkacontroller_activecontrollercount{job="a", instance="2", blumfeld_service="broker"}'
        values: 0 1x22
      - { series: 'up{job="another product", instance="1"}', values: 0x23 }
    promql_expr_test:
      - { expr: 'count_over_time(ALERTS{alertstate="firing"}[1h])', eval_time: 23m, exp_samples: [] }

  - name: each cluster needs its own controller
    interval: 1m
    input_series:
      - series: 'kafka_controller_kafkacontroller_activecontrollercount{job="a", instance="1", blumfeld_service="broker"}'
        values: 1x5
      - series: 'kafka_controller_kafkacontroller_activecontrollercount{job="b", instance="2", blumfeld_service="broker"}'
        values: 1 0x4
    promql_expr_test:
      - expr: count by (alertname, job) (ALERTS{alertstate="firing"})
        eval_time: 2m
        exp_samples: [{ labels: '{alertname="BlumfeldNoActiveController", job="b"}', value: 1 }]

  - name: a job and a query that fail in a loop are reported, although they run now and then
    interval: 1m
    input_series:
      - { series: 'blumfeld_sql_job_restarts_total{job_name="totals"}', values: 0+1x10 }
      - { series: 'blumfeld_sql_job_state{job_name="totals", state="FAILED"}', values: 0x10 }
      - { series: 'blumfeld_ksql_query_state{query="COPY", state="ERROR"}', values: 1 0 1 0 1 0 1 0 1 0 1 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 9m
        exp_samples:
          - { labels: '{alertname="BlumfeldSqlJobFailing"}', value: 1 }
          - { labels: '{alertname="BlumfeldKsqlQueryFailed"}', value: 1 }

  - name: a notice fires once for all workers until it is gone, and one that passes quickly does not
    interval: 1m
    input_series:
      - { series: 'blumfeld_connect_notices{instance="a", connector="lake", kind="missing"}', values: 1x8 0 0 }
      - { series: 'blumfeld_connect_notices{instance="b", connector="lake", kind="missing"}', values: 1x8 0 0 }
      - { series: 'blumfeld_connect_notices{instance="a", connector="slow", kind="doubtful"}', values: 0 0 1 1 0x6 }
      - { series: 'blumfeld_sql_job_notices{job_name="totals", kind="doubtful"}', values: 0x4 1x5 }
      - { series: 'blumfeld_ksql_query_notices{query="COPY", kind="missing"}', values: 0x4 1x5 }
    promql_expr_test:
      - expr: count by (alertname, severity, connector) (ALERTS{alertstate="firing"})
        eval_time: 3m
        exp_samples:
          - { labels: '{alertname="BlumfeldDataNotice", severity="critical", connector="lake"}', value: 1 }
      - expr: count by (severity, connector, job_name, query) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - { labels: '{severity="warning", job_name="totals"}', value: 1 }
          - { labels: '{severity="critical", query="COPY"}', value: 1 }

  - name: an output raises an alert if it is not current for ten minutes, unless it was paused
    interval: 1m
    input_series:
      - { series: 'blumfeld_connect_freshness{connector="shop", state="stalled"}', values: 1x12 }
      - { series: 'blumfeld_connect_freshness{connector="resting", state="paused"}', values: 1x12 }
      - { series: 'blumfeld_sql_job_freshness{job_name="totals", state="behind"}', values: 1x12 }
      - { series: 'blumfeld_ksql_query_freshness{query="COPY", state="stalled"}', values: 0x6 1x5 }
    promql_expr_test:
      - expr: count by (severity, connector, job_name, query) (ALERTS{alertstate="firing"})
        eval_time: 12m
        exp_samples:
          - { labels: '{severity="critical", connector="shop"}', value: 1 }
          - { labels: '{severity="warning", job_name="totals"}', value: 1 }

  - name: health checks and scrapes do not hide failed requests
    interval: 1m
    input_series:
      - { series: 'blumfeld_http_requests_total{instance="1", route="/health", status="200"}', values: 0+1000x12 }
      - { series: 'blumfeld_http_requests_total{instance="1", route="/subjects", status="200"}', values: 0+9x12 }
      - { series: 'blumfeld_http_requests_total{instance="1", route="/subjects", status="500"}', values: 0+1x12 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 12m
        exp_samples: [{ labels: '{alertname="BlumfeldServiceErrors"}', value: 1 }]

  - name: the balancer and the brokers of --cores raise alerts only for lasting trouble
    interval: 1m
    input_series:
      - { series: 'blumfeld_balancer_obstacles{job="brief"}', values: 1x30 0x39 }
      - { series: 'blumfeld_balancer_obstacles{job="lasting"}', values: 1x70 }
      - { series: 'blumfeld_balancer_moves_total{job="brief", outcome="given_up"}', values: 0 8x69 }
      - { series: 'blumfeld_balancer_moves_total{job="lasting", outcome="given_up"}', values: 0x10 1x10 2x10 3x10 4x10 }
      - { series: 'blumfeld_broker_up{job="brief", broker="1001"}', values: 1 0 1x68 }
      - { series: 'blumfeld_broker_up{job="lasting", broker="1001"}', values: 1 0x69 }
      - { series: 'nodejs_eventloop_utilization{job="brief", blumfeld_service="broker"}', values: 1x5 0.5x64 }
      - { series: 'nodejs_eventloop_utilization{job="lasting", blumfeld_service="broker"}', values: 0.9x70 }
    promql_expr_test:
      - expr: count by (job) (count_over_time(ALERTS{alertstate="firing"}[2h]))
        eval_time: 70m
        exp_samples: [{ labels: '{job="lasting"}', value: 4 }]

  - name: compaction raises an alert only if it is paused for hours
    interval: 1m
    input_series:
      - { series: 'blumfeld_compaction_paused_partitions{job="brief"}', values: 3x60 0x340 }
      - { series: 'blumfeld_compaction_paused_partitions{job="lasting"}', values: 3x400 }
    promql_expr_test:
      - expr: count by (job, alertname) (count_over_time(ALERTS{alertstate="firing"}[7h]))
        eval_time: 400m
        exp_samples: [{ labels: '{job="lasting", alertname="BlumfeldCompactionPaused"}', value: 1 }]

  - name: a read-only copy, failing tiering and missing segments raise alerts if they last
    interval: 1m
    input_series:
      - { series: 'blumfeld_bucket_read_only{job="brief"}', values: 0 1 1 0x7 }
      - { series: 'blumfeld_remote_failing_partitions{job="brief"}', values: 0 3 3 0x7 }
      - { series: 'blumfeld_bucket_read_only{job="copy"}', values: 0 1x9 }
      - { series: 'blumfeld_remote_failing_partitions{job="failing"}', values: 0 3x9 }
      - { series: 'blumfeld_remote_missing_segments{job="missing"}', values: 0 2x9 }
    promql_expr_test:
      - expr: count by (job, alertname) (count_over_time(ALERTS{alertstate="firing"}[1h]))
        eval_time: 10m
        exp_samples:
          - { labels: '{job="copy", alertname="BlumfeldBucketReadOnly"}', value: 1 }
          - { labels: '{job="failing", alertname="BlumfeldTieringFailing"}', value: 1 }
          - { labels: '{job="missing", alertname="BlumfeldTieredSegmentsMissing"}', value: 1 }

  - name: a bucket raises an alert only if it keeps failing
    interval: 1m
    input_series:
      - { series: 'blumfeld_bucket_failing{job="brief"}', values: 0 1 1 0x7 }
      - { series: 'blumfeld_bucket_failing{job="lasting"}', values: 0 1x9 }
    promql_expr_test:
      - expr: count by (job, alertname) (count_over_time(ALERTS{alertstate="firing"}[1h]))
        eval_time: 10m
        exp_samples: [{ labels: '{job="lasting", alertname="BlumfeldBucketFailing"}', value: 1 }]

  - name: a disk raises an alert only if it stays full
    interval: 30s
    input_series:
      - { series: 'blumfeld_log_directory_full{job="brief"}', values: 0 1 0x8 }
      - { series: 'blumfeld_log_directory_full{job="lasting"}', values: 0 1x8 }
    promql_expr_test:
      - expr: count by (job, alertname) (count_over_time(ALERTS{alertstate="firing"}[1h]))
        eval_time: 4m
        exp_samples: [{ labels: '{job="lasting", alertname="BlumfeldDiskFull"}', value: 1 }]

  - name: lost records raise alerts for an hour, also if they are counted before a node's first scrape
    interval: 1m
    input_series:
      - series: 'kafka_controller_controllerstats_uncleanleaderelections_total{job="calm", blumfeld_service="broker"}'
        values: 0x80
      - series: 'kafka_controller_controllerstats_uncleanleaderelections_total{job="a", blumfeld_service="broker"}'
        values: 0x4 1x75
      - series: 'blumfeld_replica_committed_truncations_total{job="new", blumfeld_service="broker"}'
        values: _x5 1x75
    promql_expr_test:
      - expr: count by (job, alertname) (ALERTS{alertstate="firing"})
        eval_time: 6m
        exp_samples:
          - { labels: '{job="a", alertname="BlumfeldUncleanElection"}', value: 1 }
          - { labels: '{job="new", alertname="BlumfeldCommittedRecordsTruncated"}', value: 1 }
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 70m, exp_samples: [] }

  - name: a copy is behind only by more than its interval, and only if that lasts
    interval: 1m
    input_series:
      - { series: 'blumfeld_copy_lag_seconds{job="brief"}', values: 0 70 130 0x7 }
      - { series: 'blumfeld_copy_interval_seconds{job="brief"}', values: 1x10 }
      - { series: 'blumfeld_copy_lag_seconds{job="hourly"}', values: 3000+60x10 }
      - { series: 'blumfeld_copy_interval_seconds{job="hourly"}', values: 3600x10 }
      - { series: 'blumfeld_copy_lag_seconds{job="stuck"}', values: 0+60x10 }
      - { series: 'blumfeld_copy_interval_seconds{job="stuck"}', values: 5x10 }
      - { series: 'blumfeld_copy_notices{job="gap", kind="missing"}', values: 0 1x9 }
      - { series: 'blumfeld_copy_notices{job="gap", kind="doubtful"}', values: 0 1 0x8 }
    promql_expr_test:
      - expr: count by (job, alertname, severity) (count_over_time(ALERTS{alertstate="firing"}[1h]))
        eval_time: 10m
        exp_samples:
          - { labels: '{job="stuck", alertname="BlumfeldCopyBehind", severity="critical"}', value: 1 }
          - { labels: '{job="gap", alertname="BlumfeldCopyNotice", severity="critical"}', value: 1 }

  - name: a certificate is announced four weeks before it expires
    interval: 1m
    input_series:
      - { series: 'blumfeld_certificate_expiry_timestamp_seconds{job="27 days"}', values: 2332800x10 }
      - { series: 'blumfeld_certificate_expiry_timestamp_seconds{job="29 days"}', values: 2505600x10 }
    promql_expr_test:
      - expr: count by (job, alertname) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - { labels: '{job="27 days", alertname="BlumfeldCertificateExpiring"}', value: 1 }

  - name: damage alerts if it lasts, and repairs alert also right after a start
    interval: 1m
    input_series:
      - { series: 'blumfeld_replicas_damaged{instance="1"}', values: 0x10 1x5 }
      - { series: 'blumfeld_replicas_damaged{instance="2"}', values: 1x15 }
      - { series: 'blumfeld_replica_lost_offsets{instance="2"}', values: 50x15 }
      - { series: 'blumfeld_replica_repairs_total{instance="2"}', values: 0x15 }
      - { series: 'blumfeld_replica_repairs_total{instance="3"}', values: 1x15 }
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - { labels: '{alertname="BlumfeldReplicaDamaged", instance="2"}', value: 1 }
          - { labels: '{alertname="BlumfeldRecordsLost", instance="2"}', value: 1 }
          - { labels: '{alertname="BlumfeldReplicaRepaired", instance="3"}', value: 1 }

  - name: a scrubber that has never finished is overdue only two weeks after the start
    interval: 1m
    input_series:
      - { series: 'blumfeld_scrub_last_pass_timestamp_seconds{instance="new"}', values: 0x70 }
      - { series: 'process_start_time_seconds{instance="new"}', values: 1x70 }
      - { series: 'blumfeld_scrub_last_pass_timestamp_seconds{instance="old"}', values: 0x70 }
      - { series: 'process_start_time_seconds{instance="old"}', values: -1300000x70 }
      - { series: 'blumfeld_scrub_last_pass_timestamp_seconds{instance="sound"}', values: 1x70 }
      - { series: 'process_start_time_seconds{instance="sound"}', values: -1300000x70 }
      - { series: 'process_start_time_seconds{instance="service"}', values: -1300000x70 }
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 65m
        exp_samples: [{ labels: '{alertname="BlumfeldScrubOverdue", instance="old"}', value: 1 }]
