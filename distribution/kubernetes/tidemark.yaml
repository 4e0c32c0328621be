apiVersion: v1
kind: Service
metadata:
  name: tidemark
spec:
  clusterIP: None
  # Nodes must find each other before any of them can be ready.
  publishNotReadyAddresses: true
  selector: {app: tidemark}
  ports:
    - {name: client, port: 25530}
    - {name: management, port: 8558}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: tidemark
data:
  node.conf: |
    tidemark.management.password = ${TIDEMARK_PASSWORD}
    tidemark.backup.url = ${?BACKUP_URL}
    tidemark.restore.from = ${?RESTORE_FROM}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: tidemark
spec:
  serviceName: tidemark
  replicas: 3
  # The first pod is not ready until the other voters run.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {app: tidemark}
  template:
    metadata:
      labels: {app: tidemark}
      annotations: {prometheus.io/scrape: "true", prometheus.io/port: "8558"}
    spec:
      # A node hands its partitions over before it ends.
      terminationGracePeriodSeconds: 60
      securityContext: {runAsNonRoot: true, fsGroup: 1000}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule
          labelSelector:
            matchLabels: {app: tidemark}
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          # A cluster without zones must run the pods, too.
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app: tidemark}
      containers:
        - name: tidemark
          image: tidemark:local
          # TIDEMARK_PASSWORD, and the credentials of the store for backups.
          envFrom:
            - secretRef: {name: tidemark}
          env:
            - name: INDEX
              valueFrom:
                fieldRef: {fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']"}
            # From version 1.35 on, Kubernetes copies this label from the machine to the pod.
            - name: ZONE
              valueFrom:
                fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}
            # The other half of the memory is for network buffers and the page cache.
            - name: JDK_JAVA_OPTIONS
              value: >-
                -XX:MaxRAMPercentage=50
                -Dtidemark.management.principal=operator
                -Dakka.management.http.bind-hostname=0.0.0.0
          args:
            - node
            - --id=$(INDEX)
            - --dir=/data/node
            - --host=tidemark-$(INDEX).tidemark
            - --port=25520
            - --client-port=25530
            - --rack=$(ZONE)
            - --http=8558
            - --http-allow-changes
            - --config=/config/node.conf
            # Only the network policy below protects the ports.
            - --insecure
            - --seed
            - tidemark-0.tidemark:25520
            - tidemark-1.tidemark:25520
            - tidemark-2.tidemark:25520
          ports:
            - {name: client, containerPort: 25530}
            - {name: management, containerPort: 8558}
          # Recovery after a crash can take minutes.
          startupProbe:
            httpGet: {path: /alive, port: management}
            periodSeconds: 5
            failureThreshold: 120
          livenessProbe:
            httpGet: {path: /alive, port: management}
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /ready, port: management}
            periodSeconds: 2
          resources:
            requests: {cpu: "1", memory: 2Gi}
            limits: {memory: 2Gi}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: config, mountPath: /config}
      volumes:
        - name: config
          configMap: {name: tidemark}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 20Gi}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: tidemark
spec:
  # Writes and the controller need two of the three nodes.
  maxUnavailable: 1
  selector:
    matchLabels: {app: tidemark}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: tidemark
spec:
  podSelector:
    matchLabels: {app: tidemark}
  ingress:
    - from:
        - podSelector:
            matchLabels: {app: tidemark}
    - from:
        - podSelector:
            matchLabels: {tidemark-client: "true"}
      ports:
        - port: 25530
    - from:
        - namespaceSelector:
            matchLabels: {kubernetes.io/metadata.name: monitoring}
      ports:
        - port: 8558
