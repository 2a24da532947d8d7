about: The only member is corrupt, and its certificates have expired.
scene: outages/apply-refused
members:
  m1:
    id: 0x86bf9d278edcf5b2
    name: m1
    peer_urls: [https://10.77.0.1:2380]
    client_urls: [https://10.77.0.1:2379]
commands:
  - diagnose: m1
    observed:
      self: {member: m1}
      data:
        state: present
        cluster_id: 0xd92129f9c59bea9a
        version: 3006
        oldest_version: 3006
        size: 86016
        has_current_members: true
        is_database_checked: true
        corruption: {database: "page 3: the page has the wrong page ID 0 in its header"}
        summary:
          label: /var/lib/etcd
          cluster_id: 0xd92129f9c59bea9a
          member_id: 0x86bf9d278edcf5b2
          member_name: m1
          cluster_version: 3.6.0
          server_version: 3.6.18
          has_log: true
          is_log_intact: true
          term: 2
          last_term: 2
          last_index: 61
          commit: 60
          terms: [{term: 1, first: 1, last: 1}, {term: 2, first: 2, last: 61}]
          has_backend: true
          consistent_index: 61
          revision: 58
          samples: {4-28/4: 1, 30-42/2: 1, 43-58: 1}
          alone: true
          damage: ["backend-damaged: the database is corrupt: page 3 is corrupt"]
      process: {is_connected: no}
      configuration: {name: m1, file: /etc/kubernetes/manifests/etcd.yaml, version: 3006,
                      quota: 2147483648, lists_only_itself: true}
      certificates:
        - is_for_peers: true
          text: the peer certificate /etc/kubernetes/pki/etcd/peer.crt expired on 2026-12-29
        - {text: the server certificate /etc/kubernetes/pki/etcd/server.crt expired on 2026-12-29}
      log:
        command: tail -n 50 /var/log/pods/kube-system_etcd-m1_0/etcd/0.log
        lines: ["assertion failed: Page expected to be: 3, but self identifies as 0"]
        last_fatal: "panic: assertion failed: Page expected to be: 3, but self identifies as 0"
        keeps_restarting: true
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
        etcdctl: "crictl exec $(crictl ps -q --name '^etcd$') etcdctl --endpoints=https://127.0.0.1:2379 --cacert=/etc/kubernetes/pki/etcd/ca.crt --cert=/etc/kubernetes/pki/etcd/server.crt --key=/etc/kubernetes/pki/etcd/server.key"
        etcdctl_of_others: "crictl exec $(crictl ps -q --name '^etcd$') etcdctl --endpoints=https://127.0.0.1:2379 --cacert=/etc/kubernetes/pki/etcd/ca.crt --cert=/etc/kubernetes/pki/etcd/server.crt --key=/etc/kubernetes/pki/etcd/server.key"
        renew:
          - command: kubeadm certs renew all
            place: {kind: other, name: on each control plane node}
        rejoin: [{command: etcd-rescue rejoin /var/lib/etcd, action: rejoin}]
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - command: "etcdctl() { crictl exec $(crictl ps -q --name '^etcd$') etcdctl --endpoints=https://127.0.0.1:2379 --cacert=/etc/kubernetes/pki/etcd/ca.crt --cert=/etc/kubernetes/pki/etcd/server.crt --key=/etc/kubernetes/pki/etcd/server.key \"$@\"; }"
            place: {kind: here}
          - {command: etcdctl compact --physical 58 --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl defrag --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl alarm disarm, place: {kind: here}}
      checked: [database, WAL, alarms, free space, configuration, certificates, "etcd's log"]
    advice: {cause: database-corrupt}
    apply: certificates-ended
    prints: |
      etcd on m1 cannot start: its database is corrupt.
      evidence  page 3: the page has the wrong page ID 0 in its header (etcd logs
                "assertion failed: Page expected to be: 3, but self identifies as 0")
      cluster   m1 is the only member
      also      A certificate of etcd on m1 has expired: new members reject it.
      note      the peer certificate /etc/kubernetes/pki/etcd/peer.crt expired on
                2026-12-29, so running members cannot reach each other
      next      renew the certificates:
                on each control plane node: kubeadm certs renew all
  - diagnose: m1/2
    like: m1
    observed: {data: {summary: {repair_loss: 0}, repair: {is_possible: yes}}, certificates: []}
    advice: {cause: database-corrupt, next: [apply]}
    apply: allowed
    prints: |
      etcd on m1 cannot start: its database is corrupt.
      evidence  page 3: the page has the wrong page ID 0 in its header (etcd logs
                "assertion failed: Page expected to be: 3, but self identifies as 0")
      cluster   m1 is the only member
      data      term 2, index 61; a repair would lose nothing on this disk
      next      etcd-rescue apply /var/lib/etcd
  - diagnose: m1/3
    like: m1
    observed:
      self:
        reach: has-leader
        cluster_id: 0xd92129f9c59bea9a
        members: [m1]
        is_leader: true
        reads: yes
      data:
        corruption: {database: ""}
        summary:
          server_version: ""
          term: 3
          last_term: 3
          last_index: 64
          commit: 63
          terms:
            - {term: 1, first: 1, last: 1}
            - {term: 2, first: 2, last: 61}
            - {term: 3, first: 62, last: 64}
          consistent_index: 64
          revision: 59
          samples: {4-28/4: 1, 30-44/2: 1, 45-59: 1}
          damage: []
      process: {is_running: true, age: 3, is_connected: unknown}
      certificates: []
      commands:
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - command: "etcdctl() { crictl exec $(crictl ps -q --name '^etcd$') etcdctl --endpoints=https://127.0.0.1:2379 --cacert=/etc/kubernetes/pki/etcd/ca.crt --cert=/etc/kubernetes/pki/etcd/server.crt --key=/etc/kubernetes/pki/etcd/server.key \"$@\"; }"
            place: {kind: here}
          - {command: etcdctl compact --physical 59 --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl defrag --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl alarm disarm, place: {kind: here}}
      checked: [database, WAL, alarms, free space, configuration, certificates, reads, "etcd's log"]
    advice: {cause: healthy, next: [nothing]}
    apply: allowed
    prints: |
      etcd on m1 is healthy.
      cluster   m1 is the only member
      next      nothing to do
