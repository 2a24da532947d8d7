about: Real etcd 3.5.30 shows no-volume, sqlite.
scene: symptoms/data-is-elsewhere
members: {m1: {name: m1, peer_urls: [http://127.0.0.1:2380]}}
commands:
  - diagnose: m1
    observed:
      self: {member: m1}
      data: {state: empty}
      access: {no_volume: /var/lib/etcd-new}
      process: {is_connected: no}
      configuration: {name: m1, file: /etc/kubernetes/manifests/etcd.yaml, version: 3005,
                      quota: 2147483648, lists_only_itself: true}
      commands:
        target: /var/lib/etcd-new
        directory: /var/lib/etcd-new
        start:
          - sentence: wait for etcd to be restarted automatically (kubelet takes up to 5 minutes)
            action: wait
        stop:
          - sentence: stop etcd
            command: mv /etc/kubernetes/manifests/etcd.yaml /root/
            action: stop
            is_one_line: true
        restart:
          - sentence: restart etcd on this node
            command: "crictl stop $(crictl ps -q --name '^etcd$')"
            action: restart
        etcdctl: "crictl exec $(crictl ps -q --name '^etcd$') etcdctl"
        etcdctl_of_others: "crictl exec $(crictl ps -q --name '^etcd$') etcdctl"
        renew:
          - command: kubeadm certs renew all
            place: {kind: other, name: on each control plane node}
        rejoin: [{command: etcd-rescue rejoin /var/lib/etcd-new, action: rejoin}]
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - command: "etcdctl() { crictl exec $(crictl ps -q --name '^etcd$') etcdctl \"$@\"; }"
            place: {kind: here}
          - {command: etcdctl defrag --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl alarm disarm, place: {kind: here}}
      checked: [configuration, certificates]
      unchecked: [database, WAL, alarms, free space, "etcd's log"]
    advice: {cause: no-volume}
    apply: allowed
    prints: |
      etcd on m1 will lose its data when its container is removed: the data directory
      is not on a volume.
      evidence  no hostPath volume in /etc/kubernetes/manifests/etcd.yaml covers
                --data-dir /var/lib/etcd-new
      also      etcd on m1 has no data.
      note      if the container has newer data than the volume, first save a
                snapshot, and restore it on the volume
      next      make --data-dir match the volume's mountPath in
                /etc/kubernetes/manifests/etcd.yaml
  - diagnose: m1/2
    observed:
      data: {state: empty}
      access: {sqlite: /var/lib/rancher/k3s/server/db/state.db}
      process: {is_connected: no}
      configuration: {file: /etc/rancher/k3s/config.yaml, is_generated: true,
                      checks_own_address: true}
      commands:
        target: /var/lib/rancher/k3s/server/db/etcd
        directory: /var/lib/rancher/k3s/server/db/etcd
        start:
          - {sentence: start etcd, command: systemctl start k3s, action: start, is_one_line: true}
        stop: [{sentence: stop etcd, command: systemctl stop k3s, action: stop, is_one_line: true}]
        restart:
          - sentence: restart etcd on this node
            command: systemctl stop k3s; systemctl start k3s
            action: restart
        etcdctl: etcdctl --cacert=/var/lib/rancher/k3s/server/tls/etcd/server-ca.crt --cert=/var/lib/rancher/k3s/server/tls/etcd/client.crt --key=/var/lib/rancher/k3s/server/tls/etcd/client.key
        etcdctl_of_others: etcdctl --cacert=/var/lib/rancher/k3s/server/tls/etcd/server-ca.crt --cert=/var/lib/rancher/k3s/server/tls/etcd/client.crt --key=/var/lib/rancher/k3s/server/tls/etcd/client.key
        is_etcdctl_portable: false
        get_etcdctl:
          - sentence: "if etcdctl is missing: install it from the etcd release of the same version"
            place: {kind: here}
        renew: [{command: systemctl restart k3s, place: {kind: other, name: on each server}}]
        rejoin:
          - sentence: replace this member through K3s, which manages etcd's membership
            action: replace-member
            is_one_line: true
          - command: "systemctl stop k3s; mv /var/lib/rancher/k3s/server/db /root/db-$(date +%s)"
            place: {kind: here}
            action: replace-member
          - command: k3s kubectl delete node NODE --ignore-not-found
            place: {kind: other, name: on a healthy member}
            action: replace-member
          - command: cat /var/lib/rancher/k3s/server/token
            place: {kind: other, name: on a healthy member}
            action: replace-member
          - sentence: in /etc/rancher/k3s/config.yaml, set `token` to the token printed above and `server` to https://HEALTHY-MEMBER:6443 (and take --server and --cluster-init out of the unit, then run systemctl daemon-reload)
            place: {kind: here}
            action: replace-member
          - {command: systemctl start k3s, place: {kind: here}, action: replace-member}
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - sentence: "if etcdctl is missing: install it from the etcd release of the same version"
            place: {kind: here}
          - command: "etcdctl() { command etcdctl --cacert=/var/lib/rancher/k3s/server/tls/etcd/server-ca.crt --cert=/var/lib/rancher/k3s/server/tls/etcd/client.crt --key=/var/lib/rancher/k3s/server/tls/etcd/client.key \"$@\"; }"
            place: {kind: here}
          - {command: etcdctl defrag --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl alarm disarm, place: {kind: here}}
      unchecked: [database, WAL, alarms, free space, configuration, certificates, "etcd's log"]
    advice: {cause: sqlite}
    apply: allowed
    prints: |
      This node stores its data in SQLite, not in etcd.
      evidence  /var/lib/rancher/k3s/server/db/state.db exists, and etcd's data
                directory is empty
      next      # check the SQLite database, and the server's own log:
                sqlite3 -readonly /var/lib/rancher/k3s/server/db/state.db 'PRAGMA integrity_check'
