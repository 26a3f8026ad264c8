# docs/operating/kubernetes.md explains how the chart works.

# Voters. Change it with helm upgrade, which changes the members too; kubectl scale does not.
replicaCount: 3

# A Lease that lets either of two voters continue without the other. The chart adds a Role for it.
witness:
  enabled: false

# Built from deploy/Containerfile.
image:
  registry: ''
  repository: bellwether
  tag: '' # the chart's appVersion when empty
  digest: '' # in place of the tag
  pullPolicy: IfNotPresent
  pullSecrets: [] # names of Secrets

nameOverride: ''
fullnameOverride: ''
clusterDomain: cluster.local
commonLabels: {}
commonAnnotations: {}

# The user "super", who bypasses all ACLs. The chart changes the members as this user.
auth:
  superPassword: '' # generated at the first installation when empty
  # Without tls, the nodes authenticate each other with this, and encrypt their traffic.
  peerSecret: '' # generated at the first installation when empty
  existingSecret: '' # a Secret of your own, in place of superPassword and peerSecret
  existingSecretKey: password
  existingPeerSecretKey: peer-secret
  # true: any pod may connect as a node. migrating: the same, while the nodes get their secret.
  allowPlaintext: false

maxClientCnxns: 60 # from one address; 0: no limit
maxSessionTimeout: 60000 # ms
fourlwCommandsWhitelist: srvr, mntr, ruok, fovr, hlth # srvr and view are always answered
logLevel: info
heapSize: 0 # MiB; 0: Node.js decides
# Settings of docs/reference/configuration.md. They override the generated ones.
configuration: {}

# Named groups. The chart creates the missing ones and exposes their ports, but never removes a group.
# - { name: kafka, port: 2191 }
# - { name: solr, port: 2201, nodes: [0, 1, 2] }
groups: []

tls:
  enabled: false
  clients: required # required: TLS only; accepted: the plaintext port stays open
  clientCertificates: need # need, want, none
  peers: required # required, preferred, accepted
  # With tls.crt, tls.key and ca.crt, in place of cert-manager.
  existingSecret: ''
  certManager:
    issuerRef: {} # { name, kind, group }; the chart creates its own CA when empty
    duration: 2160h
    renewBefore: 1080h
    extraDnsNames: []

service:
  type: ClusterIP
  ports: { client: 2181, tls: 2281 }
  annotations: {}

# Kubernetes does not let these change after the installation.
persistence:
  enabled: true
  storageClass: '' # the default class when empty; "-": none
  size: 8Gi
  accessModes: [ReadWriteOnce]
  annotations: {}
  dataLogDir: # a second volume, for the log
    enabled: false
    storageClass: ''
    size: 8Gi
  backups: # a volume of each pod for scheduled backups
    enabled: false
    storageClass: ''
    size: 8Gi
persistentVolumeClaimRetentionPolicy: { whenDeleted: Retain, whenScaled: Retain }

# Scheduled backups of all groups: docs/operating/scheduled-backups.md.
backups:
  enabled: false
  everyMs: 86400000 # one day
  keep: 7
  # A ReadWriteMany claim that all pods mount. When empty, the pod that takes a backup keeps it in
  # persistence.backups, or else in its data volume.
  existingClaim: ''

# No CPU limit: a throttled leader misses heartbeats. Set limits.memory: without it, the memory
# quota follows the memory of the whole machine.
resources:
  requests: { cpu: 250m, memory: 512Mi }

# The Job that changes the members before an upgrade or a rollback.
scaling:
  waitSeconds: 60 # for a cluster that is not ready for the change
  # Makes the API server reject kubectl scale. Needs Kubernetes 1.30 and cluster-wide permissions.
  guard: false
  podAnnotations: {}
  resources:
    requests: { cpu: 50m, memory: 128Mi }

upgradeCheck:
  enabled: true
  waitSeconds: 100 # how long a deleted pod keeps running while the cluster needs it
  spare: null # as --spare of bellwether upgrade-check

# true: the pods run without their nodes, so that their volumes can be repaired. See docs/operating/recovery.md.
maintenance: false

# If you add rollingUpdate, every pod that is lost during a stalled rollout returns upgraded.
updateStrategy: { type: RollingUpdate }
# Some Kubernetes releases ignore it for this StatefulSet: upgradeCheck is what protects the quorum.
minReadySeconds: 5
pdb:
  create: true
  maxUnavailable: 1

podAntiAffinityPreset: hard # one pod per machine: hard, soft, none
zoneSpreadPreset: soft # spread evenly across zones: soft, hard, none
affinity: {} # in place of podAntiAffinityPreset
topologySpreadConstraints: [] # in place of zoneSpreadPreset
nodeSelector: {}
tolerations: []
priorityClassName: ''
serviceAccountName: '' # with a witness, the chart creates one when empty
podLabels: {}
podAnnotations: {}

startupProbe: { periodSeconds: 2, timeoutSeconds: 5, failureThreshold: 300 }
livenessProbe: { periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 6 }
readinessProbe: { periodSeconds: 2, timeoutSeconds: 2, failureThreshold: 2 }

# On OpenShift, ids that are 1000 are left out, and the namespace supplies them.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 1000
  runAsGroup: 1000
  fsGroup: 1000
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: { type: RuntimeDefault }
containerSecurityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: { drop: [ALL] }

extraEnvVars: []
extraVolumes: []
extraVolumeMounts: []
initContainers: []
sidecars: []

# Allows only the nodes to reach the peer port.
networkPolicy:
  enabled: true
  allowExternal: true # false: clients need the label <full name>-client: "true"
  extraIngress: []

metrics:
  enabled: false
  serviceMonitor: { enabled: false, interval: 15s, labels: {} }
  prometheusRule: { enabled: false, labels: {} }
  dashboard: { enabled: false, labels: { grafana_dashboard: '1' } }

# Helm fills this in when the chart is part of another one. The chart does not read it.
global: {}
