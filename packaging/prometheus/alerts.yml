# For `rule_files` of prometheus.yml. What each figure means: docs/reference/metrics.md.
groups:
  - name: chasqui
    rules:
      - alert: ChasquiShardsWithoutLeader
        expr: max by (instance) (chasqui_shards_without_leader) > 0
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} knows no leader of {{ $value }} shards: messages there are not accepted"
          action: "Start the nodes that are down: a shard needs two of its three. Then look at the links between them."
      - alert: ChasquiReplicasBehind
        expr: chasqui_replicas_behind > 0 or chasqui_peer_links < chasqui_peers
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} does not keep up with the others, or does not reach them all"
          action: "One more failure may stop its shards. Look for 'peer' in its log: a certificate, a firewall, a full disk."
      - alert: ChasquiDiskFilling
        expr: chasqui_disk_pressure > 0 or chasqui_disk_free_bytes / chasqui_disk_bytes < 0.1
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "The disk of {{ $labels.instance }} is nearly full"
          action: "Make room, or give it a larger disk: it refuses messages before it is full, and loses none."
      - alert: ChasquiQueueNearlyFull
        expr: chasqui_queue_size / chasqui_queue_limit > 0.8
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.queue }} of {{ $labels.instance }} is at {{ $value | humanizePercentage }} of its limit"
          action: "More is asked of it than it can do: look at its CPU and disk, and add nodes."
      - alert: ChasquiSlowToAccept
        expr: histogram_quantile(0.99, sum by (instance, le) (rate(chasqui_accepted_seconds_bucket[5m]))) > 1
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "One message in a hundred waits {{ $value | humanizeDuration }} at {{ $labels.instance }}"
          action: "Its disk is slow, or the links to the others are: chasqui_events_total{event=\"disk_slow\"} tells."
      - alert: ChasquiDataDamaged
        expr: max by (instance) (chasqui_store_damaged + chasqui_shards_with_gaps) > 0
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} has damaged data that has not been repaired"
          action: "Start all nodes and run chasqui cluster verify. See docs/operating/durability.md."
      - alert: ChasquiRepairUnfinished
        expr: max by (instance) (chasqui_store_rebuilding + chasqui_files_missing) > 0
        for: 90m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} is still rebuilding a store or lacks attachments"
          action: "Check its disk, and look for repair_blocked in the logs of the other nodes."
      - alert: ChasquiScrubOverdue
        expr: max by (instance) (chasqui_shards_unverified) > 0
        for: 12h
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} leads shards whose replicas have not all been verified"
          action: "Run chasqui cluster verify. If it is slow, raise scrub_bytes_per_s."
      - alert: ChasquiPurgeOverdue
        expr: max by (instance) (chasqui_purge_age_seconds) > 5 * 86400
        for: 12h
        labels: {severity: ticket}
        annotations:
          summary: "Deleted content may remain on the disk of {{ $labels.instance }} for more than 7 days"
          action: "Look for 'store maintenance did not finish' in its log, or raise scrub_bytes_per_s."
      - alert: ChasquiClockUnconfirmed
        expr: max by (instance) (chasqui_clock_unconfirmed) > 0
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "The clock of {{ $labels.instance }} has jumped or disagrees with its peers"
          action: "Correct the clock within 24 hours. If it is right, run chasqui cluster confirm-clock."
