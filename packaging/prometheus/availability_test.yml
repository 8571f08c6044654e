# Tests of the alerts for outages and rejected work. Prometheus marks a series as "stale" when a scrape lacks it.
rule_files: [alerts.yml]
evaluation_interval: 1m
tests:
  - name: one node stops and returns
    interval: 1m
    input_series:
      - {series: 'up{job="chasqui",instance="a"}', values: "1 1 0 0 0 0 1"}
      - {series: 'chasqui_ready{job="chasqui",instance="a",node="1"}', values: "1 1 stale _ _ _ 1"}
      - {series: 'up{job="chasqui",instance="b"}', values: "1x20"}
      - {series: 'chasqui_ready{job="chasqui",instance="b",node="2"}', values: "1x20"}
    alert_rule_test:
      - {eval_time: 3m, alertname: ChasquiNodeDown, exp_alerts: []}
      - eval_time: 4m
        alertname: ChasquiNodeDown
        exp_alerts:
          - exp_labels: {severity: ticket, job: chasqui, instance: a}
            exp_annotations:
              summary: "Prometheus cannot reach a"
              action: "Run systemctl status chasquid on the node. If the server is running, check metrics.listen and the firewall."
              runbook_url: docs/operating/troubleshooting.md#a-node-is-down
      - {eval_time: 5m, alertname: ChasquiNodeHung, exp_alerts: []}
      - {eval_time: 5m, alertname: ChasquiClusterDown, exp_alerts: []}
      - {eval_time: 6m, alertname: ChasquiNodeDown, exp_alerts: []}

  - name: a node has never started
    interval: 1m
    input_series:
      - {series: 'up{job="chasqui",instance="a"}', values: "0x20"}
    alert_rule_test:
      - eval_time: 2m
        alertname: ChasquiNodeDown
        exp_alerts:
          - exp_labels: {severity: ticket, job: chasqui, instance: a}
            exp_annotations:
              summary: "Prometheus cannot reach a"
              action: "Run systemctl status chasquid on the node. If the server is running, check metrics.listen and the firewall."
              runbook_url: docs/operating/troubleshooting.md#a-node-is-down
      - {eval_time: 10m, alertname: ChasquiTargetsMissing, exp_alerts: []}

  - name: a hung node is reported but an unready one is not
    interval: 1m
    input_series:
      - {series: 'up{job="chasqui",instance="a"}', values: "1x20"}
      - {series: 'chasqui_ready{job="chasqui",instance="a",node="1"}', values: "1 1 stale"}
      - {series: 'up{job="chasqui",instance="b"}', values: "1x20"}
      - {series: 'chasqui_ready{job="chasqui",instance="b",node="2"}', values: "0x20"}
    alert_rule_test:
      - {eval_time: 3m, alertname: ChasquiNodeHung, exp_alerts: []}
      - eval_time: 4m
        alertname: ChasquiNodeHung
        exp_alerts:
          - exp_labels: {severity: page, job: chasqui, instance: a}
            exp_annotations:
              summary: "a responds to scrapes but reports no metrics"
              action: "A server thread is blocked or overloaded. Check the node's disk, CPU and log, then restart it."
              runbook_url: docs/operating/troubleshooting.md#a-node-is-down
      - {eval_time: 5m, alertname: ChasquiNodeDown, exp_alerts: []}
      - {eval_time: 5m, alertname: ChasquiClusterDown, exp_alerts: []}

  - name: an unready node is reported unless a missing leader explains it
    interval: 1m
    input_series:
      - {series: 'chasqui_ready{job="chasqui",instance="a",node="1"}', values: "0x20"}
      - {series: 'chasqui_shards_without_leader{job="chasqui",instance="a",node="1"}', values: "0x20"}
      - {series: 'chasqui_ready{job="chasqui",instance="b",node="2"}', values: "0x20"}
      - {series: 'chasqui_shards_without_leader{job="chasqui",instance="b",node="2"}', values: "3x20"}
    alert_rule_test:
      - {eval_time: 1m, alertname: ChasquiNodeNotServing, exp_alerts: []}
      - eval_time: 3m
        alertname: ChasquiNodeNotServing
        exp_alerts:
          - exp_labels: {severity: page, instance: a}
            exp_annotations:
              summary: "a is running, but is not ready"
              action: "Run chasqui cluster status on the node. Its disk may hang, or it may have the wrong data."
              runbook_url: docs/operating/troubleshooting.md#a-node-is-down

  - name: every node is down or hung
    interval: 1m
    input_series:
      - {series: 'up{job="chasqui",instance="a"}', values: "1 1 0x18"}
      - {series: 'chasqui_ready{job="chasqui",instance="a",node="1"}', values: "1 1 stale"}
      - {series: 'up{job="chasqui",instance="b"}', values: "1x20"}
      - {series: 'chasqui_ready{job="chasqui",instance="b",node="2"}', values: "1 1 stale"}
    alert_rule_test:
      - {eval_time: 2m, alertname: ChasquiClusterDown, exp_alerts: []}
      - eval_time: 3m
        alertname: ChasquiClusterDown
        exp_alerts:
          - exp_labels: {severity: page, job: chasqui}
            exp_annotations:
              summary: "Every node of job chasqui is down or hung"
              action: "Start the nodes. If they are running, check the network between them and Prometheus."
              runbook_url: docs/operating/troubleshooting.md#a-node-is-down

  - name: a standalone server in another job stops
    interval: 1m
    input_series:
      - {series: 'up{job="chat",instance="a"}', values: "1 1 0x18"}
      - {series: 'chasqui_ready{job="chat",instance="a",node="1"}', values: "1 1 stale"}
      - {series: 'up{job="chasqui",instance="b"}', values: "1x20"}
      - {series: 'chasqui_ready{job="chasqui",instance="b",node="2"}', values: "1x20"}
    alert_rule_test:
      - eval_time: 15m
        alertname: ChasquiClusterDown
        exp_alerts:
          - exp_labels: {severity: page, job: chat}
            exp_annotations:
              summary: "Every node of job chat is down or hung"
              action: "Start the nodes. If they are running, check the network between them and Prometheus."
              runbook_url: docs/operating/troubleshooting.md#a-node-is-down

  - name: other programs are ignored
    interval: 1m
    input_series:
      - {series: 'up{job="database",instance="a"}', values: "0x20"}
      - {series: 'up{job="database",instance="c"}', values: "1x20"}
      - {series: 'up{job="chasqui",instance="b"}', values: "1x20"}
      - {series: 'chasqui_ready{job="chasqui",instance="b",node="2"}', values: "1x20"}
    alert_rule_test:
      - {eval_time: 10m, alertname: ChasquiNodeDown, exp_alerts: []}
      - {eval_time: 10m, alertname: ChasquiNodeHung, exp_alerts: []}
      - {eval_time: 10m, alertname: ChasquiClusterDown, exp_alerts: []}

  - name: service discovery loses every node
    interval: 1m
    input_series:
      - {series: 'up{job="chasqui",instance="a"}', values: "1 1 stale"}
      - {series: 'chasqui_ready{job="chasqui",instance="a",node="1"}', values: "1 1 stale"}
    alert_rule_test:
      - {eval_time: 6m, alertname: ChasquiTargetsMissing, exp_alerts: []}
      - eval_time: 7m
        alertname: ChasquiTargetsMissing
        exp_alerts:
          - exp_labels: {severity: page}
            exp_annotations:
              summary: "Prometheus has no Chasqui targets"
              action: "Check that the nodes exist, that service discovery finds them, and that the scrape job is named chasqui."
              runbook_url: docs/operating/troubleshooting.md#a-node-is-down

  - name: the bucket fails and loses attachments
    interval: 1m
    input_series:
      - {series: 'chasqui_object_store_failing{instance="a",node="1"}', values: "0x9 1x9 0x9"}
      - {series: 'chasqui_object_store_lost{instance="a",node="1"}', values: "0x9 1x9 0x9"}
    alert_rule_test:
      - {eval_time: 14m, alertname: ChasquiBucketUnusable, exp_alerts: []}
      - eval_time: 16m
        alertname: ChasquiBucketUnusable
        exp_alerts:
          - exp_labels: {severity: page, instance: a}
            exp_annotations:
              summary: "a cannot use the attachments' bucket"
              action: "Run chasqui cluster status, and follow its warning. Attachments in the bucket may be unreadable."
              runbook_url: docs/operating/troubleshooting.md#attachments-fail
      - {eval_time: 21m, alertname: ChasquiBucketUnusable, exp_alerts: []}
      - {eval_time: 14m, alertname: ChasquiAttachmentsLost, exp_alerts: []}
      - eval_time: 16m
        alertname: ChasquiAttachmentsLost
        exp_alerts:
          - exp_labels: {severity: page, instance: a}
            exp_annotations:
              summary: "a has found attachments that the bucket has lost"
              action: "Run chasqui cluster verify, which says why they cannot be put back from the backup."
              runbook_url: docs/operating/troubleshooting.md#attachments-fail
      - {eval_time: 21m, alertname: ChasquiAttachmentsLost, exp_alerts: []}

  - name: the object store fails and recovers
    interval: 1m
    input_series:
      - {series: 'chasqui_object_store_total{instance="a",node="1",event="failed"}', values: "0x9 1x70"}
      - {series: 'chasqui_object_store_total{instance="a",node="1",event="moved"}', values: "0+1x80"}
    alert_rule_test:
      - {eval_time: 9m, alertname: ChasquiObjectStoreFailing, exp_alerts: []}
      - eval_time: 10m
        alertname: ChasquiObjectStoreFailing
        exp_alerts:
          - exp_labels: {severity: ticket, instance: a}
            exp_annotations:
              summary: "Object store operations on a failed in the last hour"
              action: "Read the error in the node's log, and check the credentials, the bucket's permissions and the network."
              runbook_url: docs/operating/troubleshooting.md#attachments-fail
      - {eval_time: 75m, alertname: ChasquiObjectStoreFailing, exp_alerts: []}

  - name: continuing rejections are reported but a burst is not
    interval: 1m
    input_series:
      - {series: 'chasqui_limit_rejections_total{instance="a",node="1",limit="login_failure_burst"}', values: "_ _ 1+3x15 46x15"}
      - {series: 'chasqui_limit_rejections_total{instance="b",node="2",limit="login_failure_burst"}', values: "0x9 500x20"}
    alert_rule_test:
      - {eval_time: 12m, alertname: ChasquiLimitRejections, exp_alerts: []}
      - eval_time: 13m
        alertname: ChasquiLimitRejections
        exp_alerts:
          - exp_labels: {severity: ticket, instance: a, limit: login_failure_burst}
            exp_annotations:
              summary: "a keeps rejecting requests because of login_failure_burst"
              action: "Behind a proxy, check http.trusted_proxies. If the traffic is legitimate, raise the limit."
              runbook_url: docs/operating/troubleshooting.md#requests-are-rejected
      - {eval_time: 25m, alertname: ChasquiLimitRejections, exp_alerts: []}
