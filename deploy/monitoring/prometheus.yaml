# The Bellwether part of a Prometheus configuration.
global:
  scrape_interval: 15s

rule_files: [alerts.yaml]

scrape_configs:
  - job_name: bellwether
    static_configs:
      - targets: [node1:7000, node2:7000, node3:7000]
