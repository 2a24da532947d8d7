# The state that deleted-with-controllers must get back. A third, empty volume is ready for any claim
# that is created without its old one.
apiVersion: v1
kind: List
items:
- apiVersion: v1
  kind: PersistentVolume
  metadata: {name: store-a}
  spec: {capacity: {storage: 1Gi}, accessModes: [ReadWriteOnce], storageClassName: store, hostPath: {path: /srv/a}}
- apiVersion: v1
  kind: PersistentVolume
  metadata: {name: store-b}
  spec: {capacity: {storage: 1Gi}, accessModes: [ReadWriteOnce], storageClassName: store, hostPath: {path: /srv/b}}
- apiVersion: v1
  kind: PersistentVolume
  metadata: {name: store-c}
  spec: {capacity: {storage: 1Gi}, accessModes: [ReadWriteOnce], storageClassName: store, hostPath: {path: /srv/c}}
- apiVersion: apps/v1
  kind: StatefulSet
  metadata: {name: store, namespace: shop, annotations: {meta.helm.sh/release-name: store}}
  spec:
    replicas: 2
    podManagementPolicy: Parallel
    persistentVolumeClaimRetentionPolicy: {whenDeleted: Delete}
    selector: {matchLabels: {app: store}}
    template:
      metadata: {labels: {app: store}}
      spec: {containers: [{name: store, image: none}]}
    volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], storageClassName: store, resources: {requests: {storage: 1Gi}}}
- apiVersion: v1
  kind: Secret
  metadata: {name: sh.helm.release.v1.store.v1, namespace: shop, labels: {owner: helm, name: store, status: deployed, version: "1"}}
  type: helm.sh/release.v1
  stringData: {release: deployed}
