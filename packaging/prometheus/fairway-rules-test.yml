# promtool test rules fairway-rules-test.yml
rule_files: [fairway-rules.yml]
evaluation_interval: 15s

tests:
  - name: "an incident"
    interval: 1m
    input_series:
      - {series: 'fairway_incident{incident="datacenter-east", severity="critical", planned="false", datacenter="east"}', values: "1"}
    alert_rule_test:
      - eval_time: 0m
        alertname: FairwayIncident
        exp_alerts:
          - exp_labels: {incident: datacenter-east, severity: critical, planned: "false", datacenter: east}
            exp_annotations:
              summary: "datacenter-east: open incident in east"
              description: "All alarms with this label have one cause. For the affected services and the next step:\nfairwayctl status"

  - name: "a page has its text, keeps its labels when the text changes, and lasts through a restart"
    interval: 15s
    input_series:
      - {series: 'up{job="fairway", instance="ns1"}', values: "1x7 0x3 1x20"}
      - series: 'fairway_incident_page{job="fairway", instance="ns1", incident="datacenter-east", incident_uid="u1", page="site-east", revision="1", severity="warning", summary="first"}'
        values: "1x3 stale"
      - series: 'fairway_incident_page{job="fairway", instance="ns1", incident="datacenter-east", incident_uid="u1", page="site-east", revision="1", severity="warning", summary="second", description="a\nb", command="c", status_url="s", runbook_url="r"}'
        values: "_x4 1x3 stale _x3 1x3 stale"
      - {series: 'fairway_incident{job="fairway", instance="ns1", incident="datacenter-east", incident_uid="u1", severity="warning", datacenter="east"}', values: "1x7 stale"}
      - {series: 'fairway_datacenter_down{job="fairway", instance="ns1", datacenter="east"}', values: "1x7 stale"}
    promql_expr_test:
      - expr: count by (alertname, incident) (ALERTS)
        eval_time: 90s
        exp_samples:
          - {labels: '{alertname="FairwayIncident", incident="datacenter-east"}', value: 1}
          - {labels: '{alertname="FairwayDatacenterDown", incident="datacenter-east"}', value: 1}
      - expr: count_over_time(ALERTS{alertname="FairwayIncident"}[5m])
        eval_time: 225s
        exp_samples:
          - labels: '{alertname="FairwayIncident", alertstate="firing", job="fairway", instance="ns1", incident="datacenter-east", incident_uid="u1", page="site-east", revision="1", severity="warning"}'
            value: 16
    alert_rule_test:
      - eval_time: 150s
        alertname: FairwayIncident
        exp_alerts:
          - exp_labels: {job: fairway, instance: ns1, incident: datacenter-east, incident_uid: u1, page: site-east, revision: "1", severity: warning}
            exp_annotations: {summary: second, description: "a\nb", command: c, status_url: s, runbook_url: r, incident_uid: u1}
      - {eval_time: 240s, alertname: FairwayIncident, exp_alerts: []}

  - name: "the pages of several name servers are one alert, and what they absorb is marked"
    interval: 15s
    input_series:
      - {series: 'up{job="fairway", instance="ns1"}', values: "1x8"}
      - {series: 'up{job="fairway", instance="ns2"}', values: "1x8"}
      - {series: 'fairway_incident_page{job="fairway", instance="ns1", incident="datacenter-east", incident_uid="u1", page="site-east", revision="1"}', values: "1x8"}
      - {series: 'fairway_incident_page{job="fairway", instance="ns2", incident="datacenter-east", incident_uid="u2", page="site-east", revision="1"}', values: "_ 1x7"}
      - {series: 'fairway_incident_page{job="fairway", instance="ns2", incident="node-store", incident_uid="u3", page="node-store", revision="1"}', values: "1x8"}
      - {series: 'fairway_incident{job="fairway", instance="ns2", incident="check-web-a", incident_uid="u2"}', values: "1x8"}
    promql_expr_test:
      - expr: count by (incident, instance, summarized) (ALERTS)
        eval_time: 1m
        exp_samples:
          - {labels: '{incident="datacenter-east"}', value: 1}
          - {labels: '{incident="node-store", instance="ns2"}', value: 1}
          - {labels: '{incident="check-web-a", instance="ns2", summarized="true"}', value: 1}

  - name: "the page of a cluster has one revision at a time, and ends although a node that had it is down"
    interval: 15s
    input_series:
      - {series: 'up{job="fairway", instance="ns1"}', values: "1x2 0x12"}
      - {series: 'up{job="fairway", instance="ns2"}', values: "1x15"}
      - {series: 'up{job="fairway", instance="ns3"}', values: "1x15"}
      - {series: 'fairway_incident_page{job="fairway", instance="ns1", incident="node-node_lost", incident_uid="u1", revision="1", shared="true"}', values: "1x2 stale"}
      - {series: 'fairway_incident_page{job="fairway", instance="ns2", incident="node-node_lost", incident_uid="u1", revision="1", shared="true"}', values: "1x3 _ stale"}
      - {series: 'fairway_incident_page{job="fairway", instance="ns3", incident="node-node_lost", incident_uid="u1", revision="2", shared="true"}', values: "_x4 1x3 stale"}
      - {series: 'fairway_incident_page{job="fairway", instance="ns2", incident="check-web-a", incident_uid="u2", revision="1", shared="held"}', values: "1x15"}
      - {series: 'fairway_incident_page{job="fairway", instance="ns3", incident="node-cut_off", incident_uid="u3", revision="1", shared="pending"}', values: "_x10 1x5"}
    promql_expr_test:
      - {expr: 'count by (incident, instance, revision) (ALERTS{alertname="FairwayIncident"})', eval_time: 30s, exp_samples: [{labels: '{incident="node-node_lost", revision="1"}', value: 1}]}
      - {expr: 'count by (incident, instance, revision) (ALERTS{alertname="FairwayIncident"})', eval_time: 60s, exp_samples: [{labels: '{incident="node-node_lost", revision="2"}', value: 1}]}
      - {expr: 'ALERTS{alertname="FairwayIncident"}', eval_time: 150s, exp_samples: []}
      - {expr: 'count by (incident) (ALERTS{alertname="FairwayIncident"})', eval_time: 165s, exp_samples: [{labels: '{incident="node-cut_off"}', value: 1}]}

  - name: "redundancy that is lost to a drain is planned"
    interval: 15s
    input_series:
      - {series: 'fairway_service_survives{service="shop"}', values: "0x20"}
      - {series: 'fairway_service_designed_to_survive{service="shop"}', values: "1x20"}
      - {series: 'fairway_alarm{id="redundancy_lost", service="shop", incident="override-drain", planned="true"}', values: "1x20"}
    promql_expr_test:
      - expr: count by (alertname, incident, planned) (ALERTS{alertstate="firing"})
        eval_time: 3m
        exp_samples: [{labels: '{alertname="FairwayRedundancyLost", incident="override-drain", planned="true"}', value: 1}]

  - name: "quiet in peacetime"
    interval: 15s
    input_series:
      - {series: 'up{job="fairway", instance="ns1"}', values: "1x120"}
      - {series: 'fairway_build_info{instance="ns1", version="0.2.0"}', values: "1x120"}
      - {series: 'fairway_self_doubt{instance="ns1"}', values: "0x120"}
      - {series: 'fairway_state_age_seconds{instance="ns1"}', values: "0x120"}
      - {series: 'fairway_endpoint_state{instance="ns1", service="shop", datacenter="east", state="fit"}', values: "1x120"}
      - {series: 'fairway_endpoint_state{instance="ns1", service="shop", datacenter="west", state="fit"}', values: "1x120"}
      - {series: 'fairway_endpoint_state{instance="ns1", service="lone", datacenter="east", state="fit"}', values: "1x120"}
      - {series: 'fairway_service_active{instance="ns1", service="shop", datacenter="east"}', values: "1x120"}
      - {series: 'fairway_service_preferred{instance="ns1", service="shop", datacenter="east"}', values: "1x120"}
      - {series: 'fairway_service_active{instance="ns1", service="lone", datacenter="east"}', values: "1x120"}
      - {series: 'fairway_service_ttl_seconds{instance="ns1", service="shop"}', values: "10x120"}
      - {series: 'fairway_service_survives{instance="ns1", service="shop"}', values: "1x120"}
      - {series: 'fairway_service_designed_to_survive{instance="ns1", service="shop"}', values: "1x120"}
      - {series: 'fairway_service_survives{instance="ns1", service="lone"}', values: "0x120"}
      - {series: 'fairway_service_designed_to_survive{instance="ns1", service="lone"}', values: "0x120"}
      - {series: 'fairway_service_objectives_missed{instance="ns1", service="shop"}', values: "0x120"}
      - {series: 'fairway_dns_queries_total{instance="ns1", transport="udp"}', values: "0+100x120"}
      - {series: 'fairway_dns_responses_total{instance="ns1", rcode="NOERROR"}', values: "0+100x120"}
      - {series: 'fairway_dns_responses_total{instance="ns1", rcode="SERVFAIL"}', values: "0x120"}
      - {series: 'fairway_transitions_total{instance="ns1", change="plan_changed"}', values: "0x60 1x60"}
      - {series: 'fairway_publish_seconds_count{instance="ns1"}', values: "0x60 1x60"}
      - {series: 'fairway_publish_seconds_bucket{instance="ns1", le="0.5"}', values: "0x60 1x60"}
      - {series: 'fairway_check_lag_seconds{instance="ns1", service="shop", datacenter="west", check="db"}', values: "1x120"}
      - {series: 'fairway_notifications_failed_total{instance="ns1", via="webhook", host="chat"}', values: "0x60 1+0x60"}
      - {series: 'fairway_notifications_sent_total{instance="ns1", via="webhook", host="chat"}', values: "0+1x120"}
    alert_rule_test:
      - {eval_time: 30m, alertname: FairwayNotificationsFail, exp_alerts: []}
      - {eval_time: 30m, alertname: FairwayUnreachable, exp_alerts: []}
      - {eval_time: 30m, alertname: FairwaySelfDoubt, exp_alerts: []}
      - {eval_time: 30m, alertname: FairwayStateOld, exp_alerts: []}
      - {eval_time: 30m, alertname: FairwayRedundancyLost, exp_alerts: []}
      - {eval_time: 30m, alertname: FairwayObjectivesMissed, exp_alerts: []}
      - {eval_time: 30m, alertname: FairwayNotPreferred, exp_alerts: []}
      - {eval_time: 30m, alertname: FairwayNodesDisagree, exp_alerts: []}
      - {eval_time: 30m, alertname: FairwayVersionsDiffer, exp_alerts: []}
      - {eval_time: 30m, alertname: FairwayServfail, exp_alerts: []}
      - {eval_time: 30m, alertname: FairwayNobodyAsks, exp_alerts: []}
      - {eval_time: 30m, alertname: FairwayAnswersChangeOften, exp_alerts: []}
      - {eval_time: 30m, alertname: FairwayPublishSlow, exp_alerts: []}
      - {eval_time: 30m, alertname: FairwayStandbyLag, exp_alerts: []}

  - name: "each alarm of fairwayd has its alert, and one that has no rule of its own is not lost"
    interval: 15s
    input_series:
      - {series: 'fairway_alarm{id="all_down", severity="critical", service="a"}', values: "1x20"}
      - {series: 'fairway_alarm{id="all_excluded", severity="critical", service="b"}', values: "1x20"}
      - {series: 'fairway_alarm{id="no_primary", severity="critical", service="c"}', values: "1x20"}
      - {series: 'fairway_alarm{id="no_primary", severity="warning", service="d"}', values: "1x20"}
      - {series: 'fairway_alarm{id="two_primaries", severity="critical", service="e"}', values: "1x20"}
      - {series: 'fairway_alarm{id="stale_claim", severity="critical", service="f", datacenter="east"}', values: "1x20"}
      - {series: 'fairway_alarm{id="partial_failure", severity="critical", service="g", datacenter="east"}', values: "1x20"}
      - {series: 'fairway_alarm{id="approval", severity="critical", service="h", datacenter="west"}', values: "1x20"}
      - {series: 'fairway_alarm{id="store", severity="critical", instance="ns1"}', values: "1x20"}
      - {series: 'fairway_alarm{id="descriptors", severity="critical", instance="ns1"}', values: "1x20"}
      - {series: 'fairway_alarm{id="endpoint_unfit", severity="warning", service="i", datacenter="east"}', values: "1x20"}
      - {series: 'fairway_alarm{id="braked", severity="warning", service="j", datacenter="east"}', values: "1x20"}
      - {series: 'fairway_alarm{id="references_silent", severity="warning", instance="ns1"}', values: "1x20"}
      - {series: 'fairway_alarm{id="suppressed", severity="warning", service="m", datacenter="east"}', values: "1x20"}
      - {series: 'fairway_alarm{id="frozen", severity="warning", service="n"}', values: "1x300"}
      - {series: 'fairway_freeze_age_seconds{service="n"}', values: "0+60x300"}
      - {series: 'fairway_alarm{id="something_new", severity="critical", service="k"}', values: "1x20"}
      - {series: 'fairway_alarm{id="awaiting_failback", severity="info", service="l"}', values: "1x20"}
      - {series: 'fairway_self_doubt{instance="ns1"}', values: "1x20"}
    promql_expr_test: # what fires, by alert: exactly these
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"})
        eval_time: 3m
        exp_samples:
          - {labels: '{alertname="FairwayAllDown", severity="critical"}', value: 1}
          - {labels: '{alertname="FairwayAllExcluded", severity="critical"}', value: 1}
          - {labels: '{alertname="FairwayNoPrimary", severity="critical"}', value: 1}
          - {labels: '{alertname="FairwayTwoPrimaries", severity="critical"}', value: 1}
          - {labels: '{alertname="FairwayStaleClaim", severity="critical"}', value: 1}
          - {labels: '{alertname="FairwayPartialFailure", severity="critical"}', value: 1}
          - {labels: '{alertname="FairwayApproval", severity="critical"}', value: 1}
          - {labels: '{alertname="FairwaySelfDoubt", severity="critical"}', value: 1}
          - {labels: '{alertname="FairwayStoreFails", severity="critical"}', value: 1}
          - {labels: '{alertname="FairwayDescriptors", severity="critical"}', value: 1}
          - {labels: '{alertname="FairwayEndpointUnfit", severity="warning"}', value: 1}
          - {labels: '{alertname="FairwayBraked", severity="warning"}', value: 1}
          - {labels: '{alertname="FairwayReferencesSilent", severity="warning"}', value: 1}
          - {labels: '{alertname="FairwaySuppressed", severity="warning"}', value: 1}
          - {labels: '{alertname="FairwayAlarm", severity="critical"}', value: 1}
      - expr: count by (alertname, service) (ALERTS{alertstate="firing"})
        eval_time: 62m
        exp_samples: [{labels: '{alertname="FairwayFrozen", service="n"}', value: 1}]
    alert_rule_test:
      - eval_time: 3m
        alertname: FairwayStaleClaim
        exp_alerts:
          - exp_labels: {id: stale_claim, severity: critical, service: f, datacenter: east}
            exp_annotations:
              summary: "Split brain in f: the database in east accepts writes, but gets no traffic."
              description: "Stop the database in east. If it is the right one:\nfairwayctl failover f --to east --accept-claim"

  - name: "one of two datacenters is lost: redundancy, and served from the other one"
    interval: 15s
    input_series:
      - {series: 'fairway_endpoint_state{instance="ns1", service="shop", datacenter="east", state="fit"}', values: "1x20 _x60"}
      - {series: 'fairway_endpoint_state{instance="ns1", service="shop", datacenter="east", state="unfit"}', values: "_x20 1x60"}
      - {series: 'fairway_endpoint_state{instance="ns1", service="shop", datacenter="west", state="fit"}', values: "1x80"}
      - {series: 'fairway_service_survives{instance="ns1", service="shop"}', values: "1x20 0x100"}
      - {series: 'fairway_service_designed_to_survive{instance="ns1", service="shop"}', values: "1x120"}
      - {series: 'fairway_service_active{instance="ns1", service="shop", datacenter="east"}', values: "1x20 stale"}
      - {series: 'fairway_service_active{instance="ns1", service="shop", datacenter="west"}', values: "_x20 1x100"}
      - {series: 'fairway_service_preferred{instance="ns1", service="shop", datacenter="east"}', values: "1x120"}
    alert_rule_test:
      - {eval_time: 5m, alertname: FairwayRedundancyLost, exp_alerts: []}
      - eval_time: 15m
        alertname: FairwayRedundancyLost
        exp_alerts:
          - exp_labels: {severity: warning, instance: ns1, service: shop}
            exp_annotations:
              summary: "If shop loses one more datacenter, the service is down."
              description: "To see which datacenters are unhealthy, and why:\nfairwayctl status shop"
      - {eval_time: 15m, alertname: FairwayNotPreferred, exp_alerts: []}
      - eval_time: 25m
        alertname: FairwayNotPreferred
        exp_alerts:
          - exp_labels: {severity: info, instance: ns1, service: shop, datacenter: west}
            exp_annotations:
              summary: "shop is served from west, which is not its preferred datacenter."
              description: "If it does not fail back automatically:\nfairwayctl failback shop"

  - name: "each check's lag is compared with its own max_lag"
    interval: 15s
    input_series:
      - {series: 'fairway_endpoint_lag_seconds{instance="ns1", service="daily", datacenter="west"}', values: "7200x40"}
      - {series: 'fairway_check_lag_seconds{instance="ns1", service="daily", datacenter="west", check="backup"}', values: "7200x40"}
      - {series: 'fairway_check_max_lag_seconds{instance="ns1", service="daily", datacenter="west", check="backup"}', values: "93600x40"}
      - {series: 'fairway_check_lag_seconds{instance="ns1", service="daily", datacenter="west", check="db"}', values: "1x40"}
      - {series: 'fairway_check_max_lag_seconds{instance="ns1", service="daily", datacenter="west", check="db"}', values: "10x40"}
      - {series: 'fairway_check_lag_seconds{instance="ns1", service="strict", datacenter="west", check="db"}', values: "5x40"}
      - {series: 'fairway_check_max_lag_seconds{instance="ns1", service="strict", datacenter="west", check="db"}', values: "2x40"}
      - {series: 'fairway_check_lag_seconds{instance="ns1", service="unlimited", datacenter="west", check="db"}', values: "11x40"}
    promql_expr_test:
      - expr: count by (service) (ALERTS{alertname="FairwayStandbyLag", alertstate="firing"})
        eval_time: 8m
        exp_samples:
          - {labels: '{service="strict"}', value: 1}
          - {labels: '{service="unlimited"}', value: 1}

  - name: "the rpo in peacetime: a standby that falls behind"
    interval: 15s
    input_series:
      - {series: 'fairway_check_lag_seconds{instance="ns1", service="shop", datacenter="west", check="db"}', values: "1x10 90x40"}
      - {series: 'fairway_service_objectives_missed{instance="ns1", service="shop"}', values: "0x10 1x40"}
    alert_rule_test:
      - {eval_time: 5m, alertname: FairwayObjectivesMissed, exp_alerts: []}
      - eval_time: 10m
        alertname: FairwayObjectivesMissed
        exp_alerts:
          - exp_labels: {severity: warning, instance: ns1, service: shop}
            exp_annotations:
              summary: "If a datacenter were lost now, the rto or rpo of shop could not be kept."
              description: "A standby is too far behind, or no other datacenter could take over.\nfairwayctl status shop"
      - {eval_time: 5m, alertname: FairwayStandbyLag, exp_alerts: []}
      - eval_time: 10m
        alertname: FairwayStandbyLag
        exp_alerts:
          - exp_labels: {severity: warning, instance: ns1, service: shop, datacenter: west}
            exp_annotations:
              summary: "shop: the standby in west is 1m 30s behind."
              description: "If the primary were lost now, these writes could be lost, and a failover would need approval."

  - name: "a switch that hangs; one that waits for a person is another alert's"
    interval: 15s
    input_series:
      - {series: 'fairway_service_switch_step{service="shop", step="promote"}', values: "1x60"}
      - {series: 'fairway_service_switch_step{service="bank", step="awaiting_approval"}', values: "1x60"}
    promql_expr_test:
      - expr: count by (alertname, service, step) (ALERTS{alertstate="firing"})
        eval_time: 12m
        exp_samples: [{labels: '{alertname="FairwaySwitchSlow", service="shop", step="promote"}', value: 1}]

  - name: "the node itself"
    interval: 15s
    input_series:
      - {series: 'up{job="fairway", instance="ns1"}', values: "1x20 0x20"}
      - {series: 'fairway_state_age_seconds{instance="ns2"}', values: "0x20 61x20"}
      - {series: 'fairway_member_state{member="3", target="192.0.2.1:80", check="web", datacenter="east", state="undecided"}', values: "1x40"}
      - {series: 'fairway_transitions_total{instance="ns2", change="configuration_refused"}', values: "0x20 1x20"}
      - {series: 'fairway_service_active{instance="ns2", service="shop", datacenter="east"}', values: "1x40"}
      - {series: 'fairway_service_active{instance="ns3", service="shop", datacenter="west"}', values: "1x40"}
      - {series: 'fairway_build_info{instance="ns2", version="0.1.0"}', values: "1x300"}
      - {series: 'fairway_build_info{instance="ns3", version="0.2.0"}', values: "1x300"}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="FairwayUnreachable"}', value: 1}
          - {labels: '{alertname="FairwayStateOld"}', value: 1}
          - {labels: '{alertname="FairwayUndecided"}', value: 1}
          - {labels: '{alertname="FairwayConfigurationRefused"}', value: 1}
          - {labels: '{alertname="FairwayNodesDisagree"}', value: 1}
      - expr: count by (alertname) (ALERTS{alertstate="firing", alertname="FairwayVersionsDiffer"})
        eval_time: 65m
        exp_samples: [{labels: '{alertname="FairwayVersionsDiffer"}', value: 1}]

  - name: a node that was stopped cleanly is unreachable only after its time for a reboot
    interval: 15s
    input_series:
      - {series: 'up{job="fairway", instance="ns1"}', values: "0x40"}
      - {series: 'fairway_nodes_stopped{job="fairway", instance="ns2"}', values: "1x20 0x20"}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="FairwayUnreachable"})', eval_time: 4m, exp_samples: []}
      - {expr: 'count(ALERTS{alertname="FairwayUnreachable", alertstate="firing"})', eval_time: 8m, exp_samples: [{labels: '{}', value: 1}]}

  - name: "a name server under maintenance is planned until the maintenance ends"
    interval: 1m
    input_series:
      - {series: 'up{job="fairway", instance="a:9553"}', values: "1 0x20"}
      - {series: 'up{job="fairway", instance="b:9553"}', values: "1x21"}
      - {series: 'fairway_node_info{job="fairway", instance="a:9553", node="ns1", datacenter="east"}', values: "1 stale"}
      - {series: 'fairway_node_info{job="fairway", instance="b:9553", node="ns2", datacenter="west"}', values: "1x21"}
      - {series: 'fairway_node_maintenance_age_seconds{job="fairway", instance="b:9553", node="ns1", datacenter="east"}', values: "0+60x14 stale"}
    alert_rule_test:
      - eval_time: 14m
        alertname: FairwayUnreachable
        exp_alerts:
          - exp_labels: {job: fairway, instance: "a:9553", severity: info, planned: "true"}
            exp_annotations:
              summary: "Prometheus cannot reach a:9553, whose datacenter is under maintenance."
              description: "Start this name server before you end the maintenance."
    promql_expr_test:
      - expr: &unreachable count by (instance, severity) (ALERTS{alertname="FairwayUnreachable", alertstate="firing"})
        eval_time: 17m
        exp_samples: [{labels: '{instance="a:9553", severity="critical"}', value: 1}]

  - name: "a maintenance covers no name server in another datacenter or job, and none when all are down"
    interval: 1m
    input_series:
      - {series: 'up{job="fairway", instance="a"}', values: "1 0x20"}
      - {series: 'up{job="fairway", instance="b"}', values: "1 0x20"}
      - {series: 'up{job="fairway", instance="c"}', values: "1x9 0x10"}
      - {series: 'up{job="fairway-test", instance="d"}', values: "1 0x20"}
      - {series: 'fairway_node_info{job="fairway", instance="a", node="ns1", datacenter="east"}', values: "1 stale"}
      - {series: 'fairway_node_info{job="fairway", instance="b", node="ns2", datacenter="west"}', values: "1 stale"}
      - {series: 'fairway_node_info{job="fairway-test", instance="d", node="ns1", datacenter="east"}', values: "1 stale"}
      # ns1 was stopped cleanly, and Prometheus does not scrape the witness. Neither may stand in for ns2.
      - {series: 'fairway_nodes_stopped{job="fairway", instance="c"}', values: "0 1x8 stale"}
      - {series: 'fairway_node_maintenance_age_seconds{job="fairway", instance="c", node="ns1", datacenter="east"}', values: "0+60x9 stale"}
      - {series: 'fairway_node_maintenance_age_seconds{job="fairway", instance="c", node="witness", datacenter="east"}', values: "0+60x9 stale"}
    promql_expr_test:
      - expr: *unreachable
        eval_time: 3m
        exp_samples:
          - {labels: '{instance="a", severity="info"}', value: 1}
          - {labels: '{instance="b", severity="critical"}', value: 1}
          - {labels: '{instance="d", severity="critical"}', value: 1}
      - expr: *unreachable
        eval_time: 12m
        exp_samples:
          - {labels: '{instance="a", severity="critical"}', value: 1}
          - {labels: '{instance="b", severity="critical"}', value: 1}
          - {labels: '{instance="c", severity="critical"}', value: 1}
          - {labels: '{instance="d", severity="critical"}', value: 1}

  - name: "a maintenance is planned for a day, also if Prometheus was stopped with the name server"
    interval: 1m
    input_series:
      - {series: 'up{job="fairway", instance="a"}', values: "1 stale _x10 0x20"}
      - {series: 'fairway_node_info{job="fairway", instance="a", node="ns1", datacenter="east"}', values: "1 stale"}
      - {series: 'fairway_node_maintenance_age_seconds{job="fairway", instance="b", node="ns1", datacenter="east"}', values: "_x12 85920+60x20"}
    promql_expr_test:
      - {expr: *unreachable, eval_time: 19m, exp_samples: [{labels: '{instance="a", severity="info"}', value: 1}]}
      - {expr: *unreachable, eval_time: 22m, exp_samples: [{labels: '{instance="a", severity="critical"}', value: 1}]}

  - name: "what the resolvers get"
    interval: 15s
    input_series:
      - {series: 'fairway_dns_responses_total{instance="ns1", rcode="NOERROR"}', values: "0+1000x40"}
      - {series: 'fairway_dns_responses_total{instance="ns1", rcode="SERVFAIL"}', values: "0+20x40"}
      - {series: 'fairway_dns_send_errors_total{instance="ns1", transport="udp"}', values: "0+1x80"}
      - {series: 'fairway_dns_queries_total{instance="ns2", transport="udp"}', values: "0+100x60 6000x300"}
      - {series: 'fairway_service_ttl_seconds{instance="ns1", service="shop"}', values: "10x80"}
      - {series: 'fairway_transitions_total{instance="ns1", change="plan_changed"}', values: "0+1x40"}
      - {series: 'fairway_service_ttl_seconds{instance="ns3", service="shop"}', values: "10x80"}
      - {series: 'fairway_transitions_total{instance="ns3", change="plan_changed"}', values: "0+1x40"}
      - {series: 'fairway_incident_page{instance="ns3", incident="datacenter-east"}', values: "1x4"}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="FairwayServfail", instance="ns1"}', value: 1}
          - {labels: '{alertname="FairwayAnswersChangeOften", instance="ns1"}', value: 1}
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing", alertname="FairwaySendErrors"})
        eval_time: 13m
        exp_samples: [{labels: '{alertname="FairwaySendErrors", instance="ns1"}', value: 1}]
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing", alertname="FairwayNobodyAsks"})
        eval_time: 65m
        exp_samples: [{labels: '{alertname="FairwayNobodyAsks", instance="ns2"}', value: 1}]

  - name: "how long things took"
    interval: 15s
    input_series:
      - {series: 'fairway_publish_seconds_count{instance="ns1"}', values: "0x10 2x30"}
      - {series: 'fairway_publish_seconds_bucket{instance="ns1", le="0.5"}', values: "0x10 1x30"}
      - {series: 'fairway_detection_seconds_count{instance="ns1"}', values: "0x10 2x30"}
      - {series: 'fairway_detection_seconds_bucket{instance="ns1", le="9"}', values: "0x10 1x30"}
      - {series: 'fairway_decision_seconds_count{instance="ns1"}', values: "0x10 2x30"}
      - {series: 'fairway_decision_seconds_bucket{instance="ns1", le="60"}', values: "0x10 1x30"}
      - {series: 'fairway_publish_seconds_count{instance="quick"}', values: "0x10 2x30"}
      - {series: 'fairway_publish_seconds_bucket{instance="quick", le="0.5"}', values: "0x10 2x30"}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="FairwayPublishSlow", instance="ns1"}', value: 1}
          - {labels: '{alertname="FairwayDetectionSlow", instance="ns1"}', value: 1}
          - {labels: '{alertname="FairwayDecisionSlow", instance="ns1"}', value: 1}

  - name: "Prometheus 3 stores whole bucket bounds as floats"
    interval: 15s
    input_series:
      - {series: 'fairway_detection_seconds_count{instance="ns1"}', values: "0x10 2x30"}
      - {series: 'fairway_detection_seconds_bucket{instance="ns1", le="9.0"}', values: "0x10 1x30"}
      - {series: 'fairway_detection_seconds_bucket{instance="ns1", le="90.0"}', values: "0x10 2x30"}
      - {series: 'fairway_decision_seconds_count{instance="ns1"}', values: "0x10 2x30"}
      - {series: 'fairway_decision_seconds_bucket{instance="ns1", le="60.0"}', values: "0x10 1x30"}
      - {series: 'fairway_decision_seconds_bucket{instance="ns1", le="600.0"}', values: "0x10 2x30"}
      - {series: 'fairway_decision_seconds_count{instance="quick"}', values: "0x10 2x30"}
      - {series: 'fairway_decision_seconds_bucket{instance="quick", le="60.0"}', values: "0x10 2x30"}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="FairwayDetectionSlow", instance="ns1"}', value: 1}
          - {labels: '{alertname="FairwayDecisionSlow", instance="ns1"}', value: 1}

  - name: "looks that are late, and certificates that end"
    interval: 15s
    input_series:
      - {series: 'fairway_probe_lag_seconds{instance="ns1"}', values: "2x40"}
      - {series: 'fairway_probe_lag_seconds{instance="quick"}', values: "0.01x40"}
      - {series: 'fairway_member_certificate_expiry_timestamp_seconds{instance="ns1", target="192.0.2.1:443"}', values: "500000x40"}
      - {series: 'fairway_member_certificate_expiry_timestamp_seconds{instance="ns1", target="192.0.2.2:443"}', values: "5000000x40"}
    promql_expr_test:
      - expr: count by (alertname, instance, target) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - {labels: '{alertname="FairwayLooksLate", instance="ns1"}', value: 1}
          - {labels: '{alertname="FairwayCertificateEnds", instance="ns1", target="192.0.2.1:443"}', value: 1}

  - name: "signatures that are not renewed, and secondaries that are behind or unreachable"
    interval: 15s
    input_series:
      - {series: 'fairway_dns_signature_expiry_timestamp_seconds{instance="ns1", zone="old.test"}', values: "40000x60"}
      - {series: 'fairway_dns_signature_expiry_timestamp_seconds{instance="ns1", zone="fresh.test"}', values: "83000x60"}
      - {series: 'fairway_secondary_lag_seconds{instance="ns1", zone="fresh.test", secondary="current"}', values: "0x30 2 0x29"}
      - {series: 'fairway_secondary_reachable{instance="ns1", zone="fresh.test", secondary="current"}', values: "1x30 0x4 1x25"}
      - {series: 'fairway_secondary_lag_seconds{instance="ns1", zone="fresh.test", secondary="behind"}', values: "0+15x60"}
      - {series: 'fairway_secondary_reachable{instance="ns1", zone="fresh.test", secondary="behind"}', values: "1x60"}
      - {series: 'fairway_secondary_lag_seconds{instance="ns1", zone="fresh.test", secondary="down"}', values: "0+15x60"}
      - {series: 'fairway_secondary_reachable{instance="ns1", zone="fresh.test", secondary="down"}', values: "0x60"}
    promql_expr_test:
      - expr: count by (alertname, zone, secondary) (ALERTS{alertstate="firing"})
        eval_time: 8m
        exp_samples:
          - {labels: '{alertname="FairwaySignaturesExpire", zone="old.test"}', value: 1}
          - {labels: '{alertname="FairwaySecondaryBehind", zone="fresh.test", secondary="behind"}', value: 1}
          - {labels: '{alertname="FairwaySecondaryUnreachable", zone="fresh.test", secondary="down"}', value: 1}

  - name: "notifications that reach nobody are told by another way"
    interval: 15s
    input_series:
      - {series: 'fairway_notifications_failed_total{instance="ns1", via="webhook", host="chat"}', values: "0+1x80"}
      - {series: 'fairway_notifications_sent_total{instance="ns1", via="webhook", host="chat"}', values: "7x80"}
    alert_rule_test:
      - eval_time: 15m
        alertname: FairwayNotificationsFail
        exp_alerts:
          - exp_labels: {severity: warning, instance: ns1, via: webhook, host: chat, incident: node-notifications}
            exp_annotations:
              summary: "ns1: no alarm reaches chat (webhook)."
              description: "The log of fairwayd has the reason (msg=notifications-fail)."

  - name: "an old GeoIP database is reported, and an old latency map is not"
    interval: 15s
    input_series:
      - {series: 'fairway_data_file_age_seconds{instance="ns1", kind="geoip", file="old.mmdb"}', values: "7800000x4"}
      - {series: 'fairway_data_file_age_seconds{instance="ns1", kind="geoip", file="recent.mmdb"}', values: "7700000x4"}
      - {series: 'fairway_data_file_age_seconds{instance="ns1", kind="latency", file="map.csv"}', values: "7800000x4"}
    promql_expr_test:
      - expr: count by (alertname, severity, file) (ALERTS{alertstate="firing"})
        eval_time: 1m
        exp_samples:
          - {labels: '{alertname="FairwayGeoipOld", severity="info", file="old.mmdb"}', value: 1}
