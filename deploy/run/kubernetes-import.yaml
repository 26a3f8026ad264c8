# The first pod's volume, and a temporary pod through which existing data is copied into it.
# Apply this before kubernetes.yaml. Afterwards delete only the pod: the claim has the data.
# The same pod serves for a restore, while the StatefulSet is scaled to 0.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  # The StatefulSet uses an existing claim with this name for its pod shop-0.
  name: files-shop-0
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests: { storage: 8Gi }
---
apiVersion: v1
kind: Pod
metadata:
  name: shop-import
spec:
  automountServiceAccountToken: false
  securityContext:
    runAsNonRoot: true
    fsGroup: 1000
    fsGroupChangePolicy: OnRootMismatch
    seccompProfile: { type: RuntimeDefault }
  volumes:
    - name: files
      persistentVolumeClaim: { claimName: files-shop-0 }
    - name: backups
      persistentVolumeClaim: { claimName: shop-backups }
  containers:
    - name: import
      image: shop
      imagePullPolicy: IfNotPresent
      args: [sleep, infinity]
      volumeMounts:
        - { name: files, mountPath: /var/lib/shop }
        - { name: backups, mountPath: /backups }
      securityContext:
        allowPrivilegeEscalation: false
        capabilities: { drop: [ALL] }
