about: Two nodes must not send the operator to each other forever.
scene: outages/emptied-ping-pong
members:
  m2: {name: m2, peer_urls: [https://10.77.0.2:2380]}
  m1: {name: m1, peer_urls: [https://10.77.0.1:2380]}
  m3:
    id: 0x66ce5a1624355f85
    name: m3
    peer_urls: [https://10.77.0.3:2380]
    client_urls: [https://10.77.0.3:2379]
  m1.2:
    id: 0x86bf9d278edcf5b2
    name: m1
    peer_urls: [https://10.77.0.1:2380]
    client_urls: [https://10.77.0.1:2379]
  m2.2:
    id: 0xb0a7f3d06c3acf9c
    name: m2
    peer_urls: [https://10.77.0.2:2380]
    client_urls: [https://10.77.0.2:2379]
  m3.2: {name: m3, peer_urls: [https://10.77.0.3:2380], client_urls: [https://10.77.0.3:2379]}
  m2.3:
    id: 0x6a3395f0cc7b5c2c
    name: m2
    peer_urls: [https://10.77.0.2:2380]
    client_urls: [https://10.77.0.2:2379]
commands:
  - diagnose: m2
    observed:
      self: {member: m2}
      others:
        - member: m1
          reach: has-leader
          cluster_id: 0xd92129f9c59bea9a
          members: [m3, m1.2, m2.2]
          is_leader: true
          cluster: {alarms: [], db_size: 81920, version: 3004, needs_login: no}
          revision: 93
        - member: m3.2
          reach: has-leader
          cluster_id: 0xd92129f9c59bea9a
          members: [m3, m1.2, m2.2]
          cluster: {alarms: [], db_size: 81920, version: 3004, needs_login: no}
      data: {state: empty, is_database_checked: true}
      process: {is_connected: no}
      configuration: {name: m2, file: /etc/kubernetes/manifests/etcd.yaml, version: 3004,
                      quota: 2147483648}
      site:
        quota: 2147483648
        free_bytes: 501129216
        max_learners: 1
        advertised_peer_urls: [https://10.77.0.2:2380]
        listen_peer_urls: [https://10.77.0.2:2380]
        listens_on: {https://10.77.0.2:2380: yes}
      log:
        command: tail -n 50 /var/log/pods/kube-system_etcd-m2_0/etcd/0.log
        last_fatal: "2026-12-29 05:40:48.531839 C | etcdmain: error validating peerURLs {ClusterID:d92129f9c59bea9a Members:[&{ID:b0a7f3d06c3acf9c RaftAttributes:{PeerURLs:[https://10.77.0.2:2380] IsLearner:false} Attributes:{Name:m2 ClientURLs:[https://10.77.0.2:2379]}} &{ID:66ce5a1624355f85 RaftAttributes:{PeerURLs:[h"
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
        etcdctl_of_leader: "crictl exec $(crictl ps -q --name '^etcd$') etcdctl --endpoints=https://127.0.0.1:2379 --cacert=/etc/kubernetes/pki/etcd/ca.crt --cert=/etc/kubernetes/pki/etcd/server.crt --key=/etc/kubernetes/pki/etcd/server.key"
        renew:
          - command: kubeadm certs renew all
            place: {kind: other, name: on each control plane node}
        rejoin: [{command: etcd-rescue rejoin /var/lib/etcd, action: rejoin}]
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - command: "etcdctl() { crictl exec $(crictl ps -q --name '^etcd$') etcdctl --endpoints=https://127.0.0.1:2379 --cacert=/etc/kubernetes/pki/etcd/ca.crt --cert=/etc/kubernetes/pki/etcd/server.crt --key=/etc/kubernetes/pki/etcd/server.key \"$@\"; }"
            place: {kind: here}
          - {command: etcdctl defrag --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl alarm disarm, place: {kind: here}}
      checked: [database, WAL, alarms, free space, configuration, certificates, other members,
                "etcd's log"]
    advice: {cause: member-emptied, next: [rejoin]}
    apply: members-answer
    prints: |
      etcd on m2 cannot start: its data directory is empty.
      evidence  this member has no WAL and no keys, but it belongs to an existing
                cluster; the last fatal log line: 2026-12-29 05:40:48.531839 C |
                etcdmain: error validating peerURLs {ClusterID:d92129f9c59bea9a
                Members:[&{ID:b0a7f3d06c3acf9c
                RaftAttributes:{PeerURLs:[https://10.77.0.2:2380] IsLearner:false}
                Attributes:{Name:m2 ClientURLs:[https://10.77.0.2:2379]}}
                &{ID:66ce5a1624355f85 RaftAttributes:{PeerURLs:[h
      cluster   m1 and m3 are running and have a leader, so no data is at risk
      next      etcd-rescue rejoin /var/lib/etcd
  - diagnose: m3
    like: m2
    observed:
      self:
        member: m3
        reach: has-leader
        cluster_id: 0xd92129f9c59bea9a
        members: [m3, m2.3, m1.2]
        reads: yes
        revision: 94
        hash: {revision: 94, hash: 3238197429}
      others:
        - member: m2.3
          reach: has-leader
          cluster_id: 0xd92129f9c59bea9a
          members: [m3, m2.3, m1.2]
          hash: {revision: 94, hash: 3238197429}
        - member: m1.2
          reach: has-leader
          cluster_id: 0xd92129f9c59bea9a
          members: [m3, m2.3, m1.2]
          is_leader: true
          revision: 94
          hash: {revision: 94, hash: 3238197429}
      data:
        state: present
        cluster_id: 0xd92129f9c59bea9a
        version: 3004
        oldest_version: 3004
        size: 81920
        has_current_members: true
        summary:
          label: /var/lib/etcd
          cluster_id: 0xd92129f9c59bea9a
          member_id: 0x66ce5a1624355f85
          member_name: m3
          cluster_version: 3.4.0
          has_log: true
          is_log_intact: true
          term: 2
          last_term: 2
          last_index: 111
          commit: 110
          terms: [{term: 1, first: 1, last: 1}, {term: 2, first: 2, last: 111}]
          has_backend: true
          consistent_index: 111
          revision: 94
          samples: {8-32/8: 1, 36-64/4: 1, 66-78/2: 1, 79-94: 1}
      process: {is_running: true, age: 21, is_connected: yes}
      configuration: {name: m3}
      site:
        free_bytes: 373063680
        advertised_peer_urls: [https://10.77.0.3:2380]
        listen_peer_urls: [https://10.77.0.3:2380]
        listens_on: {https://10.77.0.3:2380: yes}
      log: {command: tail -n 50 /var/log/pods/kube-system_etcd-m3_0/etcd/0.log, last_fatal: ""}
      commands:
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - command: "etcdctl() { crictl exec $(crictl ps -q --name '^etcd$') etcdctl --endpoints=https://127.0.0.1:2379 --cacert=/etc/kubernetes/pki/etcd/ca.crt --cert=/etc/kubernetes/pki/etcd/server.crt --key=/etc/kubernetes/pki/etcd/server.key \"$@\"; }"
            place: {kind: here}
          - {command: etcdctl compact --physical 94 --command-timeout=10m, place: {kind: here}}
          - command: etcdctl defrag --endpoints=https://10.77.0.2:2379,https://10.77.0.1:2379 --command-timeout=10m
            place: {kind: here}
          - {command: etcdctl alarm disarm, place: {kind: here}}
      checked: [database, WAL, alarms, free space, configuration, certificates, other members,
                reads, hashes, "etcd's log"]
    advice: {cause: healthy, next: [nothing]}
    apply: in-use
    prints: |
      etcd on m3 is healthy.
      cluster   m1 and m2 are running and have a leader
      checked   hash compared with m1 and m2
      next      nothing to do
