# promtool test rules fairway-health-rules-test.yml
# These are the differences from fairway-rules.yml, whose tests cover the rest.
rule_files: [fairway-health-rules.yml]
evaluation_interval: 1m

tests:
  - name: "a lone name server is unreachable"
    interval: 1m
    input_series:
      - {series: 'up{job="fairway", instance="a"}', values: "1 0x5"}
    promql_expr_test:
      - expr: &firing count by (alertname, instance, severity) (ALERTS{alertstate="firing"})
        eval_time: 3m
        exp_samples: [{labels: '{alertname="FairwayUnreachable", instance="a", severity="critical"}', value: 1}]

  - name: "a node that another one reports as lost is no alert, even after a day, until all are down"
    interval: 1m
    input_series:
      - {series: 'up{job="fairway", instance="a"}', values: "1 0x1510"}
      - {series: 'up{job="fairway", instance="b"}', values: "1x1500 0x10"}
      - {series: 'fairway_node_info{job="fairway", instance="a", node="ns1"}', values: "1 stale"}
      - {series: 'fairway_node_info{job="fairway", instance="b", node="ns2"}', values: "1x1500 stale"}
      - {series: 'fairway_node_heard{job="fairway", instance="b", node="ns1"}', values: "1 0x1499 stale"}
    promql_expr_test:
      - {expr: *firing, eval_time: 3m, exp_samples: []}
      - {expr: *firing, eval_time: 25h, exp_samples: []}
      - expr: *firing
        eval_time: 25h3m
        exp_samples:
          - {labels: '{alertname="FairwayUnreachable", instance="a", severity="critical"}', value: 1}
          - {labels: '{alertname="FairwayUnreachable", instance="b", severity="critical"}', value: 1}

  - name: "a node that only Prometheus cannot reach is unreachable, unless it is under maintenance"
    interval: 1m
    input_series:
      - {series: 'up{job="fairway", instance="a"}', values: "1 0x10"}
      - {series: 'fairway_node_info{job="fairway", instance="a", node="ns1"}', values: "1 stale"}
      - {series: 'fairway_node_heard{job="fairway", instance="b", node="ns1"}', values: "1x10"}
      - {series: 'fairway_node_heard{job="fairway", instance="b", node="witness"}', values: "0x10"}
      - {series: 'fairway_node_maintenance_age_seconds{job="fairway", instance="b", node="ns1"}', values: "0+60x4 stale"}
    promql_expr_test:
      - {expr: *firing, eval_time: 4m, exp_samples: []}
      - {expr: *firing, eval_time: 7m, exp_samples: [{labels: '{alertname="FairwayUnreachable", instance="a", severity="critical"}', value: 1}]}

  - name: "different answers and late probes are alerts only without the alarm of fairwayd"
    interval: 1m
    input_series:
      - {series: 'fairway_service_active{instance="a", service="shop", datacenter="east"}', values: "1x10"}
      - {series: 'fairway_service_active{instance="b", service="shop", datacenter="west"}', values: "1x10"}
      - {series: 'fairway_probe_lag_seconds{instance="a"}', values: "2x10"}
      - {series: 'fairway_alarm{instance="a", id="answers_differ_ns2", severity="critical"}', values: "1x4 stale"}
      - {series: 'fairway_alarm{instance="a", id="probes_delayed", severity="warning"}', values: "1x4 stale"}
    promql_expr_test:
      - {expr: *firing, eval_time: 4m, exp_samples: []}
      - expr: *firing
        eval_time: 8m
        exp_samples:
          - {labels: '{alertname="FairwayNodesDisagree", severity="critical"}', value: 1}
          - {labels: '{alertname="FairwayLooksLate", instance="a", severity="warning"}', value: 1}

  - name: "a failing receiver is an alert only if no Alertmanager accepts the alarm about it"
    interval: 1m
    input_series:
      - {series: 'fairway_notifications_failed_total{instance="a", via="alertmanager", host="one"}', values: "0+1x20"}
      - {series: 'fairway_notifications_sent_total{instance="a", via="alertmanager", host="one"}', values: "7x20"}
      - {series: 'fairway_notifications_sent_total{instance="a", via="webhook", host="chat"}', values: "0+1x20"}
      - {series: 'fairway_notifications_failed_total{instance="b", via="alertmanager", host="one"}', values: "0+1x20"}
      - {series: 'fairway_notifications_sent_total{instance="b", via="alertmanager", host="one"}', values: "7x20"}
      - {series: 'fairway_notifications_sent_total{instance="b", via="alertmanager", host="two"}', values: "0+1x20"}
    promql_expr_test:
      - {expr: *firing, eval_time: 15m, exp_samples: [{labels: '{alertname="FairwayNotificationsFail", instance="a", severity="warning"}', value: 1}]}

  - name: "what fairwayd posts is no alert"
    interval: 1m
    input_series:
      - {series: 'fairway_incident{instance="a", incident="datacenter-east", severity="critical"}', values: "1x20"}
      - {series: 'fairway_alarm{instance="a", id="store", severity="critical"}', values: "1x20"}
      - {series: 'fairway_self_doubt{instance="a"}', values: "1x20"}
      - {series: 'fairway_member_state{instance="a", state="undecided"}', values: "1x20"}
      - {series: 'fairway_transitions_total{instance="a", change="configuration_refused"}', values: "0 1x20"}
      - {series: 'fairway_dns_responses_total{instance="a", rcode="SERVFAIL"}', values: "0+100x20"}
      - {series: 'fairway_dns_signature_expiry_timestamp_seconds{instance="a"}', values: "3600x20"}
      - {series: 'fairway_secondary_reachable{instance="a"}', values: "0x20"}
    promql_expr_test:
      - {expr: *firing, eval_time: 10m, exp_samples: []}
