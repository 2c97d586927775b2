# Scrapes one Stator on this machine: `prometheus --config.file=monitoring/prometheus.yml`. The admin port is the one that
# `stator serve` prints (8100 by default). `stator cluster start` makes a file of its own from this one, in its data folder,
# with a target a node.
global:
  scrape_interval: 5s
  scrape_timeout: 5s
  evaluation_interval: 5s

rule_files:
  - alerts.yml

scrape_configs:
  - job_name: stator
    metrics_path: /metrics
    static_configs:
      - targets: ["127.0.0.1:8100"]
