# Two replicas of your application, with a witness and without disks. Replace `shop` with its name.
# An application with a queue, map, counter or database needs disks: start from examples/shop/kubernetes.yaml.
# kubectl create secret generic shop --from-literal=secret=$(openssl rand -hex 32)
apiVersion: apps/v1
kind: Deployment
metadata:
  name: shop
spec:
  replicas: 2
  # A release that crashes within this time replaces no old pod.
  minReadySeconds: 30
  strategy:
    # The state is in the pods' memory, so a new pod must be ready before an old one stops.
    rollingUpdate: { maxUnavailable: 0, maxSurge: 1 }
  selector:
    matchLabels: { app: shop }
  template:
    metadata:
      labels: { app: shop }
      # For Istio's sidecar, classic or native. Without one, they have no effect.
      annotations:
        # The replicas encrypt their own traffic. A proxy would accept connections for a crashed
        # replica, and drain them during the hand-over.
        traffic.sidecar.istio.io/excludeInboundPorts: '7400,7401'
        traffic.sidecar.istio.io/excludeOutboundPorts: '7400,7401'
        # Singletons may need the network from the program's start to its end. By default, a classic
        # sidecar starts beside the program, and ends five seconds into the shutdown.
        proxy.istio.io/config: |
          holdApplicationUntilProxyStarts: true
          terminationDrainDuration: 58s
    spec:
      # For the witness.
      serviceAccountName: shop
      automountServiceAccountToken: true
      # The preStop hook, the end of requests and jobs, and the hand-over.
      terminationGracePeriodSeconds: 60
      # The loss of one machine must not take both replicas with it.
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule
          # The number of replicas. Otherwise two would share a machine while another is drained.
          minDomains: 2
          labelSelector:
            matchLabels: { app: shop }
          # Counts only the pods of this revision, because the others are about to stop.
          matchLabelKeys: [pod-template-hash]
          nodeTaintsPolicy: Honor
      volumes:
        - { name: run, emptyDir: {} }
      containers:
        - name: shop
          image: shop
          imagePullPolicy: IfNotPresent
          env:
            - { name: BELLWETHER_DISCOVERY, value: shop-replicas }
            - { name: BELLWETHER_EXPECTED_REPLICAS, value: '2' }
            - { name: BELLWETHER_WITNESS, value: kubernetes }
            # The time for running jobs at a stop. Keep the grace period 30 s above it.
            - { name: BELLWETHER_DRAIN_TIMEOUT_MS, value: '30000' }
            # Keeps a pod in the Service if it restarts while the cluster has no majority.
            - { name: BELLWETHER_SERVED_FILE, value: /run/bellwether/served }
            - name: BELLWETHER_SECRET
              valueFrom:
                secretKeyRef: { name: shop, key: secret }
          ports:
            - { name: http, containerPort: 3000 }
          volumeMounts:
            - { name: run, mountPath: /run/bellwether }
          # Without startWaitMs, the program listens only once it has found the other pods.
          startupProbe:
            httpGet: { path: /ops/live, port: http }
            periodSeconds: 1
            failureThreshold: 300
          livenessProbe:
            httpGet: { path: /ops/live, port: http }
            timeoutSeconds: 5
          # It passes once the pod has joined, which paces a rollout. Unlike /ops/ready, it keeps a
          # pod in the Service while the cluster has no majority.
          readinessProbe:
            httpGet: { path: /ops/serving, port: http }
            periodSeconds: 2
            timeoutSeconds: 3
          lifecycle:
            # Lets the Service stop sending requests first.
            preStop:
              exec: { command: [sleep, '5'] }
          resources:
            requests: { cpu: 100m, memory: 192Mi }
          securityContext:
            readOnlyRootFilesystem: true
            runAsNonRoot: true
            allowPrivilegeEscalation: false
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: shop
---
# The replicas create the Lease. Keep it out of your manifests, so that no deploy resets it.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: shop-witness
rules:
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    # BELLWETHER_DISCOVERY, followed by -witness.
    resourceNames: [shop-replicas-witness]
    verbs: [get, create, update]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: shop-witness
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: shop-witness }
subjects:
  - { kind: ServiceAccount, name: shop }
---
apiVersion: v1
kind: Service
metadata:
  name: shop-replicas
spec:
  # One DNS record for each pod, also while it is starting.
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app: shop }
  ports:
    - { name: discovery, port: 7400, appProtocol: tcp }
    - { name: consensus, port: 7401, appProtocol: tcp }
---
apiVersion: v1
kind: Service
metadata:
  name: shop
spec:
  selector: { app: shop }
  ports:
    - { name: http, port: 80, targetPort: http }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: shop
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app: shop }
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: shop
spec:
  podSelector:
    matchLabels: { app: shop }
  # If you also restrict egress, allow DNS, the other replica and the API server.
  ingress:
    - ports:
        - { port: 3000 }
    - from:
        - podSelector:
            matchLabels: { app: shop }
      ports:
        - { port: 7400, endPort: 7401 }
