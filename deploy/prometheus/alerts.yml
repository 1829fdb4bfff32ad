# Alerts for a Conclave cluster. Each links to its remedy in docs/troubleshooting.md.
# A job may have any name; rates are over five minutes, so scrape every minute or more often.
groups:
  - name: conclave
    rules:
      - alert: ConclaveNoLeader
        expr: etcd_server_has_leader == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} has no leader: writes to it fail"
          runbook_url: "file:///usr/share/doc/conclave/docs/troubleshooting.md#there-is-no-leader"
      - alert: ConclaveLeaderChanges
        expr: increase(etcd_server_leader_changes_seen_total[15m]) > 3
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} saw {{ $value }} leaders in 15 minutes: disk, network or machine is too slow for the election timeout"
          runbook_url: "file:///usr/share/doc/conclave/docs/troubleshooting.md#the-leader-keeps-changing"
      - alert: ConclaveDiskNearlyFull
        expr: etcd_disk_free_bytes < 4 * etcd_disk_reserve_bytes
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} has {{ $value | humanize1024 }}B of disk left; it refuses writes below its reserve"
          runbook_url: "file:///usr/share/doc/conclave/docs/troubleshooting.md#a-disk-is-full"
      - alert: ConclaveSlowDisk
        expr: conclave_disk_slow > 0 or histogram_quantile(0.99, rate(etcd_wal_fsync_durations_seconds_bucket[5m])) > 0.5
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "the disk of {{ $labels.instance }} is slow to sync the journal"
          runbook_url: "file:///usr/share/doc/conclave/docs/troubleshooting.md#a-disk-is-slow-or-hangs"
      - alert: ConclaveNoSpareDisk
        # Each member counts the disks of its own cluster, so a job may have several clusters.
        expr: conclave_disk_slow > 0 and conclave_spare_disks <= 0 and etcd_server_is_learner == 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "the disk of {{ $labels.instance }} is slow or hung, and its cluster has no healthy disk to spare"
          runbook_url: "file:///usr/share/doc/conclave/docs/troubleshooting.md#a-disk-is-slow-or-hangs"
      - alert: ConclaveHungDisk
        expr: conclave_disk_hung > 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} stores no writes, because its disk hangs"
          runbook_url: "file:///usr/share/doc/conclave/docs/troubleshooting.md#a-disk-is-slow-or-hangs"
      - alert: ConclaveProposalsFail
        expr: rate(etcd_server_proposal_failed_total[5m]) > 0.1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "writes fail on {{ $labels.instance }}"
          runbook_url: "file:///usr/share/doc/conclave/docs/troubleshooting.md#clients-are-refused"
      - alert: ConclaveCallsFail
        # Other codes are mistakes of the client, or the normal end of a stream.
        # A full prefix has its own alert. Not every method and release has a series for its refusals.
        expr: |
          (
            sum by (job, instance, grpc_method) (rate(grpc_server_handled_total{grpc_code=~"Unknown|ResourceExhausted|Internal|Unavailable|DeadlineExceeded"}[5m]))
            - (sum by (job, instance, grpc_method) (rate(conclave_grpc_over_quota_total[5m]))
              or 0 * sum by (job, instance, grpc_method) (rate(grpc_server_handled_total[5m])))
          )
            / sum by (job, instance, grpc_method) (rate(grpc_server_handled_total[5m])) > 0.05
          and on (job, instance) conclave_build_info
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value | humanizePercentage }} of the v3 calls {{ $labels.grpc_method }} fail on {{ $labels.instance }}"
          runbook_url: "file:///usr/share/doc/conclave/docs/troubleshooting.md#clients-are-refused"
      - alert: ConclaveSlowCalls
        # Needs --metrics=extensive. Other services have calls that wait on purpose, such as Lock.
        expr: |
          histogram_quantile(0.99, rate(grpc_server_handling_seconds_bucket{grpc_service="etcdserverpb.KV"}[5m])) > 0.5
          and on (job, instance) conclave_build_info
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "1 % of the v3 calls {{ $labels.grpc_method }} take more than {{ $value | humanizeDuration }} on {{ $labels.instance }}"
          runbook_url: "file:///usr/share/doc/conclave/docs/troubleshooting.md#a-client-causes-the-load"
      - alert: ConclaveSlowNetwork
        expr: histogram_quantile(0.99, rate(etcd_network_peer_round_trip_time_seconds_bucket[5m])) > 0.25
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "1 % of the round trips from {{ $labels.instance }} to member {{ $labels.To }} take more than {{ $value | humanizeDuration }}"
          runbook_url: "file:///usr/share/doc/conclave/docs/troubleshooting.md#a-member-or-its-network-is-slow"
      - alert: ConclaveMemberSilent
        expr: etcd_peer_active == 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has had no contact with member {{ $labels.peer }} for five minutes"
          runbook_url: "file:///usr/share/doc/conclave/docs/troubleshooting.md#a-member-is-unreachable"
      - alert: ConclaveAtRisk
        # The second condition leaves out a single voter, which never has one to spare.
        expr: >-
          min by (instance) (conclave_spare_voters) <= 0
          and on (instance) (etcd_peer_active unless conclave_peer_is_learner == 1)
          unless on (instance) etcd_server_is_learner == 1
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} knows no voter to spare: one more failure ends the quorum, if it is not lost already"
          runbook_url: "file:///usr/share/doc/conclave/docs/troubleshooting.md#a-member-is-unreachable"
      - alert: ConclaveFaultyLink
        expr: avg_over_time(conclave_peer_link_faulty[5m]) > 0.3
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "the link from {{ $labels.instance }} to member {{ $labels.peer }} loses packets or is closed; conclavectl doctor names the cause"
          runbook_url: "file:///usr/share/doc/conclave/docs/troubleshooting.md#a-member-is-unreachable"
      - alert: ConclaveMemberStarved
        expr: conclave_starved > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} is paused or busy for most of the time"
          runbook_url: "file:///usr/share/doc/conclave/docs/troubleshooting.md#a-member-or-its-network-is-slow"
      - alert: ConclaveMemberLags
        expr: etcd_peer_lag_entries > 10000 or etcd_peer_lag_entries and conclave_peer_stuck > 0 and etcd_peer_active > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "member {{ $labels.peer }} lacks {{ $value }} entries of the log"
          runbook_url: "file:///usr/share/doc/conclave/docs/troubleshooting.md#a-member-or-its-network-is-slow"
      - alert: ConclaveLearnerBehind
        expr: min by (job, peer) (conclave_learner_behind_seconds) > 30
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "the learner {{ $labels.peer }} may lack the writes of the last {{ $value }} seconds"
          runbook_url: "file:///usr/share/doc/conclave/docs/troubleshooting.md#a-member-or-its-network-is-slow"
      - alert: ConclaveKeysNearLimit
        expr: etcd_store_tree_bytes > 0.8 * etcd_store_tree_limit_bytes
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "the keys take more than 80 % of their memory limit on {{ $labels.instance }}"
          runbook_url: "file:///usr/share/doc/conclave/docs/troubleshooting.md#the-store-is-full"
      - alert: ConclaveQuotaNearlyFull
        # The quota is -1 if there is none.
        expr: etcd_mvcc_db_total_size_in_bytes / etcd_store_quota_bytes > 0.8 and on (job, instance) conclave_build_info
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "the keys take {{ $value | humanizePercentage }} of the quota on {{ $labels.instance }}: delete some, or raise --quota-backend-bytes"
          runbook_url: "file:///usr/share/doc/conclave/docs/troubleshooting.md#the-store-is-full"
      - alert: ConclavePrefixNearlyFull
        expr: conclave_prefix_quota_used_bytes / conclave_prefix_quota_bytes > 0.8
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "the prefix {{ $labels.prefix }} uses {{ $value | humanizePercentage }} of its quota"
          runbook_url: "file:///usr/share/doc/conclave/docs/troubleshooting.md#a-prefix-is-full"
      - alert: ConclavePrefixRefusesWrites
        expr: increase(conclave_prefix_quota_refusals_total[5m]) > 0
        labels:
          severity: warning
        annotations:
          summary: "the quota of {{ $labels.prefix }} refuses writes: delete keys in it, or raise it with conclavectl quota set"
          runbook_url: "file:///usr/share/doc/conclave/docs/troubleshooting.md#a-prefix-is-full"
      - alert: ConclaveNoSpace
        expr: etcd_store_no_space > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} refuses writes, because its quota, heap or disk is full"
          runbook_url: "file:///usr/share/doc/conclave/docs/troubleshooting.md#something-is-full"
      - alert: ConclaveDamagedValues
        expr: etcd_store_damaged_values > 0
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "{{ $value }} values are damaged on the disk of {{ $labels.instance }} and are not repaired"
          runbook_url: "file:///usr/share/doc/conclave/docs/troubleshooting.md#values-are-damaged"
      - alert: ConclaveMemberDiffers
        expr: etcd_server_state_corrupt > 0 or increase(etcd_server_state_mismatches_total[1h]) > 0
        labels:
          severity: critical
        annotations:
          summary: "The data of {{ $labels.instance }} differs, or recently differed, from that of other members"
          runbook_url: "file:///usr/share/doc/conclave/docs/troubleshooting.md#members-differ"
      - alert: ConclaveRepairedItself
        # increase() of the counter would miss a repair that precedes the member's first scrape.
        expr: conclave_repair_age_seconds < 3600
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has repaired itself within the last hour ({{ $labels.kind }}); conclavectl doctor names the remedy"
          runbook_url: "file:///usr/share/doc/conclave/docs/troubleshooting.md#a-member-has-repaired-itself"
      - alert: ConclaveMembersReplaced
        expr: increase(conclave_member_replacements_total[1h]) > 1.5
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has seen several members lose their data directories within an hour"
          runbook_url: "file:///usr/share/doc/conclave/docs/troubleshooting.md#members-keep-losing-their-data"
      - alert: ConclaveMemberWaits
        expr: conclave_waiting > 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} is in the state {{ $labels.state }}; conclavectl doctor names the remedy"
          runbook_url: "file:///usr/share/doc/conclave/docs/troubleshooting.md#the-process-runs-but-waits"
      - alert: ConclaveSlowWatchers
        expr: increase(etcd_watch_slow_consumers_total[15m]) > 0
        labels:
          severity: info
        annotations:
          summary: "{{ $labels.instance }} ended watches whose readers fell behind"
          runbook_url: "file:///usr/share/doc/conclave/docs/troubleshooting.md#watches-fall-behind"
      - alert: ConclaveWatchesLag
        expr: etcd_debugging_mvcc_slow_watcher_total > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} v3 watches on {{ $labels.instance }} receive their events late"
          runbook_url: "file:///usr/share/doc/conclave/docs/troubleshooting.md#watches-fall-behind"
      - alert: ConclaveFileDescriptors
        # A member refuses clients long before it has none left.
        expr: etcd_server_file_descriptors_used_total > 0.5 * clamp_max(process_max_fds, 24502)
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} will soon refuse connections: it has {{ $value }} files and connections open"
          runbook_url: "file:///usr/share/doc/conclave/docs/troubleshooting.md#connections-run-out"
      - alert: ConclaveCertificateEnds
        expr: etcd_tls_certificate_expiry_seconds < 14 * 86400
        labels:
          severity: warning
        annotations:
          summary: "a certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}"
          runbook_url: "file:///usr/share/doc/conclave/docs/troubleshooting.md#a-certificate-expires-or-is-refused"
      - alert: ConclaveGone
        expr: absent(etcd_server_has_leader)
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "no member responds"
          runbook_url: "file:///usr/share/doc/conclave/docs/troubleshooting.md#there-is-no-leader"
