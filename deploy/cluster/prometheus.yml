# Scrapes the nodes of compose.yaml, which puts monitoring/alerts.yml beside this file.
global:
  scrape_interval: 5s
  scrape_timeout: 5s
  evaluation_interval: 5s

rule_files:
  - alerts.yml

scrape_configs:
  - job_name: stator
    authorization:
      credentials_file: /run/secrets/metrics-token
    static_configs:
      - targets: ["stator-1:8100"]
        labels: {node: "1", zone: a}
      - targets: ["stator-2:8100"]
        labels: {node: "2", zone: b}
      - targets: ["stator-3:8100"]
        labels: {node: "3", zone: c}
