about: The first node is emptied, and starts a cluster with the same cluster ID before the others reach it.
scene: outages/second-cluster-healthy
members:
  m1:
    id: 0x86bf9d278edcf5b2
    name: m1
    peer_urls: [https://10.77.0.1:2380]
    client_urls: [https://10.77.0.1:2379]
  m3: {name: m3, peer_urls: [https://10.77.0.3:2380], client_urls: [https://10.77.0.3:2379]}
  m3.2:
    id: 0x254a43069319e211
    name: m3
    peer_urls: [https://10.77.0.3:2380]
    client_urls: [https://10.77.0.3:2379]
  m2:
    id: 0x9dcd883acbfc0cb1
    name: m2
    peer_urls: [https://10.77.0.2:2380]
    client_urls: [https://10.77.0.2:2379]
  m2.2: {name: m2, peer_urls: [https://10.77.0.2:2380], client_urls: [https://10.77.0.2:2379]}
  m1.2:
    id: 0x1e3c5f64f7cfc62f
    name: m1
    peer_urls: [https://10.77.0.1:2380]
    client_urls: [https://10.77.0.1:2379]
commands:
  - diagnose: m1
    observed:
      self:
        member: m1
        reach: has-leader
        cluster_id: 0xd92129f9c59bea9a
        members: [m1]
        is_leader: true
        reads: yes
        revision: 47
        hash: {revision: 47, hash: 2582184153}
      others:
        - member: m3
          reach: has-leader
          cluster_id: 0xd92129f9c59bea9a
          members: [m3.2, m1, m2]
          reads: yes
          cluster: {alarms: [], db_size: 98304, version: 3005, needs_login: no}
          revision: 156
          hash: {revision: 47, hash: 2899098307}
        - member: m2.2
          reach: has-leader
          cluster_id: 0xd92129f9c59bea9a
          members: [m3.2, m1, m2]
          is_leader: true
          reads: yes
          cluster: {alarms: [], db_size: 98304, version: 3005, needs_login: no}
          revision: 156
          hash: {revision: 47, hash: 2899098307}
      data:
        state: present
        cluster_id: 0xd92129f9c59bea9a
        version: 3005
        oldest_version: 3005
        size: 61440
        has_current_members: true
        is_database_checked: true
        summary:
          label: /var/lib/etcd
          cluster_id: 0xd92129f9c59bea9a
          member_id: 0x86bf9d278edcf5b2
          member_name: m1
          cluster_version: 3.5.0
          has_log: true
          is_log_intact: true
          term: 3
          last_term: 3
          last_index: 52
          commit: 52
          terms:
            - {term: 1, first: 1, last: 1}
            - {term: 2, first: 2, last: 19}
            - {term: 3, first: 20, last: 52}
          has_backend: true
          consistent_index: 52
          revision: 47
          samples: {4-16/4: 1, 18-32/2: 1, 33-47: 1}
          alone: true
      process: {is_running: true, age: 2}
      configuration: {name: m1, file: /etc/kubernetes/manifests/etcd.yaml, version: 3005,
                      quota: 2147483648, lists_only_itself: true}
      site:
        quota: 2147483648
        free_bytes: 356343808
        max_learners: 1
        advertised_peer_urls: [https://10.77.0.1:2380]
        listen_peer_urls: [https://10.77.0.1:2380]
        listens_on: {https://10.77.0.1:2380: yes}
      log:
        command: tail -n 50 /var/log/pods/kube-system_etcd-m1_0/etcd/0.log
        lines: [" is starting a new election at term 2"]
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
          - {command: etcdctl compact --physical 47 --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl defrag --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl alarm disarm, place: {kind: here}}
      checked: [database, WAL, alarms, free space, configuration, certificates, other members,
                reads, "etcd's log"]
    advice: {cause: cluster-split, next: [rejoin]}
    apply: members-answer
    prints: |
      etcd on m1 has a cluster of its own, with the same cluster ID as m2 and m3.
      evidence  m2 lists m1, m2 and m3
                this disk has 46 writes, and m2 has 155 writes
      cluster   m2 and m3 run as a separate cluster
      next      etcd-rescue rejoin /var/lib/etcd --endpoints=https://10.77.0.2:2379
  - diagnose: m3
    like: m1
    observed:
      self:
        member: m3.2
        members: [m1.2, m3.2, m2]
        is_leader: false
        revision: 157
        hash: {revision: 157, hash: 3978748667}
      others:
        - member: m1.2
          reach: has-leader
          cluster_id: 0xd92129f9c59bea9a
          members: [m1.2, m3.2, m2]
          reads: yes
          revision: 157
          hash: {revision: 157, hash: 3978748667}
        - member: m2
          reach: has-leader
          cluster_id: 0xd92129f9c59bea9a
          members: [m1.2, m3.2, m2]
          is_leader: true
          reads: yes
          revision: 157
          hash: {revision: 157, hash: 3978748667}
      data:
        size: 98304
        summary:
          member_id: 0x254a43069319e211
          member_name: m3
          last_index: 176
          commit: 175
          terms:
            - {term: 1, first: 1, last: 1}
            - {term: 2, first: 2, last: 104}
            - {term: 3, first: 105, last: 176}
          consistent_index: 176
          revision: 157
          samples: {16-32/16: 2, "40": 2, 48-96/8: 1, 100-124/4: 1, 126-142/2: 1, 143-157: 1}
          alone: false
      process: {age: 14, is_connected: yes}
      configuration: {name: m3, lists_only_itself: false}
      site:
        free_bytes: 373014528
        advertised_peer_urls: [https://10.77.0.3:2380]
        listen_peer_urls: [https://10.77.0.3:2380]
        listens_on: {https://10.77.0.3:2380: yes}
      log:
        command: tail -n 50 /var/log/pods/kube-system_etcd-m3_0/etcd/0.log
        lines:
          - " lost leader 86bf9d278edcf5b2 at term 3"
          - prober detected unhealthy status
          - lost TCP streaming connection with remote peer
        keeps_restarting: false
      commands:
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - command: "etcdctl() { crictl exec $(crictl ps -q --name '^etcd$') etcdctl --endpoints=https://127.0.0.1:2379 --cacert=/etc/kubernetes/pki/etcd/ca.crt --cert=/etc/kubernetes/pki/etcd/server.crt --key=/etc/kubernetes/pki/etcd/server.key \"$@\"; }"
            place: {kind: here}
          - {command: etcdctl compact --physical 157 --command-timeout=10m, place: {kind: here}}
          - command: etcdctl defrag --endpoints=https://10.77.0.1:2379,https://10.77.0.2:2379 --command-timeout=10m
            place: {kind: here}
          - {command: etcdctl alarm disarm, place: {kind: here}}
      checked: [database, WAL, alarms, free space, configuration, certificates, other members,
                reads, hashes, "etcd's log"]
    advice: {cause: healthy, next: [nothing]}
    apply: in-use
    prints: |
      etcd on m3 is healthy.
      cluster   m1 and m2 are running and have a leader
      checked   database structure, WAL, alarms, free space, configuration,
                certificates, other members, reads, hashes, etcd's log
      next      nothing to do
