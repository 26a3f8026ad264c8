# kubectl create secret generic shop --from-literal=secret=$(openssl rand -hex 32)
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: shop
spec:
  replicas: 2
  serviceName: shop-replicas
  # After an outage, the first pod may need the second to become ready.
  podManagementPolicy: Parallel
  # A release that crashes within this time replaces no further pod.
  minReadySeconds: 30
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 2Gi }
  selector:
    matchLabels: { app: shop }
  template:
    metadata:
      labels: { app: shop }
    spec:
      # For the witness.
      serviceAccountName: shop
      automountServiceAccountToken: true
      # The preStop hook, the end of requests and jobs, and the hand-over.
      terminationGracePeriodSeconds: 60
      # The loss of one machine must not take both replicas with it. A spread constraint would
      # allow that while a machine is drained.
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
            - { name: data, mountPath: /data }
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
