# The tutorial's ticket service, with Tidemark inside. docs/kubernetes.md explains this file.
# Apply it in the namespace "tickets", which certificates.yaml names in the nodes' certificate.

# Users reach the ready pods through this service.
apiVersion: v1
kind: Service
metadata:
  name: tickets
spec:
  selector: {app: tickets}
  ports:
    - {name: http, port: 80, targetPort: http}
---
# This headless service gives each pod its host name, under which the other nodes reach it.
apiVersion: v1
kind: Service
metadata:
  name: tickets-nodes
spec:
  clusterIP: None
  # A pod becomes ready only after the other nodes have reached it.
  publishNotReadyAddresses: true
  selector: {app: tickets}
  ports:
    - {name: remoting, port: 25520}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: tickets
spec:
  serviceName: tickets-nodes
  replicas: 3
  # The first pod is not ready until the other voters run.
  podManagementPolicy: Parallel
  # Kubernetes' own rolling update ignores the disruption budget, and would delete a pod while another one is down.
  # So a change of the template replaces no pod by itself. The script "roll-out" evicts the pods as the budget allows.
  updateStrategy: {type: OnDelete}
  # The second label tells these pods from front ends, which you may add later. A selector cannot be changed.
  selector:
    matchLabels: {app: tickets, role: storage}
  template:
    metadata:
      labels: {app: tickets, role: storage}
      annotations: {prometheus.io/scrape: "true", prometheus.io/port: "8558"}
    spec:
      # This time covers preStop, and the handover of the node's partitions and entities.
      terminationGracePeriodSeconds: 60
      securityContext:
        runAsNonRoot: true
        seccompProfile: {type: RuntimeDefault}
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
      # Each pod needs a host of its own, or one host's failure could take two voters or two replicas away.
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {app: tickets, role: storage}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          # A cluster without zones must run the pods, too.
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app: tickets, role: storage}
      containers:
        - name: tickets
          image: tickets:1
          securityContext:
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
            readOnlyRootFilesystem: true
          # TIDEMARK_PASSWORD, and the credentials of the store for backups.
          envFrom:
            - secretRef: {name: tickets}
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
            - name: POD_INDEX
              valueFrom:
                fieldRef: {fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']"}
            # From version 1.35 on, Kubernetes copies this label from the host to the pod.
            - name: ZONE
              valueFrom:
                fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}
            # The headless service, the namespace, and the domain of your Kubernetes cluster.
            - name: NODES_DOMAIN
              value: tickets-nodes.tickets.svc.cluster.local
            # The other half of the memory is for network buffers and the page cache. The second option
            # keeps a hanging disk from stopping the JVM.
            - name: JDK_JAVA_OPTIONS
              value: -XX:MaxRAMPercentage=50 -XX:+PerfDisableSharedMem
          ports:
            - {name: http, containerPort: 8080}
            - {name: management, containerPort: 8558}
          # The port opens last, which can take long on a busy host.
          startupProbe:
            httpGet: {path: /alive, port: management}
            periodSeconds: 2
            failureThreshold: 300
          livenessProbe:
            httpGet: {path: /alive, port: management}
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /ready, port: management}
            periodSeconds: 2
            timeoutSeconds: 2
          lifecycle:
            # The service still sends requests to a deleted pod for a moment, so SIGTERM waits.
            preStop:
              sleep: {seconds: 5}
          # There is no CPU limit, because throttling delays heartbeats.
          resources:
            requests: {cpu: "1", memory: 2Gi}
            limits: {memory: 2Gi}
          volumeMounts:
            - {name: data, mountPath: /srv/data}
            - {name: tls, mountPath: /srv/tls, readOnly: true}
            - {name: tmp, mountPath: /tmp}
      volumes:
        # The compression libraries unpack their native code here.
        - name: tmp
          emptyDir: {}
        - name: tls
          secret: {secretName: tickets-nodes-tls}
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
  name: tickets
spec:
  # Writes and the controller need two of the three nodes. This limit holds for updates, and for drained hosts.
  maxUnavailable: 1
  selector:
    matchLabels: {app: tickets, role: storage}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: tickets
spec:
  podSelector:
    matchLabels: {app: tickets}
  ingress:
    # The nodes reach each other on Akka's port, and on a port that Tidemark picks at each start.
    - from:
        - podSelector:
            matchLabels: {app: tickets}
    # Everybody may use the ticket service.
    - ports:
        - port: http
    - from:
        - namespaceSelector:
            matchLabels: {kubernetes.io/metadata.name: monitoring}
      ports:
        - port: management
