# Alerts for 'conclavectl archive run --listen-metrics'. Each links to its remedy in docs/troubleshooting.md.
groups:
  - name: conclave-archive
    rules:
      - alert: ConclaveArchiveBehind
        # Kubernetes compacts after five minutes, and the archive then has a gap.
        expr: conclave_archive_age_seconds > 60
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "the archive at {{ $labels.instance }} is {{ $value | humanizeDuration }} behind: its log names the cause"
          runbook_url: "file:///usr/share/doc/conclave/docs/troubleshooting.md#the-archive-is-behind"
      - alert: ConclaveArchiveGone
        expr: >-
          (max_over_time(conclave_archive_timeline[1d]) unless conclave_archive_timeline)
          or (up == 0 and on (job, instance) max_over_time(conclave_archive_timeline[30d]))
          or up{job="conclave-archive"} == 0
          or absent(conclave_archive_timeline)
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "the archiver {{ $labels.instance }} does not respond"
          runbook_url: "file:///usr/share/doc/conclave/docs/troubleshooting.md#the-archive-is-behind"
      - alert: ConclaveArchiveGap
        expr: >-
          conclave_archive_timeline > clamp_min(min_over_time(conclave_archive_timeline[1d]), 1)
          or conclave_archive_timeline < max_over_time(conclave_archive_timeline[1d])
        labels:
          severity: warning
        annotations:
          summary: "the archive at {{ $labels.instance }} has a new gap, or its cluster was restored: its log names the cause"
          runbook_url: "file:///usr/share/doc/conclave/docs/troubleshooting.md#the-archive-is-behind"
      - alert: ConclaveArchiveSnapshotOverdue
        expr: conclave_archive_snapshot_overdue_seconds > 3600
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "the archive at {{ $labels.instance }} gets no new snapshot, so it cannot be pruned: check the disk and the user's role"
          runbook_url: "file:///usr/share/doc/conclave/docs/troubleshooting.md#the-archive-is-behind"
      - alert: ConclaveArchiveDiskFills
        expr: predict_linear(conclave_archive_disk_free_bytes[6h], 86400) < 0
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "the disk of the archive at {{ $labels.instance }} will be full within a day: make room, or run 'archive prune'"
          runbook_url: "file:///usr/share/doc/conclave/docs/troubleshooting.md#the-archive-is-behind"
      - alert: ConclaveArchiveUnverified
        expr: time() - conclave_archive_verified_timestamp_seconds > 86400
        for: 1d
        labels:
          severity: warning
        annotations:
          summary: "the archive at {{ $labels.instance }} has not passed its daily verification: run 'archive verify' as the archive's owner"
          runbook_url: "file:///usr/share/doc/conclave/docs/troubleshooting.md#the-archive-is-damaged-or-too-short"
      - alert: ConclaveArchiveVerificationFailed
        expr: conclave_archive_verification_failed > 0
        labels:
          severity: critical
        annotations:
          summary: "the archive at {{ $labels.instance }} has failed its verification: replace or remove the damaged files, and verify again"
          runbook_url: "file:///usr/share/doc/conclave/docs/troubleshooting.md#the-archive-is-damaged-or-too-short"
      - alert: ConclaveArchiveFilesMissing
        expr: conclave_archive_missing_ranges > 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "the archive at {{ $labels.instance }} has lost files: 'archive status' names them"
          runbook_url: "file:///usr/share/doc/conclave/docs/troubleshooting.md#the-archive-is-damaged-or-too-short"
      - alert: ConclaveArchivePastShrank
        # Ordinary pruning also moves the oldest moment, but leaves what --keep promised before.
        expr: >-
          conclave_archive_oldest_timestamp_seconds > min_over_time(conclave_archive_oldest_timestamp_seconds[1d])
          and time() - conclave_archive_oldest_timestamp_seconds + 600
          < (max_over_time(conclave_archive_keep_seconds[7d] offset 1d) or max_over_time(conclave_archive_keep_seconds[1d]))
        labels:
          severity: critical
        annotations:
          summary: "the archive at {{ $labels.instance }} no longer reaches as far back as it should: check that the copy has the rest"
          runbook_url: "file:///usr/share/doc/conclave/docs/troubleshooting.md#the-archive-is-damaged-or-too-short"
      - alert: ConclaveArchiveKeepShortened
        expr: conclave_archive_keep_seconds < max_over_time(conclave_archive_keep_seconds[1d])
        labels:
          severity: warning
        annotations:
          summary: "the archive at {{ $labels.instance }} will keep only {{ $value | humanizeDuration }}: if that is a mistake, correct --keep before it applies"
          runbook_url: "file:///usr/share/doc/conclave/docs/troubleshooting.md#the-archive-is-damaged-or-too-short"
      - alert: ConclaveArchiveCopyBehind
        expr: conclave_archive_copy_lag_seconds > 300
        for: 10m
        labels:
          severity: critical
        annotations:
          summary: "the archive at {{ $labels.instance }} is {{ $value | humanizeDuration }} ahead of its copy: 'archive status' shows the error"
          runbook_url: "file:///usr/share/doc/conclave/docs/troubleshooting.md#the-copy-fails"
      - alert: ConclaveArchiveCopyFailed
        expr: conclave_archive_copy_failed > 0
        for: 10m
        labels:
          severity: critical
        annotations:
          summary: "the copy of the archive at {{ $labels.instance }} lacks files, has vanished or cannot be written: 'archive status' shows the cause"
          runbook_url: "file:///usr/share/doc/conclave/docs/troubleshooting.md#the-copy-fails"
      - alert: ConclaveArchiveCopyPastShrank
        expr: >-
          conclave_archive_copy_oldest_timestamp_seconds > min_over_time(conclave_archive_copy_oldest_timestamp_seconds[1d])
          and time() - conclave_archive_copy_oldest_timestamp_seconds + 600
          < (max_over_time(conclave_archive_copy_keep_seconds[7d] offset 1d) or max_over_time(conclave_archive_copy_keep_seconds[1d]))
        for: 10m
        labels:
          severity: critical
        annotations:
          summary: "the copy of the archive at {{ $labels.instance }} no longer reaches as far back as it should: check the bucket's lifecycle rules"
          runbook_url: "file:///usr/share/doc/conclave/docs/troubleshooting.md#the-copy-fails"
      - alert: ConclaveArchiveKeyExpires
        expr: conclave_archive_copy_key_expiry_timestamp_seconds - time() < 30 * 86400
        labels:
          severity: warning
        annotations:
          summary: "a key of the archive at {{ $labels.instance }} expires within 30 days: renew it, and replace the file of --encrypt-to"
          runbook_url: "file:///usr/share/doc/conclave/docs/troubleshooting.md#the-copy-fails"
