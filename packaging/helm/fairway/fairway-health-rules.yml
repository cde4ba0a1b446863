# Alert rules about the health of Fairway itself, for name servers that post to Alertmanager (`alerts.alertmanager`).
# They cover only what fairwayd does not post. Load this file or fairway-rules.yml, never both.
#
#     rule_files: [/usr/share/fairway/fairway-health-rules.yml]
#     scrape_configs: [{job_name: fairway, static_configs: [{targets: ["ns1.example.com:9553", "ns2.example.com:9553"]}]}]
#
# Each alert is a copy from fairway-rules.yml. Some have one more `unless`, for the case that fairwayd reports.
# tests/packaging/alerts.py compares the two files. docs/metrics.md lists the alerts.
groups:
  - name: fairway-health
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
      # The nodes for which a reachable node posts the alarm node_lost.
      - record: fairway:node_info:lost
        expr: fairway:node_info:held and on (job, node) fairway_node_heard == 0
      # A node of a cluster that was stopped cleanly has five minutes for its reboot.
      # No node reports a name server without a cluster, the loss of all nodes, or a failed scrape.
      - alert: FairwayUnreachable
        expr: |
          up{job=~"fairway.*"} == 0
          unless on (job) (count by (job) (up == 0) <= max by (job) (fairway_nodes_stopped))
          unless on (job, instance) fairway:node_info:maintenance
          unless on (job, instance) fairway:node_info:lost
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Prometheus cannot reach {{ $labels.instance }}."
          description: "Check that fairwayd runs and answers queries:\nsystemctl status fairwayd"
      - alert: FairwayStateOld
        expr: fairway_state_age_seconds > 60
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has decided nothing for {{ $value | humanizeDuration }}."
          description: "DNS keeps the last answers. The watchdog of systemd should have restarted fairwayd:\nsystemctl status fairwayd"
      # An Alertmanager that accepts messages receives the alarm notifications.
      - alert: FairwayNotificationsFail
        expr: |
          increase(fairway_notifications_failed_total[10m]) > 0 and increase(fairway_notifications_sent_total[10m]) == 0
          unless on (job, instance) increase(fairway_notifications_sent_total{via="alertmanager"}[10m]) > 0
        for: 5m
        labels: {severity: warning, incident: node-notifications}
        annotations:
          summary: "{{ $labels.instance }}: no alarm reaches {{ $labels.host }} ({{ $labels.via }})."
          description: "The log of fairwayd has the reason (msg=notifications-fail)."
      # A rollout has its own incident.
      # Only the connected nodes of a cluster compare their answers.
      - alert: FairwayNodesDisagree
        expr: |
          count by (service) (count by (service, datacenter) (fairway_service_active)) > 1
          unless on () fairway_alarm{incident="node-checks_differ"}
          unless on () fairway_alarm{id=~"answers_differ.*"}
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
      # Free databases are published monthly, so at least two updates were missed.
      - alert: FairwayGeoipOld
        expr: fairway_data_file_age_seconds{kind="geoip"} > 90 * 86400
        labels: {severity: info}
        annotations:
          summary: "A GeoIP database of {{ $labels.instance }} is more than 90 days old."
          description: "Networks that have moved may get a distant datacenter. Replace {{ $labels.file }}; no reload is needed."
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
      # fairwayd posts probes_delayed once a check misses its interval.
      - alert: FairwayLooksLate
        expr: |
          fairway_probe_lag_seconds > 1
          unless on (job, instance) fairway_alarm{id="probes_delayed"}
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The probes of {{ $labels.instance }} begin {{ $value | humanizeDuration }} late."
          description: "There are more checks than its threads can do. Give it `probes: {threads: N}`, longer intervals, or more CPU."
