# Three etcd pods with the names, user, paths and variables that Bitnami's chart gives to a release
# called `store`. The pods name their node, so no scheduler is needed.
apiVersion: v1
kind: Namespace
metadata: {name: store}
---
apiVersion: v1
kind: Service
metadata: {name: store-etcd-headless, namespace: store}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: etcd}
  ports: [{name: client, port: 2379}, {name: peer, port: 2380}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: store-etcd, namespace: store}
spec:
  replicas: 3
  serviceName: store-etcd-headless
  podManagementPolicy: Parallel
  selector: {matchLabels: {app.kubernetes.io/name: etcd}}
  template:
    metadata: {labels: {app.kubernetes.io/name: etcd}}
    spec:
      nodeName: worker-1
      automountServiceAccountToken: false
      securityContext: {fsGroup: 1001}
      containers:
      - name: etcd
        image: localhost/etcd:test
        imagePullPolicy: Never
        securityContext:
          runAsUser: 1001
          runAsGroup: 1001
          runAsNonRoot: true
          readOnlyRootFilesystem: true
          allowPrivilegeEscalation: false
          capabilities: {drop: [ALL]}
        env:
        - {name: BITNAMI_APP_NAME, value: etcd}
        - {name: MY_POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
        - {name: MY_STS_NAME, value: store-etcd}
        - {name: ETCD_CLUSTER_DOMAIN, value: store-etcd-headless.store.svc.cluster.local}
        - {name: ETCD_NAME, value: $(MY_POD_NAME)}
        - {name: ETCD_DATA_DIR, value: /bitnami/etcd/data}
        - {name: ETCD_LISTEN_CLIENT_URLS, value: "http://0.0.0.0:2379"}
        - {name: ETCD_LISTEN_PEER_URLS, value: "http://0.0.0.0:2380"}
        - name: ETCD_ADVERTISE_CLIENT_URLS
          value: http://$(MY_POD_NAME).$(ETCD_CLUSTER_DOMAIN):2379
        - name: ETCD_INITIAL_ADVERTISE_PEER_URLS
          value: http://$(MY_POD_NAME).$(ETCD_CLUSTER_DOMAIN):2380
        - {name: ETCD_INITIAL_CLUSTER_TOKEN, value: etcd-cluster-k8s}
        - {name: ETCD_INITIAL_CLUSTER_STATE, value: new}
        - name: ETCD_INITIAL_CLUSTER
          value: "store-etcd-0=http://store-etcd-0.$(ETCD_CLUSTER_DOMAIN):2380,\
            store-etcd-1=http://store-etcd-1.$(ETCD_CLUSTER_DOMAIN):2380,\
            store-etcd-2=http://store-etcd-2.$(ETCD_CLUSTER_DOMAIN):2380"
        # The guest has one slow CPU for all three members.
        - {name: ETCD_HEARTBEAT_INTERVAL, value: "1000"}
        - {name: ETCD_ELECTION_TIMEOUT, value: "10000"}
        ports: [{name: client, containerPort: 2379}, {name: peer, containerPort: 2380}]
        livenessProbe:
          httpGet: {path: /livez, port: client}
          initialDelaySeconds: 60
          periodSeconds: 60
          timeoutSeconds: 30
          failureThreshold: 5
        readinessProbe:
          httpGet: {path: /readyz, port: client}
          periodSeconds: 30
          timeoutSeconds: 30
        volumeMounts: [{name: data, mountPath: /bitnami/etcd}]
  volumeClaimTemplates:
  - metadata: {name: data}
    spec:
      accessModes: [ReadWriteOnce]
      resources: {requests: {storage: 1Gi}}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: volume-0}
spec:
  capacity: {storage: 1Gi}
  accessModes: [ReadWriteOnce]
  claimRef: {namespace: store, name: data-store-etcd-0}
  local: {path: /mnt/disks/ubdb}
  nodeAffinity:
    required:
      nodeSelectorTerms:
      - matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [worker-1]}]
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: volume-1}
spec:
  capacity: {storage: 1Gi}
  accessModes: [ReadWriteOnce]
  claimRef: {namespace: store, name: data-store-etcd-1}
  local: {path: /mnt/disks/ubdc}
  nodeAffinity:
    required:
      nodeSelectorTerms:
      - matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [worker-1]}]
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: volume-2}
spec:
  capacity: {storage: 1Gi}
  accessModes: [ReadWriteOnce]
  claimRef: {namespace: store, name: data-store-etcd-2}
  local: {path: /mnt/disks/ubdd}
  nodeAffinity:
    required:
      nodeSelectorTerms:
      - matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [worker-1]}]
