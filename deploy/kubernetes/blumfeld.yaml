# Three nodes, each broker and controller, with disks of their own: kubectl apply -f deploy/kubernetes/blumfeld.yaml
# Draw an id for your cluster first, once and for all: blum storage random-uuid
# On OpenShift, which assigns the ids, remove runAsUser and fsGroup.
apiVersion: v1
kind: ConfigMap
metadata:
  name: blumfeld
  labels: { app: blumfeld }
data:
  cluster-id: "4L6g3nShT-eMCtK--X86sw"
  server.properties: |
    process.roles=broker,controller
    controller.listener.names=CONTROLLER
    controller.quorum.voters=1@blumfeld-0.blumfeld-nodes:9093,2@blumfeld-1.blumfeld-nodes:9093,3@blumfeld-2.blumfeld-nodes:9093
    listeners=PLAINTEXT://0.0.0.0:9092,CONTROLLER://0.0.0.0:9093
    listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT
    inter.broker.listener.name=PLAINTEXT
    log.dirs=/var/lib/blumfeld/data
    default.replication.factor=3
    min.insync.replicas=2
    offsets.topic.replication.factor=3
    transaction.state.log.replication.factor=3
    transaction.state.log.min.isr=2
    share.coordinator.state.topic.replication.factor=3
    share.coordinator.state.topic.min.isr=2
---
# By this name each node finds the others, also before they are ready.
apiVersion: v1
kind: Service
metadata:
  name: blumfeld-nodes
  labels: { app: blumfeld }
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app: blumfeld }
  ports:
    - { name: kafka, port: 9092 }
    - { name: controller, port: 9093 }
---
# Where clients begin: bootstrap.servers=blumfeld:9092
apiVersion: v1
kind: Service
metadata:
  name: blumfeld
  labels: { app: blumfeld }
spec:
  selector: { app: blumfeld }
  ports:
    - { name: kafka, port: 9092 }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: blumfeld
  labels: { app: blumfeld }
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app: blumfeld }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: blumfeld
  labels: { app: blumfeld }
spec:
  serviceName: blumfeld-nodes
  replicas: 3
  # A quorum needs its nodes to find each other: none waits for the one before it.
  podManagementPolicy: Parallel
  selector:
    matchLabels: { app: blumfeld }
  template:
    metadata:
      labels: { app: blumfeld }
      annotations:
        prometheus.io/scrape: "true"
        prometheus.io/port: "9400"
    spec:
      # Longer than a node needs to hand its partitions over.
      terminationGracePeriodSeconds: 120
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: { app: blumfeld }
      containers:
        - name: blumfeld
          image: blumfeld:0.6.0
          env:
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: MACHINE
              valueFrom: { fieldRef: { fieldPath: spec.nodeName } }
            - name: CLUSTER_ID
              valueFrom: { configMapKeyRef: { name: blumfeld, key: cluster-id } }
          # The pod's number gives the node's id; its own name is where clients and nodes reach it. Its machine
          # is its rack, so that a partition's replicas are on different machines.
          command:
            - /bin/sh
            - -ec
            - |
              node=$(( ${POD_NAME##*-} + 1 ))
              { cat /etc/blumfeld/server.properties
                echo "node.id=$node"
                echo "broker.rack=$MACHINE"
                echo "advertised.listeners=PLAINTEXT://$POD_NAME.blumfeld-nodes:9092"
              } > /tmp/server.properties
              blum storage format --config /tmp/server.properties --cluster-id "$CLUSTER_ID" --ignore-formatted
              exec blum start --config /tmp/server.properties --metrics 0.0.0.0:9400
          ports:
            - { name: kafka, containerPort: 9092 }
            - { name: controller, containerPort: 9093 }
            - { name: metrics, containerPort: 9400 }
          # Recovery after a crash may take minutes, and shows as 503.
          startupProbe:
            httpGet: { path: /health, port: metrics }
            periodSeconds: 2
            failureThreshold: 900
          readinessProbe:
            httpGet: { path: /health, port: metrics }
            periodSeconds: 5
          livenessProbe:
            httpGet: { path: /live, port: metrics }
            periodSeconds: 10
            failureThreshold: 6
          resources:
            requests: { cpu: "1", memory: 512Mi }
            limits: { memory: 2Gi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /var/lib/blumfeld }
            - { name: settings, mountPath: /etc/blumfeld }
            - { name: temporary, mountPath: /tmp }
      volumes:
        - name: settings
          configMap: { name: blumfeld }
        - name: temporary
          emptyDir: {}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 50Gi }
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: blumfeld-balancer
  labels: { app: blumfeld-balancer }
spec:
  replicas: 1
  selector:
    matchLabels: { app: blumfeld-balancer }
  template:
    metadata:
      labels: { app: blumfeld-balancer }
      annotations:
        prometheus.io/scrape: "true"
        prometheus.io/port: "8089"
    spec:
      # The variables that Kubernetes sets for Services would look like settings.
      enableServiceLinks: false
      securityContext: { runAsNonRoot: true, runAsUser: 10001, seccompProfile: { type: RuntimeDefault } }
      containers:
        - name: balancer
          image: blumfeld:0.6.0
          env:
            - { name: BALANCER_BOOTSTRAP_SERVERS, value: "blumfeld:9092" }
            # It only plans until you write `full` here, or run `blum balancer set mode=full`.
            - { name: BALANCER_MODE, value: advise }
          ports:
            - { name: metrics, containerPort: 8089 }
          startupProbe:
            httpGet: { path: /live, port: metrics }
            periodSeconds: 2
            failureThreshold: 150
          readinessProbe:
            httpGet: { path: /health, port: metrics }
          livenessProbe:
            httpGet: { path: /live, port: metrics }
            failureThreshold: 6
          resources:
            requests: { cpu: 100m, memory: 256Mi }
            limits: { memory: 1Gi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: temporary, mountPath: /tmp }
      volumes:
        - name: temporary
          emptyDir: {}
