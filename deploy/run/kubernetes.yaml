# Three replicas of `bellwether run --data`: see docs/operating/run-deploy.md.
# kubectl create secret generic shop --from-literal=secret=$(openssl rand -hex 32)
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: shop
spec:
  replicas: 3
  serviceName: shop-replicas
  # No pod becomes ready without the others, so all must start together.
  podManagementPolicy: Parallel
  # A release that fails within this time replaces no further pod.
  minReadySeconds: 30
  volumeClaimTemplates:
    - metadata: { name: files }
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          # Twice the data and 2 GB, with room to grow.
          requests: { storage: 8Gi }
  selector:
    matchLabels: { app: shop }
  template:
    metadata:
      labels: { app: shop }
    spec:
      # Open requests, the program's stop, and its start on the successor.
      terminationGracePeriodSeconds: 90
      automountServiceAccountToken: false
      # The loss of one machine must not take two replicas with it. A spread constraint would allow
      # that while a machine is drained.
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: { app: shop }
      securityContext:
        runAsNonRoot: true
        fsGroup: 1000
        # Otherwise every start would change the modes of the program's files.
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      volumes:
        # From kubernetes-backups.yaml.
        - name: backups
          persistentVolumeClaim: { claimName: shop-backups }
      containers:
        - name: shop
          image: shop
          imagePullPolicy: IfNotPresent
          # Not `command`, which would replace the image's init process.
          args:
            - bellwether
            - run
            - --data=/var/lib/shop/data
            - --state-dir=/var/lib/shop/state
            - --backup-dir=/backups
            - --port=8080:3000
            - --ready=/healthz
            - --admin=0.0.0.0:9000
            - --
            - npm
            - start
          env:
            - { name: BELLWETHER_DISCOVERY, value: shop-replicas }
            # The first start waits for this many, because any of them may have the data.
            - { name: BELLWETHER_EXPECTED_REPLICAS, value: '3' }
            - name: BELLWETHER_SECRET
              valueFrom:
                secretKeyRef: { name: shop, key: secret }
          ports:
            - { name: http, containerPort: 8080 }
            - { name: admin, containerPort: 9000 }
          volumeMounts:
            - { name: files, mountPath: /var/lib/shop }
            - { name: backups, mountPath: /backups }
          # It tests the supervisor, which checks and restarts the program itself.
          livenessProbe:
            httpGet: { path: /live, port: admin }
            timeoutSeconds: 5
            failureThreshold: 6
          # It fails while the pod copies data, which paces a rollout. A stopping pod keeps serving
          # until this has failed three times, so it needs no preStop hook.
          readinessProbe:
            httpGet: { path: /ready, port: admin }
            periodSeconds: 2
            timeoutSeconds: 3
          resources:
            # Add the program's needs: any pod may have to run it.
            requests: { cpu: 250m, memory: 512Mi }
          securityContext:
            allowPrivilegeEscalation: false
            capabilities: { drop: [ALL] }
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
# Keeps other pods from the program's own port, where an answer would not wait for its data.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: shop
spec:
  podSelector:
    matchLabels: { app: shop }
  ingress:
    - ports:
        - { port: http }
        - { port: admin }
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
