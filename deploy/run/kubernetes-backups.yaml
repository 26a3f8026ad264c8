# The volume for the scheduled backups. Apply this before the other manifests.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: shop-backups
spec:
  # Any pod may write a backup. Set storageClassName if the default class lacks this mode.
  accessModes: [ReadWriteMany]
  resources:
    # Seven backups, and the one that is being written.
    requests: { storage: 24Gi }
