# An example for a cluster of three nodes that were started with `--http`. The alert rules distinguish clusters by job, so
# give each cluster its own job, with a name that begins with `holdfast`.
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - holdfast.rules.yml

scrape_configs:
  - job_name: holdfast
    # Nodes with certificates serve metrics over TLS. Like any client, Prometheus then needs a certificate from the same CA.
    # scheme: https
    # tls_config:
    #   ca_file: /etc/prometheus/holdfast-ca.pem
    #   cert_file: /etc/prometheus/client.pem
    #   key_file: /etc/prometheus/client.key
    static_configs:
      - targets:
          - 10.0.0.1:7400
          - 10.0.0.2:7400
          - 10.0.0.3:7400
