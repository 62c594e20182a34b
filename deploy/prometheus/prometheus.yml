# Scrapes the containers of compose.cluster.yaml. The alerts and dashboards need one job for each cluster, and the label
# blumfeld_service on each target.
global:
  scrape_interval: 15s
  evaluation_interval: 15s
rule_files: [alerts.yaml]
scrape_configs:
  - job_name: blumfeld
    static_configs:
      - { labels: { blumfeld_service: broker }, targets: ["kafka-1:9400", "kafka-2:9400", "kafka-3:9400"] }
      - { labels: { blumfeld_service: registry }, targets: ["registry:8081"] }
      - { labels: { blumfeld_service: catalog }, targets: ["catalog:8181"] }
      - { labels: { blumfeld_service: connect }, targets: ["connect:8083"] }
      - { labels: { blumfeld_service: rest }, targets: ["rest:8082"] }
      - { labels: { blumfeld_service: mqtt }, targets: ["mqtt:1883"] }
      - { labels: { blumfeld_service: sql }, targets: ["sql:8084"] }
      - { labels: { blumfeld_service: ksql }, targets: ["ksql:8088"] }
      - { labels: { blumfeld_service: balancer }, targets: ["balancer:8089"] }
      - { labels: { blumfeld_service: console }, targets: ["console:8080"] }
