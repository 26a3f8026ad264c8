# Three replicas with disks: see docs/operating/app-production.md.
# kubectl create secret generic shop --from-literal=secret=$(openssl rand -hex 32)
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: shop }
spec:
  replicas: 3
  serviceName: shop-replicas
  # No pod becomes ready without a second one, so they must start together.
  podManagementPolicy: Parallel
  # A release that crashes within this time replaces no further pod.
  minReadySeconds: 30
  selector:
    matchLabels: { app: shop }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 5Gi } } }
    - metadata: { name: backups }
      spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 5Gi } } }
  template:
    metadata:
      labels: { app: shop }
    spec:
      # The preStop hook, the end of requests and jobs, and the hand-over.
      terminationGracePeriodSeconds: 60
      # The loss of one machine must not take two replicas with it. A spread constraint would allow
      # that while a machine is drained.
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: { app: shop }
      securityContext: { fsGroup: 1000, fsGroupChangePolicy: OnRootMismatch }
      volumes:
        - { name: run, emptyDir: {} }
      containers:
        - name: shop
          image: shop
          imagePullPolicy: IfNotPresent
          env:
            - { name: BELLWETHER_DISCOVERY, value: shop-replicas }
            - { name: BELLWETHER_EXPECTED_REPLICAS, value: '3' }
            - { name: BELLWETHER_DRAIN_TIMEOUT_MS, value: '30000' }
            # Keeps a pod in the Service if it restarts while the cluster has no majority.
            - { name: BELLWETHER_SERVED_FILE, value: /run/bellwether/served }
            - name: BELLWETHER_SECRET
              valueFrom:
                secretKeyRef: { name: shop, key: secret }
          ports:
            - { name: http, containerPort: 3000 }
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: backups, mountPath: /backups }
            - { name: run, mountPath: /run/bellwether }
          startupProbe:
            httpGet: { path: /ops/live, port: http }
            periodSeconds: 1
            failureThreshold: 300
          livenessProbe:
            httpGet: { path: /ops/live, port: http }
            timeoutSeconds: 5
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
kind: Service
metadata: { name: shop-replicas }
spec:
  # For discovery: one DNS record for each pod, also while it is starting.
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app: shop }
  ports:
    - { name: discovery, port: 7400, appProtocol: tcp }
    - { name: consensus, port: 7401, appProtocol: tcp }
---
apiVersion: v1
kind: Service
metadata: { name: shop }
spec:
  selector: { app: shop }
  ports:
    - { name: http, port: 80, targetPort: http }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: shop }
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app: shop }
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: { name: shop }
spec:
  podSelector:
    matchLabels: { app: shop }
  ingress:
    - ports: [{ port: 3000 }]
    - from: [{ podSelector: { matchLabels: { app: shop } } }]
      ports: [{ port: 7400, endPort: 7401 }]
---
# A rollout ignores the disruption budget, and would stop a pod while another is down. This makes it
# wait. The policy and its binding belong to no namespace, so creating them needs an administrator.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: shop-rollout
spec:
  paramKind: { apiVersion: policy/v1, kind: PodDisruptionBudget }
  matchConstraints:
    objectSelector:
      matchLabels: { app: shop }
    resourceRules:
      - { apiGroups: [''], apiVersions: [v1], resources: [pods], operations: [DELETE] }
  matchConditions:
    - name: by-the-statefulset
      expression: >-
        request.userInfo.username in ['system:kube-controller-manager',
        'system:serviceaccount:kube-system:statefulset-controller']
    - name: pod-is-ready
      expression: >-
        !has(oldObject.metadata.deletionTimestamp) && has(oldObject.status.conditions) &&
        oldObject.status.conditions.exists(it, it.type == 'Ready' && it.status == 'True')
  validations:
    - expression: params.status.currentHealthy >= params.status.expectedPods
      message: another replica is down, so this one must keep running
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: shop-rollout
spec:
  policyName: shop-rollout
  # The budget in the pod's namespace.
  paramRef: { name: shop, parameterNotFoundAction: Allow }
  validationActions: [Deny]
