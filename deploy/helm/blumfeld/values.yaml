# docs/run/deployment/kubernetes.md explains these values.
image:
  # Build deploy/docker/Dockerfile, and push it to a registry that the cluster can reach.
  repository: blumfeld
  # Default: the chart's appVersion.
  tag: ""
  # sha256:…, which decides which image runs, whatever the tag is.
  digest: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

# Default: derived from the release's name and namespace. It cannot change later.
clusterId: ""

# For every resource and pod. Selectors and volume claims do not get them, because those cannot change.
labels: {}

# Whom the pods run as. The group owns the volumes.
user:
  id: 10001
  groupId: 10001
  # Leaves the ids to a cluster that assigns a user and an fsGroup to each pod, as OpenShift does.
  assigned: false

nodes:
  # An upgrade to a lower count drains the last brokers first.
  count: 3
  # The count before a change, for tools that render the chart without a cluster. Helm reads it from the cluster instead.
  previousCount: 0
  # The first nodes are controllers too. Their number cannot change later.
  controllers: 3
  # Settings by Kafka's names. They override the chart's.
  settings: {}
  storage: { size: 50Gi, className: "" }
  # A broker uses one core.
  resources:
    requests: { cpu: "1", memory: 512Mi }
    limits: { memory: 2Gi }
  # required: never two nodes on one machine. preferred: only if there are too few machines.
  antiAffinity: preferred
  # After its start, a node has this long to recover and to catch up before Kubernetes restarts it.
  startupMinutes: 360
  nodeSelector: {}
  tolerations: []
  priorityClassName: ""
  # Default: the namespace's account `default`.
  serviceAccount:
    # Creates the account. Without a name it is called like the StatefulSet.
    create: false
    name: ""
    # For an account that the chart creates, such as its role at a cloud provider.
    annotations: {}
  podLabels: {}
  podAnnotations: {}
  env: []
  volumes: []
  volumeMounts: []

racks:
  # Spreads the nodes over zones, and makes each node's zone its broker.rack. Needs the permission to create a ClusterRole.
  # Otherwise a node's rack is its machine.
  enabled: false
  label: topology.kubernetes.io/zone

tls:
  enabled: true
  # A Secret with tls-combined.pem and ca.crt. Default: the chart creates an authority and a certificate.
  existingSecret: ""

auth:
  # Logins with SCRAM-SHA-512, and ACLs.
  enabled: true
  # A Secret with the keys node, token, admin, prometheus and one for each service but the balancer and the catalog.
  # Default: random passwords.
  existingSecret: ""

secrets:
  # A Secret with the key secrets.key, with which Connect and the SQL gateway encrypt the values of `blum secret`.
  existingSecret: ""

external:
  # Gives each node a Service that clients outside Kubernetes can reach.
  enabled: false
  # LoadBalancer or NodePort.
  type: LoadBalancer
  # The name at which clients reach each node. With NodePort, one name may stand for all.
  hosts: []
  # With NodePort, the port of the first node. The others count up from it.
  firstNodePort: 31090
  # For each Service. {host} stands for its node's host.
  annotations: {}
  sourceRanges: []
  # Allows access from outside without TLS or without logins.
  allowInsecure: false

# Topics, users, ACLs and quotas in the form of `blum apply`. A Job applies them after each installation and upgrade.
apply: {}
# A Secret whose keys are the variables that `passwordVariable` names.
applySecret: ""

# Another place than the cluster for the checkpoints of SQL jobs. It suits large states, but is not in backups.
checkpoints:
  # s3://BUCKET/PATH, and its server unless that is Amazon's.
  bucket: ""
  endpoint: ""
  # A Secret with the keys AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. Empty: the service account's role.
  existingSecret: ""
  # In place of a bucket: a ReadWriteMany claim that all gateways mount.
  existingClaim: ""

# Each service takes the keys of serviceDefaults.
services:
  registry: { enabled: true }
  connect: { enabled: false }
  rest: { enabled: false }
  mqtt: { enabled: false }
  # Jobs and checkpoints are in the cluster, and a second replica takes them over.
  sql: { enabled: false, storage: { size: 10Gi } }
  ksql: { enabled: false, storage: { size: 10Gi } }
  # For Iceberg tables. It needs `settings: { warehouse: s3://BUCKET/PREFIX }`.
  catalog: { enabled: false }
  # It only plans until you add `settings: { mode: full }`, or run `blum balancer set mode=full`.
  balancer: { enabled: true }
  console: { enabled: true }

serviceDefaults:
  replicas: 1
  # The settings of docs/reference/services.md. They override the chart's.
  settings: {}
  serviceType: ClusterIP
  serviceAnnotations: {}
  # Further names at which clients reach the service, such as that of a load balancer.
  hosts: []
  ingress:
    enabled: false
    # Each service needs one of its own.
    host: ""
    className: ""
    annotations: {}
    # The Secret with the host's certificate. Default: the ingress controller's own certificate.
    tlsSecret: ""
    # Allows an Ingress for a service without logins.
    allowInsecure: false
  resources:
    requests: { cpu: 100m, memory: 256Mi }
    limits: { memory: 1Gi }
  nodeSelector: {}
  tolerations: []
  priorityClassName: ""
  # As for the nodes.
  serviceAccount: { create: false, name: "", annotations: {} }
  podLabels: {}
  podAnnotations: {}
  env: []
  volumes: []
  volumeMounts: []

monitoring:
  # Creates a PodMonitor for the Prometheus Operator.
  enabled: false
  # The labels by which your Prometheus selects PodMonitors and PrometheusRules.
  labels: {}
  # The content of a PrometheusRule: --set-file monitoring.rules=deploy/prometheus/alerts.yaml
  rules: ""
