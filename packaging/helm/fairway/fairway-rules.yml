# Alert rules for Prometheus. Use them with alertmanager.yml.
#
#     rule_files: [/usr/share/fairway/fairway-rules.yml]
#     scrape_configs: [{job_name: fairway, static_configs: [{targets: ["ns1.example.com:9553", "ns2.example.com:9553"]}]}]
#
# If fairwayd posts to Alertmanager itself (`alerts.alertmanager`), load fairway-health-rules.yml instead. Never load both.
#
# Severities: critical pages an operator, warning needs attention the same day, and info is for dashboards. fairwayd raises and
# clears its own alarms (fairway_alarm). The rules add a text to each, and FairwayAlarm covers those without a rule.
# Set scrape_interval and evaluation_interval to 10s or less: both delay a page.
# docs/metrics.md lists the alerts and the metrics. fairway-rules-test.yml tests the rules.
groups:
  - name: fairway-alarms
    rules:
      # A page stays open for five minutes while its name server restarts.
      - record: fairway:incident_page:held
        expr: |
          fairway_incident_page{shared=""}
          or (fairway:incident_page:held and on (job, instance) (up == 0 and max_over_time(up[5m]) == 1))
      # The page of a cluster has the revision of the node that was scraped last. A `pending` one is from a node that is cut off, and
      # begins only if it lasts. One that is `held` only continues. It also stays open while all nodes restart.
      - record: fairway:incident_page:cluster
        expr: |
          max without (instance, pod, shared) (
            (fairway_incident_page{shared="true"}
              and on (job, incident_uid, revision) topk by (job, incident_uid) (1, timestamp(fairway_incident_page{shared="true"})))
            or on (job, incident_uid, revision)
              (fairway_incident_page{shared="pending"} and on (job, instance, incident_uid, revision) fairway_incident_page offset 10s)
            or on (job, incident_uid)
              (fairway_incident_page{shared!=""} and on (job, incident_uid, revision) fairway:incident_page:cluster))
          or (fairway:incident_page:cluster and on (job) (max by (job) (up) == 0 and max by (job) (max_over_time(up[5m])) == 1))
      # Name servers without a cluster are scraped at different times. Their pages are merged, so that the later ones
      # send no second notification. Faults of a name server itself keep their instance.
      - record: fairway:incident_page:shared
        expr: |
          fairway:incident_page:cluster
          or max without (instance) (fairway:incident_page:held{incident!~"node-.*"} and on (job) count by (job) (up) > 1)
          or (fairway:incident_page:held unless on (job) count by (job) (up) > 1)
          or fairway:incident_page:held{incident=~"node-.*"}
      # The page. Its text changes without a notification, so it moves from the labels to the annotations.
      - alert: FairwayIncident
        expr: |
          max without (summary, description, command, status_url, runbook_url) (fairway:incident_page:shared{instance!=""})
          or max without (summary, description, command, status_url, runbook_url) (fairway:incident_page:cluster)
          or max without (summary, description, command, status_url, runbook_url, incident_uid) (
            fairway:incident_page:shared{instance=""} unless fairway:incident_page:cluster)
        annotations:
          summary: |-
            {{ with query (printf "fairway:incident_page:shared{job=%q,instance=%q,incident=%q,revision=%q}" $labels.job $labels.instance $labels.incident $labels.revision) }}{{ (first .).Labels.summary }}{{ end }}
          description: |-
            {{ with query (printf "fairway:incident_page:shared{job=%q,instance=%q,incident=%q,revision=%q}" $labels.job $labels.instance $labels.incident $labels.revision) }}{{ (first .).Labels.description }}{{ end }}
          command: |-
            {{ with query (printf "fairway:incident_page:shared{job=%q,instance=%q,incident=%q,revision=%q}" $labels.job $labels.instance $labels.incident $labels.revision) }}{{ (first .).Labels.command }}{{ end }}
          status_url: |-
            {{ with query (printf "fairway:incident_page:shared{job=%q,instance=%q,incident=%q,revision=%q}" $labels.job $labels.instance $labels.incident $labels.revision) }}{{ (first .).Labels.status_url }}{{ end }}
          runbook_url: |-
            {{ with query (printf "fairway:incident_page:shared{job=%q,instance=%q,incident=%q,revision=%q}" $labels.job $labels.instance $labels.incident $labels.revision) }}{{ (first .).Labels.runbook_url }}{{ end }}
          incident_uid: |-
            {{ with query (printf "fairway:incident_page:shared{job=%q,instance=%q,incident=%q,revision=%q}" $labels.job $labels.instance $labels.incident $labels.revision) }}{{ (first .).Labels.incident_uid }}{{ end }}
      # Every other cause. It inhibits its alarms.
      - alert: FairwayIncident
        expr: fairway_incident == 1 unless on (job, instance, incident) fairway_incident_page
        labels: {summarized: "{{ if $labels.incident_uid }}true{{ end }}"}
        annotations:
          summary: "{{ $labels.incident }}: {{ if eq $labels.planned \"true\" }}planned work{{ else }}open incident{{ with $labels.datacenter }} in {{ . }}{{ end }}{{ end }}"
          description: "All alarms with this label have one cause. For the affected services and the next step:\nfairwayctl status"
      - alert: FairwayDatacenterDown
        expr: |
          max without (incident_uid) (fairway_incident{incident=~"datacenter-.*"})
          and on (job, instance, datacenter) fairway_datacenter_down == 1
        annotations:
          summary: "The datacenter {{ $labels.datacenter }} is down."
          description: "Its checked targets are unreachable. For the affected services:\nfairwayctl status {{ $labels.datacenter }}"
      - alert: FairwayAllDown
        expr: fairway_alarm{id="all_down"} == 1
        labels: {severity: critical}
        annotations:
          summary: "All datacenters of {{ $labels.service }} are unhealthy."
          description: "DNS answers as on_all_down specifies. To see which checks fail:\nfairwayctl status {{ $labels.service }}"
      - alert: FairwayAllExcluded
        expr: fairway_alarm{id="all_excluded"} == 1
        labels: {severity: critical}
        annotations:
          summary: "Overrides exclude every datacenter of {{ $labels.service }}. DNS answers SERVFAIL."
          description: "To see the overrides, and the commands that end them:\nfairwayctl status"
      - alert: FairwayNoPrimary
        expr: fairway_alarm{id="no_primary", severity="critical"} == 1
        labels: {severity: critical}
        annotations:
          summary: "No database of {{ $labels.service }} accepts writes."
          description: "Traffic stays where it is. Promote a standby, or repair the old primary.\nfairwayctl status {{ $labels.service }}"
      - alert: FairwayTwoPrimaries
        expr: fairway_alarm{id="two_primaries"} == 1
        labels: {severity: critical}
        annotations:
          summary: "Split brain in {{ $labels.service }}: two databases accept writes."
          description: "Traffic stays where it is. Stop the wrong database. To see both addresses:\nfairwayctl status {{ $labels.service }}"
      - alert: FairwayStaleClaim
        expr: fairway_alarm{id="stale_claim"} == 1
        labels: {severity: critical}
        annotations:
          summary: "Split brain in {{ $labels.service }}: the database in {{ $labels.datacenter }} accepts writes, but gets no traffic."
          description: "Stop the database in {{ $labels.datacenter }}. If it is the right one:\nfairwayctl failover {{ $labels.service }} --to {{ $labels.datacenter }} --accept-claim"
      - alert: FairwayPartialFailure
        expr: fairway_alarm{id="partial_failure"} == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.service }}: the application in {{ $labels.datacenter }} is unhealthy. Traffic stays there, with the primary."
          description: "Repair the application, or move the primary:\nfairwayctl failover {{ $labels.service }}"
      - alert: FairwayApproval
        expr: fairway_alarm{id="approval"} == 1
        labels: {severity: critical}
        annotations:
          summary: "The failover of {{ $labels.service }} to {{ $labels.datacenter }} needs approval."
          description: "To see what is at risk, and the command that approves it:\nfairwayctl status {{ $labels.service }}"
      - alert: FairwaySelfDoubt
        expr: fairway_self_doubt == 1
        labels: {severity: critical, incident: node-self_doubt}
        annotations:
          summary: "{{ $labels.instance }} may be isolated."
          description: "Nearly all its probes time out. Timeouts cause no failover. Check the network of this name server."
      - alert: FairwayDescriptors
        expr: fairway_alarm{id="descriptors"} == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has nearly no file descriptors left."
          description: "UDP queries are answered, but probes, connections and hooks may fail. Raise LimitNOFILE=:\nsystemctl edit fairwayd"
      - alert: FairwayStoreFails
        expr: fairway_alarm{id="store"} == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot write its state directory."
          description: "DNS works, but a restart would lose the last changes. Check the disk."
      - alert: FairwayEndpointUnfit
        expr: fairway_alarm{id="endpoint_unfit"} == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.service }} is unhealthy in {{ $labels.datacenter }}."
          description: "To see which checks fail:\nfairwayctl status {{ $labels.service }}"
      - alert: FairwayBraked
        expr: fairway_alarm{id="braked"} == 1
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.service }} is unhealthy in {{ $labels.datacenter }}, which stays in rotation."
          description: "Too many datacenters would be out otherwise. Find out whether the service fails or its check is wrong."
      - alert: FairwaySuppressed
        expr: fairway_alarm{id="suppressed"} == 1
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.service }} is flapping in {{ $labels.datacenter }}, which stays out of rotation."
          description: "It returns after ten minutes without a failure. Find the cause of the failures."
      - alert: FairwayFrozen
        expr: |
          (fairway_freeze_age_seconds > 3600)
            * on (job, instance, service) group_left (incident, planned) fairway_alarm{id="frozen"}
          or (fairway_freeze_age_seconds > 3600)
            unless on (job, instance, service) fairway_alarm{id="frozen"}
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.service }} has been frozen for {{ $value | humanizeDuration }}."
          description: "No failover starts, even if a datacenter is down. If the freeze was forgotten:\nfairwayctl unfreeze"
      # One more failure causes an outage. Services with a single failure domain are excluded. These rules take the
      # incident from the alarm, so that it inhibits them.
      - alert: FairwayRedundancyLost
        expr: |
          (fairway_service_survives == 0 and fairway_service_designed_to_survive > 0)
            * on (job, instance, service) group_left (incident, planned) fairway_alarm{id="redundancy_lost"}
          or (fairway_service_survives == 0 and fairway_service_designed_to_survive > 0)
            unless on (job, instance, service) fairway_alarm{id="redundancy_lost"}
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "If {{ $labels.service }} loses one more datacenter, the service is down."
          description: "To see which datacenters are unhealthy, and why:\nfairwayctl status {{ $labels.service }}"
      - alert: FairwayObjectivesMissed
        expr: |
          (fairway_service_objectives_missed == 1)
            * on (job, instance, service) group_left (incident, planned) fairway_alarm{id="objectives"}
          or (fairway_service_objectives_missed == 1)
            unless on (job, instance, service) fairway_alarm{id="objectives"}
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "If a datacenter were lost now, the rto or rpo of {{ $labels.service }} could not be kept."
          description: "A standby is too far behind, or no other datacenter could take over.\nfairwayctl status {{ $labels.service }}"
      - alert: FairwayReferencesSilent
        expr: fairway_alarm{id="references_silent"} == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "None of the references of {{ $labels.instance }} responds."
          description: "Without them it cannot detect that it is isolated. Correct self_doubt.references."
      - alert: FairwayAlarm
        expr: fairway_alarm{severity=~"warning|critical", id!~"all_down|all_excluded|no_primary|two_primaries|stale_claim|partial_failure|approval|self_doubt|store|descriptors|endpoint_unfit|braked|suppressed|frozen|references_silent|http_host|redundancy_lost|objectives|secondary_behind|secondary_unreachable"} == 1
        for: 1m
        labels: {severity: "{{ $labels.severity }}"}
        annotations:
          summary: "fairwayd has raised the alarm {{ $labels.id }} {{ $labels.service }} {{ $labels.datacenter }}."
          description: "For its text:\nfairwayctl status"
      - alert: FairwayNotificationsFail
        expr: increase(fairway_notifications_failed_total[10m]) > 0 and increase(fairway_notifications_sent_total[10m]) == 0
        for: 5m
        labels: {severity: warning, incident: node-notifications}
        annotations:
          summary: "{{ $labels.instance }}: no alarm reaches {{ $labels.host }} ({{ $labels.via }})."
          description: "The log of fairwayd has the reason (msg=notifications-fail)."

  - name: fairway-redundancy
    rules:
      # Above max_lag a promotion needs approval. A check without it is compared with ten seconds.
      - alert: FairwayStandbyLag
        expr: |
          max without (check) (
            fairway_check_lag_seconds > fairway_check_max_lag_seconds
            or (fairway_check_lag_seconds > 10 unless fairway_check_max_lag_seconds)
          )
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.service }}: the standby in {{ $labels.datacenter }} is {{ $value | humanizeDuration }} behind."
          description: "If the primary were lost now, these writes could be lost, and a failover would need approval."
      - alert: FairwayNotPreferred
        expr: |
          fairway_service_active
          unless on (instance, service, datacenter) fairway_service_preferred
          and on (instance, service) fairway_service_preferred
        for: 15m
        labels: {severity: info}
        annotations:
          summary: "{{ $labels.service }} is served from {{ $labels.datacenter }}, which is not its preferred datacenter."
          description: "If it does not fail back automatically:\nfairwayctl failback {{ $labels.service }}"
      - alert: FairwaySwitchSlow
        expr: fairway_service_switch_step{step!="awaiting_approval"} == 1
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.service }}: a switch has been at the step {{ $labels.step }} for ten minutes."
          description: "A hook hangs, or the new primary does not appear. Check the log of the hook.\nfairwayctl status {{ $labels.service }}"

  - name: fairway-node
    rules:
      # The node name of each instance, kept while it is down. The last line covers an outage of Prometheus and a missing pod.
      - record: fairway:node_info:held
        expr: |
          fairway_node_info
          or on (job, instance) (fairway:node_info:held and on (job, instance) up == 0)
          or on (job, instance) max_over_time(fairway_node_info[1d])
      # Only a reachable node reports a maintenance, so the loss of all nodes is never planned. Work is planned for a day.
      - record: fairway:node_info:maintenance
        expr: fairway:node_info:held and on (job, node) fairway_node_maintenance_age_seconds < 86400
      # A node of a cluster that was stopped cleanly has five minutes for its reboot.
      - alert: FairwayUnreachable
        expr: |
          up{job=~"fairway.*"} == 0
          unless on (job) (count by (job) (up == 0) <= max by (job) (fairway_nodes_stopped))
          unless on (job, instance) fairway:node_info:maintenance
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Prometheus cannot reach {{ $labels.instance }}."
          description: "Check that fairwayd runs and answers queries:\nsystemctl status fairwayd"
      - alert: FairwayUnreachable
        expr: up{job=~"fairway.*"} == 0 and on (job, instance) fairway:node_info:maintenance
        for: 1m
        labels: {severity: info, planned: "true"}
        annotations:
          summary: "Prometheus cannot reach {{ $labels.instance }}, whose datacenter is under maintenance."
          description: "Start this name server before you end the maintenance."
      - alert: FairwayStateOld
        expr: fairway_state_age_seconds > 60
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has decided nothing for {{ $value | humanizeDuration }}."
          description: "DNS keeps the last answers. The watchdog of systemd should have restarted fairwayd:\nsystemctl status fairwayd"
      - alert: FairwayUndecided
        expr: fairway_member_state{state="undecided"} == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Fairway has not been able to check {{ $labels.target }} ({{ $labels.check }}, {{ $labels.datacenter }}) for five minutes."
          description: "For the reason:\nfairwayctl status --members"
      - alert: FairwayConfigurationRefused
        expr: increase(fairway_transitions_total{change="configuration_refused"}[15m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "The configuration of {{ $labels.instance }} has errors, so the old one stays in force."
          description: "To see the errors:\nfairwayctl check-config /etc/fairway/fairway.yaml"
      # A rollout has its own incident.
      - alert: FairwayNodesDisagree
        expr: |
          count by (service) (count by (service, datacenter) (fairway_service_active)) > 1
          unless on () fairway_alarm{incident="node-checks_differ"}
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "The name servers send clients of {{ $labels.service }} to different datacenters."
          description: "Compare on each of them:\nfairwayctl explain {{ $labels.service }}"
      - alert: FairwayVersionsDiffer
        expr: count(count by (version) (fairway_build_info)) > 1
        for: 1h
        labels: {severity: info}
        annotations:
          summary: "The name servers run different versions of Fairway."
          description: "Check whether an upgrade is unfinished."

  - name: fairway-dns
    rules:
      # Free databases are published monthly, so at least two updates were missed.
      - alert: FairwayGeoipOld
        expr: fairway_data_file_age_seconds{kind="geoip"} > 90 * 86400
        labels: {severity: info}
        annotations:
          summary: "A GeoIP database of {{ $labels.instance }} is more than 90 days old."
          description: "Networks that have moved may get a distant datacenter. Replace {{ $labels.file }}; no reload is needed."
      - alert: FairwayServfail
        expr: |
          sum by (instance) (rate(fairway_dns_responses_total{rcode="SERVFAIL"}[5m]))
          > 0.01 * sum by (instance) (rate(fairway_dns_responses_total[5m]))
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} answers more than 1 % of the queries with SERVFAIL."
          description: "A service has no datacenter in rotation. To see which:\nfairwayctl status"
      - alert: FairwaySendErrors
        expr: sum by (instance, transport) (rate(fairway_dns_send_errors_total[5m])) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot send all its answers over {{ $labels.transport }}."
          description: "The connection table of a firewall or a queue is full, or there is no route back to the client."
      - alert: FairwayNobodyAsks
        expr: |
          sum by (instance) (rate(fairway_dns_queries_total[10m])) == 0
          and sum by (instance) (rate(fairway_dns_queries_total[10m] offset 1h)) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has received no query for ten minutes. An hour ago it did."
          description: "Check the delegation, firewalls and routes."
      # Widespread failures, or a check that is too sensitive. Recent overrides suppress the alert, because they change answers on purpose.
      # Changes by an operator, and those of an incident that has paged, are excluded.
      - alert: FairwayAnswersChangeOften
        expr: |
          sum by (instance) (increase(fairway_transitions_total{change="plan_changed"}[30m]))
          > 4 * count by (instance) (fairway_service_ttl_seconds)
          unless on (instance) min_over_time(fairway_override_age_seconds[30m]) < 1800
          unless on (instance) max_over_time(fairway_incident_page[35m])
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} changes its answers often."
          description: "There were more than four changes per service in half an hour. Raise `fall`, or check the network."

  - name: fairway-times
    rules:
      # A new answer waits at most 500 ms for its write to disk. The loss of a large datacenter takes longer, and is excluded.
      - alert: FairwayPublishSlow
        expr: |
          sum by (instance) (increase(fairway_publish_seconds_count[15m]))
          - sum by (instance) (increase(fairway_publish_seconds_bucket{le="0.5"}[15m])) > 0
          unless on (instance) max_over_time(fairway_datacenter_down[20m]) == 1
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} needed more than half a second to publish a new answer."
          description: "The disk under /var/lib/fairway is slow, or the machine is overloaded."
      # With the default interval, timeout and fall, a target that times out is down within 9 s. Adjust this to your checks.
      # Prometheus 3 stores the bound 9 as "9.0", and Prometheus 2 as "9".
      - alert: FairwayDetectionSlow
        expr: |
          sum by (instance) (increase(fairway_detection_seconds_count[1h]))
          - sum by (instance) (increase(fairway_detection_seconds_bucket{le=~"9|9[.]0"}[1h])) > 0
        labels: {severity: info}
        annotations:
          summary: "{{ $labels.instance }} needed more than 9 seconds to detect a fault."
          description: "Long intervals or timeouts explain this. Otherwise the machine is overloaded."
      - alert: FairwayDecisionSlow
        expr: |
          sum by (instance) (increase(fairway_decision_seconds_count[1h]))
          - sum by (instance) (increase(fairway_decision_seconds_bucket{le=~"60|60[.]0"}[1h])) > 0
        labels: {severity: info}
        annotations:
          summary: "After a fault {{ $labels.instance }} changed the answer more than a minute later."
          description: "It may have waited for approval or for a hook. To see the switch:\nfairwayctl history"
      # Health states are stale if probes are later than their interval, which is 2 s by default.
      - alert: FairwayLooksLate
        expr: fairway_probe_lag_seconds > 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The probes of {{ $labels.instance }} begin {{ $value | humanizeDuration }} late."
          description: "There are more checks than its threads can do. Give it `probes: {threads: N}`, longer intervals, or more CPU."

  - name: fairway-zones
    rules:
      # Signatures are renewed a day or more before they expire.
      - alert: FairwaySignaturesExpire
        expr: fairway_dns_signature_expiry_timestamp_seconds - time() < 12 * 3600
        for: 5m
        labels: {severity: critical, incident: node-signatures}
        annotations:
          summary: "The signatures of {{ $labels.zone }} on {{ $labels.instance }} expire in less than 12 hours."
          description: "Validating resolvers will then answer SERVFAIL. Check the clock and the alarms of that name server:\nfairwayctl status"
      - alert: FairwaySecondaryBehind
        expr: fairway_secondary_lag_seconds > 300 and fairway_secondary_reachable == 1
        for: 1m
        labels: {severity: warning, incident: node-secondary_behind}
        annotations:
          summary: "The secondary {{ $labels.secondary }} has had an old version of {{ $labels.zone }} for {{ $value | humanizeDuration }}."
          description: "It misses failovers and new signatures. Check its log, its list of primaries and the transfer key."
      - alert: FairwaySecondaryUnreachable
        expr: fairway_secondary_reachable == 0
        for: 6m
        labels: {severity: warning, incident: node-secondary_unreachable}
        annotations:
          summary: "The secondary {{ $labels.secondary }} does not answer {{ $labels.instance }} for {{ $labels.zone }}."
          description: "Its copy may be outdated. Check that server, the firewall and the transfer key."

  - name: fairway-certificates
    rules:
      - alert: FairwayCertificateEnds
        expr: |
          fairway_member_certificate_expiry_timestamp_seconds - time() < 7 * 86400
          unless on (job, instance, datacenter) fairway_alarm{id="target_certificate"}
        labels: {severity: warning}
        annotations:
          summary: "The certificate of {{ $labels.target }} in {{ $labels.datacenter }} expires in {{ $value | humanizeDuration }}."
          description: "After that the check {{ $labels.check }} takes the target down. Renew the certificate."
