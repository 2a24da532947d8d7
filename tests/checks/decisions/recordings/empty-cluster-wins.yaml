about: The only member with data must not be told to join the empty cluster.
scene: outages/empty-cluster-wins
members:
  m3:
    id: 0x46dc47a5f0542d25
    name: m3
    peer_urls: [https://10.77.0.3:2380]
    client_urls: [https://10.77.0.3:2379]
  m1:
    id: 0x86bf9d278edcf5b2
    name: m1
    peer_urls: [https://10.77.0.1:2380]
    client_urls: [https://10.77.0.1:2379]
  m2:
    id: 0x89b888d69984366e
    name: m2
    peer_urls: [https://10.77.0.2:2380]
    client_urls: [https://10.77.0.2:2379]
  m3.2: {name: m3, peer_urls: [https://10.77.0.3:2380], client_urls: [https://10.77.0.3:2379]}
  m2.2: {name: m2, peer_urls: [https://10.77.0.2:2380], client_urls: [https://10.77.0.2:2379]}
  m2.3: {name: m2, peer_urls: [https://10.77.0.2:2380]}
  m1.2: {name: m1, peer_urls: [https://10.77.0.1:2380]}
  m2.4:
    id: 0x23b994c0ef25307e
    name: m2
    peer_urls: [https://10.77.0.2:2380]
    client_urls: [https://10.77.0.2:2379]
  m1.3:
    id: 0x51e63d7ac817ec52
    name: m1
    peer_urls: [https://10.77.0.1:2380]
    client_urls: [https://10.77.0.1:2379]
commands:
  - diagnose: m3
    observed:
      self:
        member: m3
        reach: no-leader
        cluster_id: 0xd92129f9c59bea9a
        members: [m3, m1, m2]
        hash: {revision: 86, hash: 4062034387}
      others:
        - member: m1
          reach: has-leader
          cluster_id: 0xd92129f9c59bea9a
          members: [m1]
          is_leader: true
          reads: yes
          cluster: {alarms: [], db_size: 57344, version: 3006, needs_login: no}
          revision: 18
        - {member: m2, reach: down, reason: connection refused}
      data:
        state: present
        cluster_id: 0xd92129f9c59bea9a
        version: 3006
        oldest_version: 3006
        size: 73728
        has_current_members: true
        is_database_checked: true
        summary:
          label: /var/lib/etcd
          cluster_id: 0xd92129f9c59bea9a
          member_id: 0x46dc47a5f0542d25
          member_name: m3
          cluster_version: 3.6.0
          has_log: true
          is_log_intact: true
          term: 2
          last_term: 2
          last_index: 95
          commit: 94
          terms: [{term: 1, first: 1, last: 1}, {term: 2, first: 2, last: 95}]
          has_backend: true
          consistent_index: 95
          revision: 86
          samples: {8-24/8: 1, 28-56/4: 1, 58-70/2: 1, 71-86: 1}
          repair_loss: 0
        repair: {is_possible: yes}
      process: {is_running: true, age: 9, is_connected: yes}
      configuration: {name: m3, file: /etc/kubernetes/manifests/etcd.yaml, version: 3006,
                      quota: 2147483648}
      site:
        quota: 2147483648
        free_bytes: 373014528
        max_learners: 1
        advertised_peer_urls: [https://10.77.0.3:2380]
        listen_peer_urls: [https://10.77.0.3:2380]
        listens_on: {https://10.77.0.3:2380: yes}
      log:
        command: tail -n 50 /var/log/pods/kube-system_etcd-m3_0/etcd/0.log
        lines:
          - " lost leader 86bf9d278edcf5b2 at term 2"
          - prober detected unhealthy status
          - lost TCP streaming connection with remote peer
          - " is starting a new election at term 2"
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
          - {command: etcdctl compact --physical 86 --command-timeout=10m, place: {kind: here}}
          - command: etcdctl defrag --endpoints=https://10.77.0.1:2379 --command-timeout=10m
            place: {kind: here}
          - {command: etcdctl alarm disarm, place: {kind: here}}
      checked: [database, WAL, alarms, free space, configuration, certificates, other members,
                "etcd's log"]
    advice: {cause: cluster-split, next: [look, look, look, compare]}
    apply: in-use
    prints: |
      m1 runs as a separate cluster, with the same cluster ID as m3.
      evidence  m1 lists only itself
                this disk has 85 writes, and m1 has 17 writes
      data      term 2, index 95; a repair would lose nothing on this disk
      also      etcd on m3 cannot start: this member was removed from its cluster.
      also      m3 has writes that its cluster lacks.
      note      if their earlier data is lost for good, stop etcd on m1 and m2 and
                recover the best copy
      next      on m1: etcd-rescue diagnose --json > m1.json
                on m2: etcd-rescue diagnose --json > m2.json
                here:  etcd-rescue diagnose /var/lib/etcd --json > m3.json
                copy the files to this machine, then compare them:
                here:  etcd-rescue compare m1.json m2.json m3.json
  - diagnose: m1
    like: m3
    observed:
      self: {member: m1, reach: not-probed, cluster_id: 0, members: [], hash: none}
      others:
        - member: m3.2
          reach: alive
          reason: did not confirm a leader in time
          cluster_id: 0xd92129f9c59bea9a
          members: [m3, m1, m2]
          revision: 86
        - {member: m2.2, reach: down, reason: connection refused}
      data:
        size: 57344
        summary:
          member_id: 0x86bf9d278edcf5b2
          member_name: m1
          server_version: 3.6.18
          last_index: 21
          commit: 21
          terms: [{term: 1, first: 1, last: 1}, {term: 2, first: 2, last: 21}]
          consistent_index: 21
          revision: 18
          samples: {2-7: 1, "8": 2, 9-15: 1, "16": 2, 17-18: 1}
          repair_loss: none
          alone: true
        repair: {is_possible: unknown}
      process: {is_running: false, age: none, is_connected: no}
      configuration: {name: m1, file: /root/etcd.yaml, lists_only_itself: true}
      site:
        quota: none
        free_bytes: none
        max_learners: none
        advertised_peer_urls: []
        listen_peer_urls: []
        listens_on: {}
      log:
        command: tail -n 50 /var/log/pods/kube-system_etcd-m1_0/etcd/0.log
        lines: [" is starting a new election at term 1"]
      commands:
        start:
          - sentence: start etcd
            command: mv /root/etcd.yaml /etc/kubernetes/manifests/
            action: start
            is_one_line: true
        stop: []
        etcdctl_of_leader: ""
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - command: "etcdctl() { crictl exec $(crictl ps -q --name '^etcd$') etcdctl --endpoints=https://127.0.0.1:2379 --cacert=/etc/kubernetes/pki/etcd/ca.crt --cert=/etc/kubernetes/pki/etcd/server.crt --key=/etc/kubernetes/pki/etcd/server.key \"$@\"; }"
            place: {kind: here}
          - {command: etcdctl compact --physical 18 --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl defrag --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl alarm disarm, place: {kind: here}}
    advice: {cause: stopped, next: [start]}
    apply: members-answer
    prints: |
      etcd on m1 is not running.
      evidence  no problem was found that would prevent etcd from starting
      cluster   m3: running, but did not confirm a leader in time
      checked   database structure, WAL, alarms, free space, configuration,
                certificates, other members, etcd's log
      next      start etcd: mv /root/etcd.yaml /etc/kubernetes/manifests/
  - diagnose: m2
    like: m1
    observed:
      self: {member: m2.3}
      others: [{member: m1.2, reach: down, reason: connection refused}]
      data:
        state: empty
        cluster_id: 0
        version: 0
        oldest_version: 0
        size: 0
        has_current_members: false
        summary:
          label: ""
          cluster_id: 0
          member_id: 0
          member_name: ""
          cluster_version: ""
          server_version: ""
          has_log: false
          is_log_intact: false
          term: 0
          last_term: 0
          last_index: 0
          commit: 0
          terms: []
          has_backend: false
          consistent_index: 0
          revision: 0
          samples: {}
          alone: false
      configuration: {name: m2, lists_only_itself: false}
      log:
        command: tail -n 50 /var/log/pods/kube-system_etcd-m2_0/etcd/0.log
        lines: []
        last_fatal: "discovery failed: error validating peerURLs {ClusterID:d92129f9c59bea9a Members:[&{ID:86bf9d278edcf5b2 RaftAttributes:{PeerURLs:[https://10.77.0.1:2380] IsLearner:false} Attributes:{Name:m1 ClientURLs:[https://10.77.0.1:2379]}}] RemovedMemberIDs:[]}: member count is unequal"
      commands:
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - command: "etcdctl() { crictl exec $(crictl ps -q --name '^etcd$') etcdctl --endpoints=https://127.0.0.1:2379 --cacert=/etc/kubernetes/pki/etcd/ca.crt --cert=/etc/kubernetes/pki/etcd/server.crt --key=/etc/kubernetes/pki/etcd/server.key \"$@\"; }"
            place: {kind: here}
          - {command: etcdctl defrag --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl alarm disarm, place: {kind: here}}
    advice: {cause: no-data, next: [look, look, compare]}
    apply: allowed
    prints: |
      etcd on m2 has no data.
      evidence  the data directory is empty or missing, and no other member responds;
                the last fatal log line: discovery failed: error validating peerURLs
                {ClusterID:d92129f9c59bea9a Members:[&{ID:86bf9d278edcf5b2
                RaftAttributes:{PeerURLs:[https://10.77.0.1:2380] IsLearner:false}
                Attributes:{Name:m1 ClientURLs:[https://10.77.0.1:2379]}}]
                RemovedMemberIDs:[]}: member count is unequal
      cluster   m1: connection refused
      note      if quorum is lost for good, stop etcd on m1 and recover the best copy
      next      on m1: etcd-rescue diagnose --json > m1.json
                here:  etcd-rescue diagnose /var/lib/etcd --json > m2.json
                copy the files to this machine, then compare them:
                here:  etcd-rescue compare m1.json m2.json
  - diagnose: m3/2
    like: m3
    observed:
      self: {hash: none}
      others:
        - {member: m1, reach: down, reason: connection refused}
        - {member: m2, reach: down, reason: connection refused}
      process: {age: 22, is_connected: no}
      site:
        quota: none
        free_bytes: none
        max_learners: none
        advertised_peer_urls: []
        listen_peer_urls: []
        listens_on: {}
      log:
        lines:
          - " lost leader 86bf9d278edcf5b2 at term 2"
          - lost TCP streaming connection with remote peer
          - prober detected unhealthy status
          - " is starting a new election at term 2"
      commands:
        etcdctl_of_leader: ""
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - command: "etcdctl() { crictl exec $(crictl ps -q --name '^etcd$') etcdctl --endpoints=https://127.0.0.1:2379 --cacert=/etc/kubernetes/pki/etcd/ca.crt --cert=/etc/kubernetes/pki/etcd/server.crt --key=/etc/kubernetes/pki/etcd/server.key \"$@\"; }"
            place: {kind: here}
          - {command: etcdctl compact --physical 86 --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl defrag --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl alarm disarm, place: {kind: here}}
    advice: {cause: quorum-lost, next: [look, look, look, compare]}
    apply: allowed
    prints: |
      etcd on m3 has lost quorum.
      evidence  1 of 3 voting members is available, and quorum requires 2 (etcd logs
                "is starting a new election at term 2")
      cluster   m1 and m2: connection refused
      data      term 2, index 95; a repair would lose nothing on this disk
      note      if quorum is lost for good, stop etcd on m1 and m2 and recover the
                best copy
      next      on m1: etcd-rescue diagnose --json > m1.json
                on m2: etcd-rescue diagnose --json > m2.json
                here:  etcd-rescue diagnose /var/lib/etcd --json > m3.json
                copy the files to this machine, then compare them:
                here:  etcd-rescue compare m1.json m2.json m3.json
  - compare: [m1, m2, m3/2]
    advice: {keep: m3, next: [compare, apply, diagnose]}
    prints: |
      Only one of these histories can be kept, and you have to choose.

      choice    m3
                last change unknown
                keeping m3 loses 11 to 17 writes that only m1 has

      choice    m1
                last change unknown
                keeping m1 loses 79 to 85 writes that only m3 has
  - diagnose: m3/3
    like: m3
    observed:
      self:
        reach: has-leader
        members: [m2.4, m3, m1.3]
        is_leader: true
        reads: yes
        revision: 8693000000089
        hash: {revision: 8693000000089, compact_revision: 8693000000086, hash: 269556718}
      others:
        - member: m2.4
          reach: has-leader
          cluster_id: 0xd92129f9c59bea9a
          members: [m2.4, m3, m1.3]
          reads: yes
          revision: 8693000000089
          hash: {revision: 8693000000089, compact_revision: 8693000000086, hash: 269556718}
        - member: m1.3
          reach: has-leader
          cluster_id: 0xd92129f9c59bea9a
          members: [m2.4, m3, m1.3]
          reads: yes
          revision: 8693000000089
          hash: {revision: 8693000000089, compact_revision: 8693000000086, hash: 269556718}
      data:
        size: 90112
        summary:
          term: 86930001
          last_term: 86930001
          last_index: 119
          commit: 118
          terms:
            - {term: 1, first: 1, last: 1}
            - {term: 2, first: 2, last: 95}
            - {term: 86930000, first: 96, last: 97, leads_alone: true, writes_since: 3}
            - {term: 86930001, first: 98, last: 119}
          consistent_index: 119
          revision: 8693000000089
          compact_revision: 8693000000086
          samples: {40-48/4: 1, 56-58/2: 1, 62-68/2: 1, 72-74/2: 1, 75-86: 1,
                    8693000000087-8693000000089: 1}
          bumps: [{from: 86, to: 8693000000086}]
          repair_loss: none
        repair: {is_possible: unknown}
      process: {age: 21}
      site: {free_bytes: 354213888}
      log: {lines: [" is starting a new election at term 86930000"]}
      commands:
        etcdctl_of_leader: ""
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - command: "etcdctl() { crictl exec $(crictl ps -q --name '^etcd$') etcdctl --endpoints=https://127.0.0.1:2379 --cacert=/etc/kubernetes/pki/etcd/ca.crt --cert=/etc/kubernetes/pki/etcd/server.crt --key=/etc/kubernetes/pki/etcd/server.key \"$@\"; }"
            place: {kind: here}
          - command: etcdctl compact --physical 8693000000089 --command-timeout=10m
            place: {kind: here}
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
      checked   database structure, WAL, alarms, free space, configuration,
                certificates, other members, reads, hashes, etcd's log
      next      nothing to do
