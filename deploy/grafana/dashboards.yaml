# Loads the dashboards of docs/grafana, which compose.cluster.yaml mounts.
apiVersion: 1
providers:
  - { name: Blumfeld, folder: Blumfeld, type: file, options: { path: /etc/grafana/blumfeld } }
