# `promtool test rules`: each alert fires when it should, and not before.
rule_files: [alerts.yml]
evaluation_interval: 1m
tests:
  - interval: 1m
    input_series:
      - {series: 'chasqui_shards_without_leader{instance="a",node="1"}', values: "0 0 3x10"}
      - {series: 'chasqui_replicas_behind{instance="a",node="1"}', values: "0x20"}
      - {series: 'chasqui_peer_links{instance="a",node="1"}', values: "2 2 1x18"}
      - {series: 'chasqui_peers{instance="a",node="1"}', values: "2x20"}
      - {series: 'chasqui_disk_pressure{instance="a",node="1"}', values: "0x20"}
      - {series: 'chasqui_disk_free_bytes{instance="a",node="1"}', values: "50 50 9x18"}
      - {series: 'chasqui_disk_bytes{instance="a",node="1"}', values: "100x20"}
      - {series: 'chasqui_queue_size{instance="a",node="1",queue="reads"}', values: "10 10 90x18"}
      - {series: 'chasqui_queue_limit{instance="a",node="1",queue="reads"}', values: "100x20"}
      - {series: 'chasqui_accepted_seconds_bucket{instance="a",node="1",le="1"}', values: "0+50x20"}
      - {series: 'chasqui_accepted_seconds_bucket{instance="a",node="1",le="2"}', values: "0+100x20"}
      - {series: 'chasqui_accepted_seconds_bucket{instance="a",node="1",le="+Inf"}', values: "0+100x20"}
    alert_rule_test:
      - {eval_time: 1m, alertname: ChasquiShardsWithoutLeader, exp_alerts: []}
      - eval_time: 4m
        alertname: ChasquiShardsWithoutLeader
        exp_alerts:
          - exp_labels: {severity: page, instance: a}
            exp_annotations:
              summary: "a sees no leader for 3 shards and cannot accept messages for them"
              action: "Start the nodes that are down: a shard needs two of its three replicas. Then check for a network partition."
              runbook_url: docs/operating/troubleshooting.md#shards-lack-a-leader-or-a-replica
      - {eval_time: 5m, alertname: ChasquiReplicasBehind, exp_alerts: []}
      - eval_time: 8m
        alertname: ChasquiReplicasBehind
        exp_alerts:
          - exp_labels: {severity: ticket, instance: a, node: "1"}
            exp_annotations:
              summary: "a has lagging replicas or cannot reach all of its peers"
              action: "One more failure may make shards unavailable. Search the node's log for 'peer', and check certificates, firewalls and disk space."
              runbook_url: docs/operating/troubleshooting.md#shards-lack-a-leader-or-a-replica
      - eval_time: 13m
        alertname: ChasquiDiskFilling
        exp_alerts:
          - exp_labels: {severity: ticket, instance: a, node: "1"}
            exp_annotations:
              summary: "The disk of a is nearly full"
              action: "Free disk space or enlarge the disk. The node rejects new messages before the disk is full, and loses no accepted message."
              runbook_url: docs/operating/troubleshooting.md#a-disk-is-nearly-full
      - eval_time: 4m
        alertname: ChasquiQueueNearlyFull
        exp_alerts:
          - exp_labels: {severity: ticket, instance: a, node: "1", queue: reads}
            exp_annotations:
              summary: "Queue reads on a is at 90% of its limit"
              action: "The node is overloaded. Check its CPU and disk usage, and add nodes."
              runbook_url: docs/operating/troubleshooting.md#messages-are-slow
      - eval_time: 12m
        alertname: ChasquiSlowToAccept
        exp_alerts:
          - exp_labels: {severity: ticket, instance: a}
            exp_annotations:
              summary: "The 99th percentile of message acceptance latency is 1.98s at a"
              action: "Run chasqui cluster status, which names a degraded node. Otherwise compare the stages in the dashboard."
              runbook_url: docs/operating/troubleshooting.md#messages-are-slow
  # The client certificate expires after 14 days and 1 hour, and is renewed after 3 hours. The peer certificate expires
  # after 30 days and 2 hours, and the CA of b after 2 days and 5 hours.
  - interval: 1m
    input_series:
      - {series: 'chasqui_certificate_expiry_timestamp_seconds{instance="a",certificate="client"}', values: 1213200x180 7776000x180}
      - {series: 'chasqui_certificate_expiry_timestamp_seconds{instance="a",certificate="peer"}', values: 2599200x360}
      - {series: 'chasqui_certificate_expiry_timestamp_seconds{instance="b",certificate="peer_ca"}', values: _x240 190800x120}
    alert_rule_test:
      - {eval_time: 1h, alertname: ChasquiCertificateExpiring, exp_alerts: []}
      - eval_time: 90m
        alertname: ChasquiCertificateExpiring
        exp_alerts:
          - exp_labels: {severity: ticket, instance: a, certificate: client}
            exp_annotations:
              summary: "The client certificate of a is due for renewal"
              action: "Run chasqui cluster status for the date. Renew the certificate and reload the node: see docs/operating/tls.md."
              runbook_url: docs/operating/troubleshooting.md#a-certificate-expires
      - eval_time: 190m
        alertname: ChasquiCertificateExpiring
        exp_alerts:
          - exp_labels: {severity: ticket, instance: a, certificate: peer}
            exp_annotations:
              summary: "The peer certificate of a is due for renewal"
              action: "Run chasqui cluster status for the date. Renew the certificate and reload the node: see docs/operating/tls.md."
              runbook_url: docs/operating/troubleshooting.md#a-certificate-expires
      - {eval_time: 5h, alertname: ChasquiCertificateExpiryImminent, exp_alerts: []}
      - eval_time: 330m
        alertname: ChasquiCertificateExpiryImminent
        exp_alerts:
          - exp_labels: {severity: page, instance: b, certificate: peer_ca}
            exp_annotations:
              summary: "The peer_ca certificate of b expires within two days or has expired"
              action: "Renew the certificate and reload the node now: see docs/operating/tls.md."
              runbook_url: docs/operating/troubleshooting.md#a-certificate-expires
  # A certificate for 24 hours, which is not renewed.
  - interval: 1m
    input_series:
      - {series: 'chasqui_certificate_expiry_timestamp_seconds{instance="a",certificate="client"}', values: 86400x1440}
      - {series: 'chasqui_certificate_notice_seconds{instance="a",certificate="client"}', values: 21600x1440}
    promql_expr_test:
      - {expr: 'ALERTS{alertname=~"ChasquiCertificate.*"}', eval_time: 17h, exp_samples: []}
      - {expr: 'count(ALERTS{alertname=~"ChasquiCertificate.*"})', eval_time: 19h, exp_samples: [{value: 1}]}
      - {expr: 'count(ALERTS{alertname=~"ChasquiCertificate.*"})', eval_time: 22h, exp_samples: [{value: 2}]}
  - interval: 1m
    input_series:
      - {series: 'chasqui_dependency_failing{instance="a",node="1",dependency="log"}', values: 0x4 1x5 0x5}
      - {series: 'chasqui_dependency_failing{instance="a",node="1",dependency="majority"}', values: 1x15}
    alert_rule_test:
      - {eval_time: 6m, alertname: ChasquiDependencyFailing, exp_alerts: []}
      - eval_time: 9m
        alertname: ChasquiDependencyFailing
        exp_alerts:
          - exp_labels: {severity: ticket, instance: a, dependency: log}
            exp_annotations:
              summary: "A dependency of a keeps failing: log"
              action: "Run chasqui cluster status, which gives the error."
              runbook_url: docs/operating/troubleshooting.md#a-dependency-keeps-failing
      - {eval_time: 12m, alertname: ChasquiDependencyFailing, exp_alerts: []}
  - interval: 1m
    input_series:
      - {series: 'chasqui_setting_differs{instance="a",node="1",key="backup.destination",peer="3"}', values: 1x40 stale}
    alert_rule_test:
      - {eval_time: 25m, alertname: ChasquiSettingsDiffer, exp_alerts: []}
      - eval_time: 35m
        alertname: ChasquiSettingsDiffer
        exp_alerts:
          - exp_labels: {severity: ticket, instance: a, key: backup.destination, peer: "3"}
            exp_annotations:
              summary: "backup.destination differs between a and node 3"
              action: "Run chasqui cluster status for the values. Correct the configuration, and restart each changed node."
              runbook_url: docs/operating/troubleshooting.md#settings-differ-between-nodes
      - {eval_time: 45m, alertname: ChasquiSettingsDiffer, exp_alerts: []}
