# Three nodes and the balancer, without TLS and logins: kubectl apply -f deploy/kubernetes/blumfeld.yaml
# Before the first start, replace cluster-id by the output of `blum storage random-uuid`, and keep that value.
# On OpenShift, which assigns the ids, remove runAsUser, runAsGroup and fsGroup.
# testing/commands/compat/deploy/plain-manifest.ts generates this file from the Helm chart.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: blumfeld
  labels:
    app: blumfeld
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app: blumfeld
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: blumfeld
  labels:
    app: blumfeld
data:
  cluster-id: 4L6g3nShT-eMCtK--X86sw
  server.properties: |
    advertised.listeners=PLAINTEXT://${env:POD_NAME}.blumfeld-nodes.${env:NAMESPACE}.svc:9092
    config.providers=env
    config.providers.env.class=org.apache.kafka.common.config.provider.EnvVarConfigProvider
    controller.listener.names=CONTROLLER
    controller.quorum.voters=1@blumfeld-0.blumfeld-nodes:9093,2@blumfeld-1.blumfeld-nodes:9093,3@blumfeld-2.blumfeld-nodes:9093
    default.replication.factor=3
    inter.broker.listener.name=PLAINTEXT
    listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT
    listeners=PLAINTEXT://0.0.0.0:9092,CONTROLLER://0.0.0.0:9093
    log.dirs=/var/lib/blumfeld/data
    min.insync.replicas=2
    offsets.topic.replication.factor=3
    process.roles=broker,controller
    share.coordinator.state.topic.min.isr=2
    share.coordinator.state.topic.replication.factor=3
    transaction.state.log.min.isr=2
    transaction.state.log.replication.factor=3
  admin.properties: |
    bootstrap.servers=blumfeld:9092
    security.protocol=PLAINTEXT
  node-0.properties: |
    node.id=1
  node-1.properties: |
    node.id=2
  node-2.properties: |
    node.id=3
  start-node.sh: |
    #!/bin/sh
    # Starts the node of this pod. The pod's number gives its id, its roles and its addresses.
    set -eu
    # Linux drops a signal for process 1 while that has no handler. Images before 0.6 have no tini.
    if [ $$ = 1 ] && command -v tini > /dev/null; then exec tini -- sh "$0"; fi
    number=${POD_NAME##*-}
    file=/tmp/server.properties
    # Pods have host names of their own, so only a rack can tell that two share a machine.
    rack=$(cat /tmp/rack 2> /dev/null || echo "${MACHINE-}")
    {
      cat "/etc/blumfeld/node-$number.properties"
      if [ -n "$rack" ]; then echo "broker.rack=$rack"; fi
      cat /etc/blumfeld/server.properties
    } > "$file"

    # The users that a new cluster starts with. Later starts leave the data as it is.
    set --
    if [ -d /etc/blumfeld-auth ]; then
      for user in node token $FIRST_USERS; do
        password=$(cat "/etc/blumfeld-auth/$user")
        case "$password" in
          "" | *[\"\\]*)
            echo "the key $user of the Secret with the passwords is empty, or has a quotation mark or a backslash" >&2
            exit 1
            ;;
        esac
        case "$user" in
          node | token) ;;
          *) set -- "$@" --add-scram "SCRAM-SHA-512=[name=$user,password=\"$password\"]" ;;
        esac
      done
    fi
    blum storage format --config "$file" --cluster-id "$CLUSTER_ID" --ignore-formatted "$@"
    exec blum start --config "$file" --metrics 0.0.0.0:9400
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: blumfeld-balancer
  labels:
    app: blumfeld-balancer
data:
  service.properties: |
    bootstrap.servers=blumfeld:9092
    listeners=http://0.0.0.0:8089
    mode=advise
    security.protocol=PLAINTEXT
---
apiVersion: v1
kind: Service
metadata:
  name: blumfeld
  labels:
    app: blumfeld
spec:
  selector:
    app: blumfeld
  ports:
    - name: kafka
      port: 9092
---
apiVersion: v1
kind: Service
metadata:
  name: blumfeld-nodes
  labels:
    app: blumfeld
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app: blumfeld
  ports:
    - name: kafka
      port: 9092
    - name: controller
      port: 9093
---
apiVersion: v1
kind: Service
metadata:
  name: blumfeld-balancer
  labels:
    app: blumfeld-balancer
spec:
  type: ClusterIP
  selector:
    app: blumfeld-balancer
  ports:
    - name: service
      port: 8089
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: blumfeld
  labels:
    app: blumfeld
spec:
  serviceName: blumfeld-nodes
  replicas: 3
  podManagementPolicy: Parallel
  updateStrategy:
    type: RollingUpdate
  minReadySeconds: 10
  selector:
    matchLabels:
      app: blumfeld
  template:
    metadata:
      labels:
        app: blumfeld
      annotations:
        checksum/settings: 8d2013b04a1d464695500ce37eabc678da5094d67f8232c29e5faddc6f800052
        prometheus.io/port: "9400"
        prometheus.io/scrape: "true"
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      terminationGracePeriodSeconds: 120
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                labelSelector:
                  matchLabels:
                    app: blumfeld
                topologyKey: kubernetes.io/hostname
      containers:
        - name: blumfeld
          image: blumfeld:0.6.0
          imagePullPolicy: IfNotPresent
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop:
                - ALL
          command:
            - sh
            - /etc/blumfeld/start-node.sh
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: MACHINE
              valueFrom:
                fieldRef:
                  fieldPath: spec.nodeName
            - name: CLUSTER_ID
              valueFrom:
                configMapKeyRef:
                  name: blumfeld
                  key: cluster-id
            - name: FIRST_USERS
              value: admin prometheus connect console ksql mqtt registry rest sql
            - name: BLUM_COMMAND_CONFIG
              value: /etc/blumfeld/admin.properties
            - name: NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
          ports:
            - name: kafka
              containerPort: 9092
            - name: controller
              containerPort: 9093
            - name: metrics
              containerPort: 9400
          startupProbe:
            httpGet:
              path: /in-sync
              port: metrics
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 4320
          readinessProbe:
            httpGet:
              path: /health
              port: metrics
            timeoutSeconds: 5
          livenessProbe:
            httpGet:
              path: /live
              port: metrics
            timeoutSeconds: 5
            failureThreshold: 6
          resources:
            limits:
              memory: 2Gi
            requests:
              cpu: "1"
              memory: 512Mi
          volumeMounts:
            - name: data
              mountPath: /var/lib/blumfeld
            - name: settings
              mountPath: /etc/blumfeld
            - name: temporary
              mountPath: /tmp
      volumes:
        - name: settings
          configMap:
            name: blumfeld
        - name: temporary
          emptyDir: {}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes:
          - ReadWriteOnce
        resources:
          requests:
            storage: 50Gi
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: blumfeld-balancer
  labels:
    app: blumfeld-balancer
spec:
  replicas: 1
  selector:
    matchLabels:
      app: blumfeld-balancer
  template:
    metadata:
      labels:
        app: blumfeld-balancer
      annotations:
        checksum/settings: 6ada1056af0ba27dd18e812be3206729c10289b0989024f903f6c0b558941cb2
        prometheus.io/port: "8089"
        prometheus.io/scrape: "true"
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      terminationGracePeriodSeconds: 60
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app: blumfeld-balancer
      containers:
        - name: balancer
          image: blumfeld:0.6.0
          imagePullPolicy: IfNotPresent
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop:
                - ALL
          args:
            - balancer
            - start
            - --config=/etc/blumfeld/service.properties
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
          ports:
            - name: metrics
              containerPort: 8089
          startupProbe:
            httpGet:
              path: /live
              port: metrics
              scheme: HTTP
            periodSeconds: 2
            failureThreshold: 150
          readinessProbe:
            httpGet:
              path: /health
              port: metrics
              scheme: HTTP
            timeoutSeconds: 5
          livenessProbe:
            httpGet:
              path: /live
              port: metrics
              scheme: HTTP
            timeoutSeconds: 5
            failureThreshold: 6
          resources:
            limits:
              memory: 1Gi
            requests:
              cpu: 100m
              memory: 256Mi
          volumeMounts:
            - name: data
              mountPath: /var/lib/blumfeld
            - name: settings
              mountPath: /etc/blumfeld
            - name: temporary
              mountPath: /tmp
      volumes:
        - name: settings
          configMap:
            name: blumfeld-balancer
        - name: temporary
          emptyDir: {}
        - name: data
          emptyDir: {}
