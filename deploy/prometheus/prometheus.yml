# An example for a cluster of three nodes that were started with `--http HOST:7401`. The alert rules distinguish clusters by
# job, so give each cluster its own job, with a name that begins with `holdfast`.
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - holdfast.rules.yml

scrape_configs:
  - job_name: holdfast
    # Write this file beside this one, readable only by Prometheus: `holdfast metrics-token > holdfast.token`.
    authorization:
      credentials_file: holdfast.token
    # For nodes with certificates in place of a secret, replace `authorization` by these lines.
    # scheme: https
    # tls_config:
    #   ca_file: /etc/prometheus/holdfast-ca.pem
    #   cert_file: /etc/prometheus/client.pem
    #   key_file: /etc/prometheus/client.key
    static_configs:
      - targets:
          - 10.0.0.1:7401
          - 10.0.0.2:7401
          - 10.0.0.3:7401
