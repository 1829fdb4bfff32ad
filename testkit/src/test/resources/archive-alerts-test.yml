# Cases for 'promtool test rules'. Its clock starts at 0, so earlier moments are negative.
rule_files:
  - ../../../../deploy/prometheus/archive-alerts.yml
evaluation_interval: 1h
tests:
  - name: only a loss within the retention shrinks the past
    interval: 1h
    input_series:
      - series: 'conclave_archive_oldest_timestamp_seconds{instance="pruned"}'
        values: -604800x29 -518400x30
      - series: 'conclave_archive_keep_seconds{instance="pruned"}'
        values: 604800x60
      - series: 'conclave_archive_oldest_timestamp_seconds{instance="new"}'
        values: NaN 3000x59
      - series: 'conclave_archive_keep_seconds{instance="new"}'
        values: 604800x60
      - series: 'conclave_archive_oldest_timestamp_seconds{instance="lost-disk"}'
        values: -604800x29 108000x30
      - series: 'conclave_archive_keep_seconds{instance="lost-disk"}'
        values: 604800x60
      - series: 'conclave_archive_oldest_timestamp_seconds{instance="shortened"}'
        values: -604800x29 86400x30
      - series: 'conclave_archive_keep_seconds{instance="shortened"}'
        values: 604800x2 180x57
      - series: 'conclave_archive_oldest_timestamp_seconds{instance="lengthened"}'
        values: -604800x29 -518400x30
      - series: 'conclave_archive_keep_seconds{instance="lengthened"}'
        values: 604800x30 2592000x29
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="ConclaveArchivePastShrank", alertstate="firing"})
        eval_time: 4h
        exp_samples: []
      - expr: count by (instance) (ALERTS{alertname="ConclaveArchiveKeepShortened", alertstate="firing"})
        eval_time: 4h
        exp_samples:
          - {labels: '{instance="shortened"}', value: 1}
      - expr: count by (instance) (ALERTS{alertname="ConclaveArchivePastShrank", alertstate="firing"})
        eval_time: 32h
        exp_samples:
          - {labels: '{instance="lost-disk"}', value: 1}
          - {labels: '{instance="shortened"}', value: 1}
      - expr: count by (instance) (ALERTS{alertname="ConclaveArchivePastShrank", alertstate="firing"})
        eval_time: 60h
        exp_samples: []
  - name: a dead archiver stays reported beside a live one
    interval: 1h
    input_series:
      - series: 'conclave_archive_timeline{instance="live"}'
        values: 1x72
      - series: 'up{instance="live"}'
        values: 1x72
      - series: 'conclave_archive_timeline{instance="dead"}'
        values: 1 1
      - series: 'up{instance="dead"}'
        values: 1 1 0x70
      - series: 'up{instance="other-program"}'
        values: 0x72
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="ConclaveArchiveGone", alertstate="firing"})
        eval_time: 1h
        exp_samples: []
      - expr: count by (instance) (ALERTS{alertname="ConclaveArchiveGone", alertstate="firing"})
        eval_time: 4h
        exp_samples:
          - {labels: '{instance="dead"}', value: 1}
      - expr: count by (instance) (ALERTS{alertname="ConclaveArchiveGone", alertstate="firing"})
        eval_time: 72h
        exp_samples:
          - {labels: '{instance="dead"}', value: 1}
  - name: a timeline that rises or falls is a gap
    interval: 1h
    input_series:
      - series: 'conclave_archive_timeline{instance="new"}'
        values: 0 1 1
      - series: 'conclave_archive_timeline{instance="rises"}'
        values: 1 1 2
      - series: 'conclave_archive_timeline{instance="falls"}'
        values: 3 3 1
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="ConclaveArchiveGap", alertstate="firing"})
        eval_time: 2h
        exp_samples:
          - {labels: '{instance="rises"}', value: 1}
          - {labels: '{instance="falls"}', value: 1}
  - name: a lasting lag is reported
    interval: 1h
    input_series:
      - series: 'conclave_archive_copy_lag_seconds{instance="current"}'
        values: 10x2
      - series: 'conclave_archive_copy_lag_seconds{instance="no-copy"}'
        values: NaN NaN NaN
      - series: 'conclave_archive_copy_lag_seconds{instance="brief"}'
        values: 10 10 400
      - series: 'conclave_archive_copy_lag_seconds{instance="stuck"}'
        values: 0+3600x2
      - series: 'conclave_archive_age_seconds{instance="current"}'
        values: 1x2
      - series: 'conclave_archive_age_seconds{instance="stuck"}'
        values: 0+3600x2
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="ConclaveArchiveCopyBehind", alertstate="firing"})
        eval_time: 2h
        exp_samples:
          - {labels: '{instance="stuck"}', value: 1}
      - expr: count by (instance) (ALERTS{alertname="ConclaveArchiveBehind", alertstate="firing"})
        eval_time: 2h
        exp_samples:
          - {labels: '{instance="stuck"}', value: 1}
  - name: damage is reported until it is repaired
    interval: 1h
    input_series:
      - series: 'conclave_archive_verification_failed{instance="a"}'
        values: 0 1 1 0
      - series: 'conclave_archive_missing_ranges{instance="a"}'
        values: 0 1 1 0
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="ConclaveArchiveVerificationFailed", alertstate="firing"})
        eval_time: 1h
        exp_samples:
          - {labels: '{instance="a"}', value: 1}
      - expr: count by (instance) (ALERTS{alertname="ConclaveArchiveFilesMissing", alertstate="firing"})
        eval_time: 2h
        exp_samples:
          - {labels: '{instance="a"}', value: 1}
      - expr: count by (instance) (ALERTS{alertname="ConclaveArchiveVerificationFailed", alertstate="firing"})
        eval_time: 3h
        exp_samples: []
      - expr: count by (instance) (ALERTS{alertname="ConclaveArchiveFilesMissing", alertstate="firing"})
        eval_time: 3h
        exp_samples: []
  - name: the copy has failed, has lost its past, or has a key that expires
    interval: 1h
    input_series:
      - series: 'conclave_archive_copy_failed{instance="good"}'
        values: 0x3
      - series: 'conclave_archive_copy_failed{instance="bad"}'
        values: 0 1x2
      - series: 'conclave_archive_copy_oldest_timestamp_seconds{instance="good"}'
        values: -700000 -604800x2
      - series: 'conclave_archive_copy_oldest_timestamp_seconds{instance="bad"}'
        values: -604800 -86400x2
      - series: 'conclave_archive_copy_keep_seconds{instance="good"}'
        values: 604800x3
      - series: 'conclave_archive_copy_keep_seconds{instance="bad"}'
        values: 604800x3
      - series: 'conclave_archive_copy_key_expiry_timestamp_seconds{instance="good"}'
        values: 2700000x3
      - series: 'conclave_archive_copy_key_expiry_timestamp_seconds{instance="bad"}'
        values: 2500000x3
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="ConclaveArchiveCopyFailed", alertstate="firing"})
        eval_time: 3h
        exp_samples:
          - {labels: '{instance="bad"}', value: 1}
      - expr: count by (instance) (ALERTS{alertname="ConclaveArchiveCopyPastShrank", alertstate="firing"})
        eval_time: 3h
        exp_samples:
          - {labels: '{instance="bad"}', value: 1}
      - expr: count by (instance) (ALERTS{alertname="ConclaveArchiveKeyExpires", alertstate="firing"})
        eval_time: 3h
        exp_samples:
          - {labels: '{instance="bad"}', value: 1}
