# The health check of an SmtpStack with acceptsMail publishes the node attribute CHECK_alerts once a minute.
# A cluster with a resource STACK_gate has waitForQuorum: false, and needs neither quorum nor fencing.
groups:
  - name: mail
    rules:
      - alert: MailNotTaken
        expr: probe_success{job="smtp"} == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} takes no mail."

      - alert: MailNoStandby
        # No other node could serve, the next loss of a vote ends the quorum, or Pacemaker is told not to act.
        # With a gate, the votes count only if a node is alone.
        expr: |
          count by (cluster) (
            ha_cluster_pacemaker_node_attributes{name=~".+_alerts", value=~".*no-standby.*"}
            or ha_cluster_corosync_quorum_votes{type="total_votes"}
              <= ignoring (type) ha_cluster_corosync_quorum_votes{type="quorum"}
              unless on (cluster) ha_cluster_pacemaker_resources{agent=~".*:pulumi-pacemaker:.+_gate"}
            or ha_cluster_corosync_quorum_votes{type="total_votes"} == 1
              and on (cluster) ha_cluster_pacemaker_resources{agent=~".*:pulumi-pacemaker:.+_gate"}
            or ha_cluster_pacemaker_resources{agent=~"systemd:postfix.*|.*:IPaddr2", managed="false", status="active"} == 1
          )
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "The next failure in the cluster {{ $labels.cluster }} would be an outage."

      - alert: MailOnOneDisk
        # The replication of the spool is cut, the other node is down, or its copy is not complete.
        expr: count by (cluster, node) (ha_cluster_pacemaker_node_attributes{name=~".+_alerts", value=~".*one-disk.*"})
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The mail that {{ $labels.node }} accepts is on one disk only."

      - alert: MailNodeUnclean
        # With a gate, a node whose Pacemaker has died is unclean too, but nothing waits for it.
        expr: |
          count by (cluster, node) (ha_cluster_pacemaker_nodes{status="unclean"} == 1)
            unless on (cluster) ha_cluster_pacemaker_resources{agent=~".*:pulumi-pacemaker:.+_gate"}
        for: 3m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.node }} is lost and has not been fenced. No further failover begins until it is."

      - alert: MailFencingFails
        # A device does not run, it does not know the plug of a node, no device names a node, or fencing is off
        # without a gate.
        expr: |
          count by (cluster, resource) (ha_cluster_pacemaker_resources{agent=~"stonith:.+"})
            unless count by (cluster, resource) (
              ha_cluster_pacemaker_resources{role="started", status="active"} == 1
              unless ignoring (status) ha_cluster_pacemaker_resources{status="failed"} == 1
            )
          or count by (cluster, node) (
            ha_cluster_pacemaker_node_attributes{name=~"pulumi-unfenced-.+"}
            or ha_cluster_pacemaker_node_attributes{name=~".+_alerts", value=~".*no-fencing.*"}
            or ha_cluster_pacemaker_stonith_enabled == 0
              unless on (cluster) ha_cluster_pacemaker_resources{agent=~".*:pulumi-pacemaker:.+_gate"}
          )
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "A node could not be fenced now ({{ or $labels.resource $labels.node $labels.cluster }})."

      - alert: MailNodeUnsound
        # The value is the health check's reason. The delay outlasts the first ban of a cold standby.
        expr: |
          count by (cluster, node, value) (
            ha_cluster_pacemaker_node_attributes{name=~".+_reason", value=~"(fails|doubted): .+"}
            or ha_cluster_pacemaker_node_attributes{name=~".+_alerts", value=~".*refused-unit.*"}
          )
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.node }} is not sound ({{ $labels.value }})."

      - alert: MailNodeOutdated
        # A rollout sets this attribute on each node that it has not reached. It needs no health check.
        expr: count by (cluster, node) (ha_cluster_pacemaker_node_attributes{name=~"pulumi-outdated-.+"})
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.node }} lacks current files. Run pulumi up --refresh, which discards changes to them."

      - alert: MailStuck
        expr: count by (cluster, node) (ha_cluster_pacemaker_node_attributes{name=~".+_alerts", value=~".*stuck-mail.*"})
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Mail does not leave {{ $labels.node }}."

      - alert: MailHopRefuses
        # The node has tried its relay or another fixed next hop. This needs no waiting mail.
        expr: count by (cluster, node) (ha_cluster_pacemaker_node_attributes{name=~".+_alerts", value=~".*hop-refuses.*"})
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "A next hop would not take mail from {{ $labels.node }}."

      - alert: MailCertificateExpires
        expr: probe_ssl_earliest_cert_expiry{job="smtp"} - time() < 7 * 86400
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "The certificate of {{ $labels.instance }} expires within 7 days."

      - alert: MailNotWatched
        expr: |
          count by (cluster) (
            up{job=~"smtp|pacemaker"} == 0
            or ha_cluster_scrape_success{collector="pacemaker"} == 0
            or ha_cluster_pacemaker_node_attributes{name=~".+_broken"}
            or ha_cluster_pacemaker_resources{agent=~".*:pulumi-pacemaker:.*", clone!="", role="stopped"}
          )
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "An exporter or an agent of the cluster {{ $labels.cluster }} does not run, so alerts may be missing."
