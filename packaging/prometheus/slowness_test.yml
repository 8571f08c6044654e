# Tests of the alerts about slowness and single accounts. In each, "a" has the fault, and "b" has a harmless variant.
rule_files: [alerts.yml]
evaluation_interval: 1m
tests:
  - interval: 1m
    input_series:
      - {series: 'chasqui_degraded{instance="a",resource="disk"}', values: "1x30"}
      - {series: 'chasqui_degraded{instance="b",resource="disk"}', values: "0 1 1 0x27"}
    alert_rule_test:
      - {eval_time: 4m, alertname: ChasquiNodeDegraded, exp_alerts: []}
      - eval_time: 6m
        alertname: ChasquiNodeDegraded
        exp_alerts:
          - exp_labels: {severity: ticket, instance: a, resource: disk}
            exp_annotations:
              summary: "The disk of a is much slower than that of its peers"
              action: "The node hands over its shards until it recovers. Check that resource on its machine."
              runbook_url: docs/operating/troubleshooting.md#messages-are-slow

  - interval: 1m
    input_series:
      - {series: 'chasqui_disk_sync_seconds{instance="a"}', values: "0.3x30"}
      - {series: 'chasqui_disk_sync_seconds{instance="b"}', values: "0.02x30"}
    alert_rule_test:
      - {eval_time: 9m, alertname: ChasquiDiskSlow, exp_alerts: []}
      - eval_time: 11m
        alertname: ChasquiDiskSlow
        exp_alerts:
          - exp_labels: {severity: ticket, instance: a}
            exp_annotations:
              summary: "Disk syncs on a take more than 100 ms"
              action: "Check the disk, and the other programs that use it."
              runbook_url: docs/operating/troubleshooting.md#messages-are-slow

  - interval: 1m
    input_series:
      - {series: 'chasqui_peer_rtt_seconds{instance="a"}', values: "0.6x30"}
      - {series: 'chasqui_peer_rtt_seconds{instance="b"}', values: "0.3x30"}
    alert_rule_test:
      - {eval_time: 9m, alertname: ChasquiPeerSlow, exp_alerts: []}
      - eval_time: 11m
        alertname: ChasquiPeerSlow
        exp_alerts:
          - exp_labels: {severity: ticket, instance: a}
            exp_annotations:
              summary: "Round trips from a to another node take more than 500 ms"
              action: "Find the peer in the dashboard, and check the link for packet loss and saturation."
              runbook_url: docs/operating/troubleshooting.md#messages-are-slow

  - interval: 1m
    input_series:
      - {series: 'chasqui_event_loop_lag_seconds{instance="a"}', values: "0.2x30"}
      - {series: 'chasqui_event_loop_lag_seconds{instance="b"}', values: "2 2 0.001x28"}
    alert_rule_test:
      - {eval_time: 9m, alertname: ChasquiEventLoopLagging, exp_alerts: []}
      - eval_time: 11m
        alertname: ChasquiEventLoopLagging
        exp_alerts:
          - exp_labels: {severity: ticket, instance: a}
            exp_annotations:
              summary: "A thread of a runs more than 100 ms late"
              action: "Check the machine's CPU load and the container's CPU limit. If the server itself uses the CPU, add nodes."
              runbook_url: docs/operating/troubleshooting.md#messages-are-slow

  - interval: 1m
    input_series:
      - {series: 'chasqui_store_behind_seconds_total{instance="a"}', values: "0+40x30"}
      - {series: 'chasqui_store_behind_seconds_total{instance="b"}', values: "0 60x29"}
    alert_rule_test:
      - {eval_time: 9m, alertname: ChasquiStoreBehind, exp_alerts: []}
      - eval_time: 11m
        alertname: ChasquiStoreBehind
        exp_alerts:
          - exp_labels: {severity: ticket, instance: a}
            exp_annotations:
              summary: "a holds back writes because RocksDB cannot keep up"
              action: "Use a disk with more throughput, or add nodes."
              runbook_url: docs/operating/troubleshooting.md#messages-are-slow

  - interval: 1m
    input_series:
      - {series: 'chasqui_webhooks_stuck{job="a"}', values: "1x30"}
      - {series: 'chasqui_webhooks_stuck{job="b"}', values: "1x15 0x15"}
    alert_rule_test:
      - {eval_time: 19m, alertname: ChasquiWebhookStuck, exp_alerts: []}
      - eval_time: 21m
        alertname: ChasquiWebhookStuck
        exp_alerts:
          - exp_labels: {severity: ticket, job: a}
            exp_annotations:
              summary: "A bot's webhook keeps failing in job a"
              action: "Run chasqui cluster status, which identifies the bot."
              runbook_url: docs/operating/troubleshooting.md#a-bot-receives-no-events

  - interval: 1m
    input_series:
      - {series: 'chasqui_users_flooding{job="a"}', values: "1x30"}
      - {series: 'chasqui_users_flooding{job="b"}', values: "1 1 0x28"}
    alert_rule_test:
      - {eval_time: 4m, alertname: ChasquiUserFlooding, exp_alerts: []}
      - eval_time: 6m
        alertname: ChasquiUserFlooding
        exp_alerts:
          - exp_labels: {severity: ticket, job: a}
            exp_annotations:
              summary: "A user or bot keeps exceeding a rate limit in job a"
              action: "Run chasqui cluster status, which identifies the account."
              runbook_url: docs/operating/troubleshooting.md#requests-are-rejected

  - name: a rolling upgrade that restarts a node every four minutes fires no alert
    interval: 1m
    input_series:
      - {series: 'up{job="chasqui",instance="a"}', values: "1x16"}
      - {series: 'up{job="chasqui",instance="b"}', values: "1 0 1x14"}
      - {series: 'chasqui_ready{job="chasqui",instance="a"}', values: "1x16"}
      - {series: 'chasqui_ready{job="chasqui",instance="b"}', values: "1 stale 1x14"}
      - {series: 'chasqui_uptime_seconds{job="chasqui",instance="b"}', values: "9000 stale 30+60x14"}
      - {series: 'chasqui_uptime_seconds{job="chasqui",instance="c"}', values: "9000+60x4 stale 30+60x10"}
      - {series: 'chasqui_uptime_seconds{job="chasqui",instance="d"}', values: "9000+60x8 stale 30+60x6"}
      - {series: 'chasqui_peers{job="chasqui",instance="a"}', values: "3x16"}
      - {series: 'chasqui_peer_links{job="chasqui",instance="a"}', values: "3 2 3x2 2 3x2 2 3x6"}
      - {series: 'chasqui_limit_rejections_total{job="chasqui",instance="a",limit="hello_per_second"}', values: "0 900x3 1800x3 2700x7"}
      - {series: 'chasqui_accepted_seconds_bucket{job="chasqui",instance="a",le="1"}', values: "0+10x16"}
      - {series: 'chasqui_accepted_seconds_bucket{job="chasqui",instance="a",le="2"}', values: "0 12+10x3 54+10x3 96+10x7"}
      - {series: 'chasqui_accepted_seconds_bucket{job="chasqui",instance="a",le="+Inf"}', values: "0 12+10x3 54+10x3 96+10x7"}
    promql_expr_test:
      - {expr: 'count_over_time(ALERTS{alertstate="firing"}[1h])', eval_time: 16m, exp_samples: []}
