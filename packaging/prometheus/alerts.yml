# Add this file to `rule_files` in prometheus.yml. docs/reference/metrics.md describes the metrics, and
# docs/operating/troubleshooting.md explains how to respond to each alert.
groups:
  - name: chasqui
    rules:
      # The `up` series of Chasqui nodes. Name the scrape job "chasqui": a target of any other job is recognized only
      # for a day after it last reported Chasqui metrics.
      - record: chasqui:up
        expr: up{job="chasqui"} or (up and on (job, instance) last_over_time(chasqui_ready[1d]))
      - alert: ChasquiNodeDown
        expr: chasqui:up == 0
        for: 2m
        labels: {severity: ticket}
        annotations:
          summary: "Prometheus cannot reach {{ $labels.instance }}"
          action: "Run systemctl status chasquid on the node. If the server is running, check metrics.listen and the firewall."
          runbook_url: docs/operating/troubleshooting.md#a-node-is-down
      - alert: ChasquiNodeHung
        expr: chasqui:up == 1 unless on (job, instance) chasqui_ready
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} responds to scrapes but reports no metrics"
          action: "A server thread is blocked or overloaded. Check the node's disk, CPU and log, then restart it."
          runbook_url: docs/operating/troubleshooting.md#a-node-is-down
      - alert: ChasquiNodeNotServing
        expr: min by (instance) (chasqui_ready) == 0 unless max by (instance) (chasqui_shards_without_leader) > 0
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} is running, but is not ready"
          action: "Run chasqui cluster status on the node. Its disk may hang, or it may have the wrong data."
          runbook_url: docs/operating/troubleshooting.md#a-node-is-down
      - alert: ChasquiClusterDown
        expr: count by (job) (chasqui:up) unless on (job) chasqui_ready
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "Every node of job {{ $labels.job }} is down or hung"
          action: "Start the nodes. If they are running, check the network between them and Prometheus."
          runbook_url: docs/operating/troubleshooting.md#a-node-is-down
      - alert: ChasquiTargetsMissing
        expr: absent(chasqui:up)
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "Prometheus has no Chasqui targets"
          action: "Check that the nodes exist, that service discovery finds them, and that the scrape job is named chasqui."
          runbook_url: docs/operating/troubleshooting.md#a-node-is-down
      # ChasquiShardsWithoutLeader covers the dependency "majority".
      - alert: ChasquiDependencyFailing
        expr: max by (instance, dependency) (chasqui_dependency_failing{dependency!="majority"}) > 0
        for: 2m
        labels: {severity: ticket}
        annotations:
          summary: "A dependency of {{ $labels.instance }} keeps failing: {{ $labels.dependency }}"
          action: "Run chasqui cluster status, which gives the error."
          runbook_url: docs/operating/troubleshooting.md#a-dependency-keeps-failing
      - alert: ChasquiObjectStoreFailing
        expr: sum by (instance) (increase(chasqui_object_store_total{event="failed"}[1h])) > 0
        labels: {severity: ticket}
        annotations:
          summary: "Object store operations on {{ $labels.instance }} failed in the last hour"
          action: "Read the error in the node's log, and check the credentials, the bucket's permissions and the network."
          runbook_url: docs/operating/troubleshooting.md#attachments-fail
      - alert: ChasquiBucketUnusable
        expr: max by (instance) (chasqui_object_store_failing) > 0
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} cannot use the attachments' bucket"
          action: "Run chasqui cluster status, and follow its warning. Attachments in the bucket may be unreadable."
          runbook_url: docs/operating/troubleshooting.md#attachments-fail
      - alert: ChasquiAttachmentsLost
        expr: max by (instance) (chasqui_object_store_lost) > 0
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} has found attachments that the bucket has lost"
          action: "Run chasqui cluster verify, which says why they cannot be put back from the backup."
          runbook_url: docs/operating/troubleshooting.md#attachments-fail
      # After a restart, the node's clients reconnect in a burst, which the admission limits are meant to spread out.
      - alert: ChasquiLimitRejections
        expr: >-
          sum by (instance, limit) (
            increase(chasqui_limit_rejections_total[5m]) unless (
              chasqui_limit_rejections_total{limit=~"hello_per_second|sockets_before_hello_max|connection_address_burst"}
              and on (job) chasqui_uptime_seconds < 300)) > 0
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} keeps rejecting requests because of {{ $labels.limit }}"
          action: "Behind a proxy, check http.trusted_proxies. If the traffic is legitimate, raise the limit."
          runbook_url: docs/operating/troubleshooting.md#requests-are-rejected
      - alert: ChasquiShardsWithoutLeader
        expr: max by (instance) (chasqui_shards_without_leader) > 0
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} sees no leader for {{ $value }} shards and cannot accept messages for them"
          action: "Start the nodes that are down: a shard needs two of its three replicas. Then check for a network partition."
          runbook_url: docs/operating/troubleshooting.md#shards-lack-a-leader-or-a-replica
      - alert: ChasquiReplicasBehind
        expr: chasqui_replicas_behind > 0 or chasqui_peer_links < chasqui_peers
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} has lagging replicas or cannot reach all of its peers"
          action: "One more failure may make shards unavailable. Search the node's log for 'peer', and check certificates, firewalls and disk space."
          runbook_url: docs/operating/troubleshooting.md#shards-lack-a-leader-or-a-replica
      - alert: ChasquiDiskFilling
        expr: >-
          chasqui_disk_pressure > 0 or chasqui_disk_free_bytes / chasqui_disk_bytes < 0.1
          or chasqui_disk_free_inodes < chasqui_disk_inodes / 10
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "The disk of {{ $labels.instance }} is nearly full"
          action: "Free disk space or enlarge the disk. The node rejects new messages before the disk is full, and loses no accepted message."
          runbook_url: docs/operating/troubleshooting.md#a-disk-is-nearly-full
      - alert: ChasquiQueueNearlyFull
        expr: chasqui_queue_size / chasqui_queue_limit > 0.8
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "Queue {{ $labels.queue }} on {{ $labels.instance }} is at {{ $value | humanizePercentage }} of its limit"
          action: "The node is overloaded. Check its CPU and disk usage, and add nodes."
          runbook_url: docs/operating/troubleshooting.md#messages-are-slow
      # The window is much shorter than the delay, so that the pauses of a rolling restart do not add up.
      - alert: ChasquiSlowToAccept
        expr: histogram_quantile(0.99, sum by (instance, le) (rate(chasqui_accepted_seconds_bucket[2m]))) > 1
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "The 99th percentile of message acceptance latency is {{ $value | humanizeDuration }} at {{ $labels.instance }}"
          action: "Run chasqui cluster status, which names a degraded node. Otherwise compare the stages in the dashboard."
          runbook_url: docs/operating/troubleshooting.md#messages-are-slow
      - alert: ChasquiNodeDegraded
        expr: max by (instance, resource) (chasqui_degraded) > 0
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "The {{ $labels.resource }} of {{ $labels.instance }} is much slower than that of its peers"
          action: "The node hands over its shards until it recovers. Check that resource on its machine."
          runbook_url: docs/operating/troubleshooting.md#messages-are-slow
      # These three also cover a standalone server, and nodes that are equally slow.
      - alert: ChasquiDiskSlow
        expr: max by (instance) (chasqui_disk_sync_seconds) > 0.1
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "Disk syncs on {{ $labels.instance }} take more than 100 ms"
          action: "Check the disk, and the other programs that use it."
          runbook_url: docs/operating/troubleshooting.md#messages-are-slow
      - alert: ChasquiPeerSlow
        expr: max by (instance) (chasqui_peer_rtt_seconds) > 0.5
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "Round trips from {{ $labels.instance }} to another node take more than 500 ms"
          action: "Find the peer in the dashboard, and check the link for packet loss and saturation."
          runbook_url: docs/operating/troubleshooting.md#messages-are-slow
      - alert: ChasquiEventLoopLagging
        expr: max by (instance) (chasqui_event_loop_lag_seconds) > 0.1
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "A thread of {{ $labels.instance }} runs more than 100 ms late"
          action: "Check the machine's CPU load and the container's CPU limit. If the server itself uses the CPU, add nodes."
          runbook_url: docs/operating/troubleshooting.md#messages-are-slow
      - alert: ChasquiStoreBehind
        expr: max by (instance) (rate(chasqui_store_behind_seconds_total[5m])) > 0.1
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} holds back writes because RocksDB cannot keep up"
          action: "Use a disk with more throughput, or add nodes."
          runbook_url: docs/operating/troubleshooting.md#messages-are-slow
      - alert: ChasquiWebhookStuck
        expr: sum by (job) (chasqui_webhooks_stuck) > 0
        for: 20m
        labels: {severity: ticket}
        annotations:
          summary: "A bot's webhook keeps failing in job {{ $labels.job }}"
          action: "Run chasqui cluster status, which identifies the bot."
          runbook_url: docs/operating/troubleshooting.md#a-bot-receives-no-events
      - alert: ChasquiUserFlooding
        expr: sum by (job) (chasqui_users_flooding) > 0
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "A user or bot keeps exceeding a rate limit in job {{ $labels.job }}"
          action: "Run chasqui cluster status, which identifies the account."
          runbook_url: docs/operating/troubleshooting.md#requests-are-rejected
      - alert: ChasquiDataDamaged
        expr: max by (instance) (chasqui_store_damaged + chasqui_shards_with_gaps) > 0
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} has damaged data that has not been repaired"
          action: "Start all nodes and run chasqui cluster verify. See docs/operating/durability.md."
          runbook_url: docs/operating/troubleshooting.md#data-is-damaged-or-unverified
      - alert: ChasquiRepairUnfinished
        expr: max by (instance) (chasqui_store_rebuilding + chasqui_files_missing) > 0
        for: 90m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} is still rebuilding a store or lacks attachments"
          action: "Check its disk, and look for repair_blocked in the logs of the other nodes."
          runbook_url: docs/operating/troubleshooting.md#data-is-damaged-or-unverified
      - alert: ChasquiScrubOverdue
        expr: max by (instance) (chasqui_shards_unverified) > 0
        for: 12h
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} leads shards whose replicas have not all been verified"
          action: "Run chasqui cluster verify. If it is slow, raise scrub_bytes_per_s."
          runbook_url: docs/operating/troubleshooting.md#data-is-damaged-or-unverified
      - alert: ChasquiPurgeOverdue
        expr: max by (instance) (chasqui_purge_age_seconds) > 5 * 86400
        for: 12h
        labels: {severity: ticket}
        annotations:
          summary: "Deleted content may remain on the disk of {{ $labels.instance }} for more than 7 days"
          action: "Look for 'store maintenance did not finish' in its log, or raise scrub_bytes_per_s."
          runbook_url: docs/operating/troubleshooting.md#data-is-damaged-or-unverified
      - alert: ChasquiClockUnconfirmed
        expr: max by (instance) (chasqui_clock_unconfirmed) > 0
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "The clock of {{ $labels.instance }} has jumped or disagrees with its peers"
          action: "Correct the clock within 24 hours. If it is right, run chasqui cluster confirm-clock."
          runbook_url: docs/operating/troubleshooting.md#a-clock-is-wrong
      - alert: ChasquiBackupOverdue
        expr: max by (instance) (chasqui_backup_age_seconds > 1.5 * chasqui_backup_interval_seconds)
        for: 1h
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} knows of no recent complete backup"
          action: "Look for 'backup' in the nodes' logs, or raise backup.bytes_per_s."
          runbook_url: docs/operating/troubleshooting.md#the-backup-is-late
      # The reasons are in the summary and not in a label, because a changing label would restart the 5 minutes.
      - alert: ChasquiArchiveBehind
        expr: max by (instance) (chasqui_backup_archive_age_seconds > 60)
        for: 5m
        labels: {severity: page}
        annotations:
          summary: >-
            The backup's recovery point is {{ $value | humanizeDuration }} old according to {{ $labels.instance }}
            {{- range printf "chasqui_backup_holdbacks{instance=%q} > 0" $labels.instance | query | sortByLabel "reason" }};
            reason: {{ .Labels.reason }}{{ end }}
          action: "Run chasqui cluster status for the details. Check that the backup destination is reachable and has space."
          runbook_url: docs/operating/troubleshooting.md#the-backup-is-late
      - alert: ChasquiBackupHeldBack
        expr: max by (instance, reason) (chasqui_backup_holdbacks) > 0
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "The backup's recovery point is held back according to {{ $labels.instance }}; reason: {{ $labels.reason }}"
          action: "Run chasqui cluster status for the details. See docs/operating/backup.md."
          runbook_url: docs/operating/troubleshooting.md#the-backup-is-late
      # The notice period depends on the certificate's lifetime. Nodes before version 0.4.0 do not report it.
      - alert: ChasquiCertificateExpiring
        expr: >-
          min by (instance, certificate) (
            (chasqui_certificate_expiry_timestamp_seconds{certificate="client"} - time() < 14 * 86400 or
             chasqui_certificate_expiry_timestamp_seconds{certificate!="client"} - time() < 30 * 86400)
            unless chasqui_certificate_expiry_timestamp_seconds - time() >= chasqui_certificate_notice_seconds)
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "The {{ $labels.certificate }} certificate of {{ $labels.instance }} is due for renewal"
          action: "Run chasqui cluster status for the date. Renew the certificate and reload the node: see docs/operating/tls.md."
          runbook_url: docs/operating/troubleshooting.md#a-certificate-expires
      - alert: ChasquiCertificateExpiryImminent
        expr: >-
          min by (instance, certificate) (
            chasqui_certificate_expiry_timestamp_seconds - time() < 2 * 86400
            unless chasqui_certificate_expiry_timestamp_seconds - time() >= chasqui_certificate_notice_seconds / 2)
        for: 10m
        labels: {severity: page}
        annotations:
          summary: "The {{ $labels.certificate }} certificate of {{ $labels.instance }} expires within two days or has expired"
          action: "Renew the certificate and reload the node now: see docs/operating/tls.md."
          runbook_url: docs/operating/troubleshooting.md#a-certificate-expires
      # The delay allows for a rolling restart that changes a setting.
      - alert: ChasquiSettingsDiffer
        expr: max by (instance, key, peer) (chasqui_setting_differs) > 0
        for: 30m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.key }} differs between {{ $labels.instance }} and node {{ $labels.peer }}"
          action: "Run chasqui cluster status for the values. Correct the configuration, and restart each changed node."
          runbook_url: docs/operating/troubleshooting.md#settings-differ-between-nodes
