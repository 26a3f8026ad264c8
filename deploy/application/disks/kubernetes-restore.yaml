# An idle pod with the volumes of one stopped replica, for restoring a backup into them.
# See docs/operating/app-production.md. Replace shop-0 to reach another replica's.
apiVersion: v1
kind: Pod
metadata: { name: shop-restore }
spec:
  terminationGracePeriodSeconds: 1
  securityContext: { fsGroup: 1000, fsGroupChangePolicy: OnRootMismatch }
  volumes:
    - { name: data, persistentVolumeClaim: { claimName: data-shop-0 } }
    - { name: backups, persistentVolumeClaim: { claimName: backups-shop-0 } }
  containers:
    - name: shop
      image: shop
      imagePullPolicy: IfNotPresent
      command: [sleep, infinity]
      volumeMounts:
        - { name: data, mountPath: /data }
        - { name: backups, mountPath: /backups }
      securityContext: { runAsNonRoot: true, allowPrivilegeEscalation: false }
