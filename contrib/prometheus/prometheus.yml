global:
  scrape_interval: 15s
  evaluation_interval: 15s

alerting:
  alertmanagers:
    - static_configs:
        - targets: ["localhost:9093"]

rule_files: [mail.rules.yml]

# Each cluster needs its own value of the label "cluster", in both jobs.
scrape_configs:
  - job_name: pacemaker
    static_configs:
      - targets: ["192.0.2.11:9664", "192.0.2.12:9664", "192.0.2.13:9664"]
        labels: { cluster: mail }

  - job_name: smtp
    metrics_path: /probe
    params:
      module: [smtp_intake]
    static_configs:
      - targets: ["192.0.2.25:25"]
        labels: { cluster: mail }
    relabel_configs:
      - { source_labels: [__address__], target_label: __param_target }
      - { source_labels: [__address__], target_label: instance }
      - { target_label: __address__, replacement: "localhost:9115" }
