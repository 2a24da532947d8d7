about: Real etcd 3.5.30 shows pod-not-started, no-etcd.
scene: symptoms/nothing-starts-etcd
members:
  m1:
    id: 0xb71f75320dc06a6c
    name: m1
    peer_urls: [http://127.0.0.1:2380]
    client_urls: [http://127.0.0.1:2379]
commands:
  - diagnose: m1
    observed:
      self: {member: m1}
      data:
        state: present
        cluster_id: 0x1c45a069f3a1d796
        version: 3005
        oldest_version: 3005
        size: 65536
        has_current_members: true
        is_database_checked: true
        summary:
          label: /var/lib/etcd
          cluster_id: 0x1c45a069f3a1d796
          member_id: 0xb71f75320dc06a6c
          member_name: m1
          cluster_version: 3.5.0
          server_version: 3.5.30
          has_log: true
          is_log_intact: true
          term: 2
          last_term: 2
          last_index: 44
          commit: 44
          terms: [{term: 1, first: 1, last: 1}, {term: 2, first: 2, last: 44}]
          has_backend: true
          consistent_index: 44
          revision: 41
          samples: {4-8/4: 1, 10-26/2: 1, 27-41: 1}
          alone: true
      process: {is_connected: no}
      configuration: {name: m1, file: /etc/kubernetes/manifests/etcd.yaml, version: 3005,
                      quota: 2147483648, lists_only_itself: true}
      commands:
        target: /var/lib/etcd
        directory: /var/lib/etcd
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
        rejoin: [{command: etcd-rescue rejoin /var/lib/etcd, action: rejoin}]
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - command: "etcdctl() { crictl exec $(crictl ps -q --name '^etcd$') etcdctl \"$@\"; }"
            place: {kind: here}
          - {command: etcdctl compact --physical 41 --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl defrag --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl alarm disarm, place: {kind: here}}
      checked: [database, WAL, alarms, free space, configuration, certificates]
      unchecked: ["etcd's log"]
    advice: {cause: stopped, next: [wait]}
    apply: allowed
    prints: |
      etcd on m1 is not running.
      evidence  its data is intact, but its log was not found, so it is unknown
                whether it keeps exiting
      cluster   m1 is the only member
      checked   database structure, WAL, alarms, free space, configuration,
                certificates; not available: etcd's log
      next      wait for etcd to be restarted automatically (kubelet takes up to 5
                minutes)
  - diagnose: m1/2
    like: m1
    observed:
      process: {overdue: 60}
      commands:
        start:
          - {sentence: start etcd by restarting kubelet, command: systemctl restart kubelet,
             action: start, is_one_line: true}
    advice: {cause: pod-not-started, next: [start]}
    apply: allowed
    prints: |
      kubelet does not start etcd on m1.
      evidence  etcd's pod is in place, but nothing has happened for 60 minutes;
                kubelet retries after 5
      cluster   m1 is the only member
      note      if that does not help, kubelet's log has the reason:
                journalctl -n 50 -u kubelet
      next      # start etcd by restarting kubelet:
                systemctl restart kubelet
  - diagnose: m1/3
    observed:
      data: {state: empty}
      access: {without_etcd: datastore-endpoint is set}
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
    advice: {cause: no-etcd, next: [diagnose]}
    apply: allowed
    prints: |
      This node is not meant to run etcd.
      evidence  datastore-endpoint is set
      next      on a node that runs etcd, if there is one: etcd-rescue diagnose
