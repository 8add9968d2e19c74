# Scrapes one Baton cluster. The targets are the --http addresses of its daemons, never a load balancer.
# alerts.yml and the dashboard know the two jobs by these names.
global:
  scrape_interval: 15s
  evaluation_interval: 15s
  external_labels:
    manual_url: http://127.0.0.1:8080/docs  # for the alerts' links: a manager or load balancer, as your browser reaches it

rule_files:
  - alerts.yml

scrape_configs:
  - job_name: baton-center  # list every center: any of them may lead
    static_configs:
      - targets: ["127.0.0.1:8180"]
  - job_name: baton-manager
    static_configs:
      - targets: ["127.0.0.1:8080", "127.0.0.1:8081", "127.0.0.1:8082"]
  # - job_name: baton-outbox  # if you use the outbox, list every relay
  #   static_configs:
  #     - targets: ["localhost:7390"]
