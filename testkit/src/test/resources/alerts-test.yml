# AlertsTest runs these cases with promtool.
rule_files:
  - ../../../../deploy/prometheus/alerts.yml
tests:
  - name: One disk of three is slow, and recovers
    interval: 1m
    input_series:
      - {series: 'conclave_disk_slow{instance="a"}', values: 1x11 0x5}
      - {series: 'conclave_spare_disks{instance="a"}', values: 0x11 1x5}
      - {series: 'etcd_server_is_learner{instance="a"}', values: 0x17}
    alert_rule_test:
      - eval_time: 3m
        alertname: ConclaveNoSpareDisk
        exp_alerts: []
      - eval_time: 6m
        alertname: ConclaveNoSpareDisk
        exp_alerts:
          - exp_labels: {instance: a, severity: warning}
            exp_annotations:
              summary: "the disk of a is slow or hung, and its cluster has no healthy disk to spare"
              runbook_url: "file:///usr/share/doc/conclave/docs/troubleshooting.md#a-disk-is-slow-or-hangs"
      - eval_time: 11m
        alertname: ConclaveSlowDisk
        exp_alerts:
          - exp_labels: {instance: a, severity: warning}
            exp_annotations:
              summary: "the disk of a is slow to sync the journal"
              runbook_url: "file:///usr/share/doc/conclave/docs/troubleshooting.md#a-disk-is-slow-or-hangs"
      - eval_time: 13m
        alertname: ConclaveNoSpareDisk
        exp_alerts: []
      - eval_time: 13m
        alertname: ConclaveSlowDisk
        exp_alerts: []
  - name: One disk of five is slow, and later another member fails
    interval: 1m
    input_series:
      - {series: 'conclave_disk_slow{instance="a"}', values: 1x20}
      - {series: 'conclave_spare_disks{instance="a"}', values: 1x11 0x8}
      - {series: 'etcd_server_is_learner{instance="a"}', values: 0x20}
    alert_rule_test:
      - eval_time: 11m
        alertname: ConclaveNoSpareDisk
        exp_alerts: []
      - eval_time: 11m
        alertname: ConclaveSlowDisk
        exp_alerts:
          - exp_labels: {instance: a, severity: warning}
            exp_annotations:
              summary: "the disk of a is slow to sync the journal"
              runbook_url: "file:///usr/share/doc/conclave/docs/troubleshooting.md#a-disk-is-slow-or-hangs"
      - eval_time: 18m
        alertname: ConclaveNoSpareDisk
        exp_alerts:
          - exp_labels: {instance: a, severity: warning}
            exp_annotations:
              summary: "the disk of a is slow or hung, and its cluster has no healthy disk to spare"
              runbook_url: "file:///usr/share/doc/conclave/docs/troubleshooting.md#a-disk-is-slow-or-hangs"
  - name: A healthy member is not named
    interval: 1m
    input_series:
      - {series: 'conclave_disk_slow{instance="a"}', values: 0x11}
      - {series: 'conclave_spare_disks{instance="a"}', values: 0x11}
      - {series: 'etcd_server_is_learner{instance="a"}', values: 0x11}
    alert_rule_test:
      - eval_time: 11m
        alertname: ConclaveNoSpareDisk
        exp_alerts: []
  - name: A learner is slow
    interval: 1m
    input_series:
      - {series: 'conclave_disk_slow{instance="a"}', values: 1x11}
      - {series: 'conclave_spare_disks{instance="a"}', values: 0x11}
      - {series: 'etcd_server_is_learner{instance="a"}', values: 1x11}
    alert_rule_test:
      - eval_time: 11m
        alertname: ConclaveNoSpareDisk
        exp_alerts: []
      - eval_time: 11m
        alertname: ConclaveSlowDisk
        exp_alerts:
          - exp_labels: {instance: a, severity: warning}
            exp_annotations:
              summary: "the disk of a is slow to sync the journal"
              runbook_url: "file:///usr/share/doc/conclave/docs/troubleshooting.md#a-disk-is-slow-or-hangs"
  - name: The disk of a single member hangs
    interval: 1m
    input_series:
      - {series: 'conclave_disk_slow{instance="a"}', values: 1x6}
      - {series: 'conclave_spare_disks{instance="a"}', values: -1x6}
      - {series: 'etcd_server_is_learner{instance="a"}', values: 0x6}
      - {series: 'conclave_disk_hung{instance="a"}', values: 1x6}
    alert_rule_test:
      - eval_time: 6m
        alertname: ConclaveNoSpareDisk
        exp_alerts:
          - exp_labels: {instance: a, severity: warning}
            exp_annotations:
              summary: "the disk of a is slow or hung, and its cluster has no healthy disk to spare"
              runbook_url: "file:///usr/share/doc/conclave/docs/troubleshooting.md#a-disk-is-slow-or-hangs"
      - eval_time: 3m
        alertname: ConclaveHungDisk
        exp_alerts:
          - exp_labels: {instance: a, severity: critical}
            exp_annotations:
              summary: "a stores no writes, because its disk hangs"
              runbook_url: "file:///usr/share/doc/conclave/docs/troubleshooting.md#a-disk-is-slow-or-hangs"
  - name: A stopped learner does not endanger the quorum
    interval: 1m
    input_series:
      - {series: 'conclave_spare_voters{instance="a"}', values: 1x6}
      - {series: 'etcd_peer_active{instance="a",peer="b"}', values: 1x6}
      - {series: 'conclave_peer_is_learner{instance="a",peer="b"}', values: 0x6}
      - {series: 'etcd_peer_active{instance="a",peer="c"}', values: 1x6}
      - {series: 'conclave_peer_is_learner{instance="a",peer="c"}', values: 0x6}
      - {series: 'etcd_peer_active{instance="a",peer="d"}', values: 0x6}
      - {series: 'conclave_peer_is_learner{instance="a",peer="d"}', values: 1x6}
    alert_rule_test:
      - eval_time: 6m
        alertname: ConclaveAtRisk
        exp_alerts: []
  - name: Learners do not make up for a stopped voter
    interval: 1m
    input_series:
      - {series: 'conclave_spare_voters{instance="a"}', values: 0x6}
      - {series: 'etcd_peer_active{instance="a",peer="b"}', values: 1x6}
      - {series: 'conclave_peer_is_learner{instance="a",peer="b"}', values: 0x6}
      - {series: 'etcd_peer_active{instance="a",peer="c"}', values: 0x6}
      - {series: 'conclave_peer_is_learner{instance="a",peer="c"}', values: 0x6}
      - {series: 'etcd_peer_active{instance="a",peer="d"}', values: 1x6}
      - {series: 'conclave_peer_is_learner{instance="a",peer="d"}', values: 1x6}
      - {series: 'etcd_peer_active{instance="a",peer="e"}', values: 1x6}
      - {series: 'conclave_peer_is_learner{instance="a",peer="e"}', values: 1x6}
    alert_rule_test:
      - eval_time: 6m
        alertname: ConclaveAtRisk
        exp_alerts:
          - exp_labels: {instance: a, severity: critical}
            exp_annotations:
              summary: "a knows no voter to spare: one more failure ends the quorum, if it is not lost already"
              runbook_url: "file:///usr/share/doc/conclave/docs/troubleshooting.md#a-member-is-unreachable"
  - name: Two voters and a learner tolerate no failure
    interval: 1m
    input_series:
      - {series: 'conclave_spare_voters{instance="a"}', values: 0x6}
      - {series: 'etcd_peer_active{instance="a",peer="b"}', values: 1x6}
      - {series: 'conclave_peer_is_learner{instance="a",peer="b"}', values: 0x6}
      - {series: 'etcd_peer_active{instance="a",peer="c"}', values: 1x6}
      - {series: 'conclave_peer_is_learner{instance="a",peer="c"}', values: 1x6}
    alert_rule_test:
      - eval_time: 6m
        alertname: ConclaveAtRisk
        exp_alerts:
          - exp_labels: {instance: a, severity: critical}
            exp_annotations:
              summary: "a knows no voter to spare: one more failure ends the quorum, if it is not lost already"
              runbook_url: "file:///usr/share/doc/conclave/docs/troubleshooting.md#a-member-is-unreachable"
  - name: A voter that receives no entries does not count
    interval: 1m
    input_series:
      - {series: 'etcd_peer_active{instance="a",peer="b"}', values: 1x6}
      - {series: 'conclave_peer_stuck{instance="a",peer="b"}', values: 0x6}
      - {series: 'etcd_peer_active{instance="a",peer="c"}', values: 1x6}
      - {series: 'conclave_peer_stuck{instance="a",peer="c"}', values: 1x6}
      - {series: 'conclave_spare_voters{instance="a"}', values: 0x6}
      - {series: 'conclave_spare_voters{instance="single"}', values: 0x6}
    alert_rule_test:
      - eval_time: 6m
        alertname: ConclaveAtRisk
        exp_alerts:
          - exp_labels: {instance: a, severity: critical}
            exp_annotations:
              summary: "a knows no voter to spare: one more failure ends the quorum, if it is not lost already"
              runbook_url: "file:///usr/share/doc/conclave/docs/troubleshooting.md#a-member-is-unreachable"
  - name: Refusals by a quota are no failures
    interval: 1m
    input_series:
      - {series: 'conclave_build_info{instance="a"}', values: 1x20}
      - {series: 'grpc_server_handled_total{instance="a",grpc_method="Put",grpc_code="OK"}', values: 0+60x20}
      - {series: 'grpc_server_handled_total{instance="a",grpc_method="Put",grpc_code="ResourceExhausted"}', values: 0+60x20}
      - {series: 'conclave_grpc_over_quota_total{instance="a",grpc_method="Put"}', values: 0+60x20}
    alert_rule_test:
      - eval_time: 20m
        alertname: ConclaveCallsFail
        exp_alerts: []
  - name: A quota hides no other failures
    interval: 1m
    input_series:
      - {series: 'conclave_build_info{instance="a"}', values: 1x20}
      - {series: 'grpc_server_handled_total{instance="a",grpc_method="Put",grpc_code="OK"}', values: 0+60x20}
      - {series: 'grpc_server_handled_total{instance="a",grpc_method="Put",grpc_code="ResourceExhausted"}', values: 0+60x20}
      - {series: 'conclave_grpc_over_quota_total{instance="a",grpc_method="Put"}', values: 0+30x20}
    alert_rule_test:
      - eval_time: 20m
        alertname: ConclaveCallsFail
        exp_alerts:
          - exp_labels: {instance: a, grpc_method: Put, severity: warning}
            exp_annotations:
              summary: "25% of the v3 calls Put fail on a"
              runbook_url: "file:///usr/share/doc/conclave/docs/troubleshooting.md#clients-are-refused"
  - name: Calls fail on a member without a series for refusals
    interval: 1m
    input_series:
      - {series: 'conclave_build_info{instance="a"}', values: 1x20}
      - {series: 'grpc_server_handled_total{instance="a",grpc_method="Put",grpc_code="OK"}', values: 0+60x20}
      - {series: 'grpc_server_handled_total{instance="a",grpc_method="Put",grpc_code="ResourceExhausted"}', values: 0+60x20}
    alert_rule_test:
      - eval_time: 20m
        alertname: ConclaveCallsFail
        exp_alerts:
          - exp_labels: {instance: a, grpc_method: Put, severity: warning}
            exp_annotations:
              summary: "50% of the v3 calls Put fail on a"
              runbook_url: "file:///usr/share/doc/conclave/docs/troubleshooting.md#clients-are-refused"
  - name: A member has set its files aside before its first scrape
    interval: 1m
    input_series:
      - {series: 'conclave_repair_age_seconds{instance="a", kind="files_set_aside"}', values: 20+60x70}
    alert_rule_test:
      - eval_time: 1m
        alertname: ConclaveRepairedItself
        exp_alerts:
          - exp_labels: {instance: a, kind: files_set_aside, severity: warning}
            exp_annotations:
              summary: "a has repaired itself within the last hour (files_set_aside); conclavectl doctor names the remedy"
              runbook_url: "file:///usr/share/doc/conclave/docs/troubleshooting.md#a-member-has-repaired-itself"
      - eval_time: 61m
        alertname: ConclaveRepairedItself
        exp_alerts: []
  - name: One learner is behind, and only a member that is cut off says so of the other
    interval: 1m
    input_series:
      - {series: 'conclave_learner_behind_seconds{job="j", instance="a", peer="d"}', values: 90x5}
      - {series: 'conclave_learner_behind_seconds{job="j", instance="b", peer="d"}', values: 90x5}
      - {series: 'conclave_learner_behind_seconds{job="j", instance="a", peer="e"}', values: 90x5}
      - {series: 'conclave_learner_behind_seconds{job="j", instance="b", peer="e"}', values: 1x5}
    alert_rule_test:
      - eval_time: 3m
        alertname: ConclaveLearnerBehind
        exp_alerts:
          - exp_labels: {job: j, peer: d, severity: warning}
            exp_annotations:
              summary: "the learner d may lack the writes of the last 90 seconds"
              runbook_url: "file:///usr/share/doc/conclave/docs/troubleshooting.md#a-member-or-its-network-is-slow"
