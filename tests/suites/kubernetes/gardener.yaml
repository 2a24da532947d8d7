# What etcd-druid makes of an Etcd with three replicas, as far as StatefulSet and backup-restore have to do with it.
# The leases are backup-restore's: they tell it that these members were there once.
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: etcd-main}
spec:
  replicas: 3
  serviceName: etcd-main-peer
  podManagementPolicy: Parallel
  # Not etcd-druid's setting. With it, a plain scale-down would delete the volumes.
  persistentVolumeClaimRetentionPolicy: {whenScaled: Delete}
  selector: {matchLabels: {instance: etcd-main}}
  template:
    metadata: {labels: {instance: etcd-main}}
    spec: {containers: [{name: etcd, image: none}]}
  volumeClaimTemplates:
  - metadata: {name: main-etcd}
    spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
---
apiVersion: coordination.k8s.io/v1
kind: Lease
metadata: {name: etcd-main-0}
spec: {holderIdentity: "1:Member"}
---
apiVersion: coordination.k8s.io/v1
kind: Lease
metadata: {name: etcd-main-1}
spec: {holderIdentity: "2:Member"}
---
apiVersion: coordination.k8s.io/v1
kind: Lease
metadata: {name: etcd-main-2}
spec: {holderIdentity: "3:Member"}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: etcds.druid.gardener.cloud}
spec:
  group: druid.gardener.cloud
  scope: Namespaced
  names: {kind: Etcd, plural: etcds, singular: etcd}
  versions:
  - name: v1alpha1
    served: true
    storage: true
    schema: {openAPIV3Schema: {type: object}}
