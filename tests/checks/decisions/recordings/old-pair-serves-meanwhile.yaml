about: Both sides have writes, and the old members have more.
scene: outages/old-pair-serves-meanwhile
members:
  m3:
    id: 0xf18e7b018584dc28
    name: m3
    peer_urls: [https://10.77.0.3:2380]
    client_urls: [https://10.77.0.3:2379]
  m1:
    id: 0x86bf9d278edcf5b2
    name: m1
    peer_urls: [https://10.77.0.1:2380]
    client_urls: [https://10.77.0.1:2379]
  m2:
    id: 0xae48c7ac96ac7e93
    name: m2
    peer_urls: [https://10.77.0.2:2380]
    client_urls: [https://10.77.0.2:2379]
  m1.2: {name: m1, peer_urls: [https://10.77.0.1:2380]}
  m2.2: {name: m2, peer_urls: [https://10.77.0.2:2380]}
commands:
  - diagnose: m3
    observed:
      self: {member: m3, reach: no-leader, cluster_id: 0xd92129f9c59bea9a, members: [m1, m2, m3]}
      others:
        - {member: m1, reach: unreachable, reason: no response within 2 s}
        - {member: m2, reach: unreachable, reason: no response within 2 s}
      data:
        state: present
        cluster_id: 0xd92129f9c59bea9a
        version: 3005
        oldest_version: 3005
        size: 73728
        has_current_members: true
        is_database_checked: true
        summary:
          label: /var/lib/etcd
          cluster_id: 0xd92129f9c59bea9a
          member_id: 0xf18e7b018584dc28
          member_name: m3
          cluster_version: 3.5.0
          has_log: true
          is_log_intact: true
          term: 2
          last_term: 2
          last_index: 98
          commit: 97
          terms: [{term: 1, first: 1, last: 1}, {term: 2, first: 2, last: 98}]
          has_backend: true
          consistent_index: 98
          revision: 89
          samples: {8-24/8: 1, 28-56/4: 1, 58-74/2: 1, 75-89: 1}
          repair_loss: 0
        repair: {is_possible: yes}
      process: {is_running: true, age: 6}
      configuration: {name: m3, file: /etc/kubernetes/manifests/etcd.yaml, version: 3005,
                      quota: 2147483648}
      log:
        command: tail -n 50 /var/log/pods/kube-system_etcd-m3_0/etcd/0.log
        lines:
          - lost TCP streaming connection with remote peer
          - " is starting a new election at term 2"
          - " lost leader 86bf9d278edcf5b2 at term 2"
          - prober detected unhealthy status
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
          - {command: etcdctl compact --physical 89 --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl defrag --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl alarm disarm, place: {kind: here}}
      checked: [database, WAL, alarms, free space, configuration, certificates, other members,
                "etcd's log"]
    advice: {cause: quorum-lost, next: [apply]}
    apply: allowed
    prints: |
      etcd on m3 has lost quorum.
      evidence  1 of 3 voting members is available, and quorum requires 2 (etcd logs
                "is starting a new election at term 2")
      cluster   m1 and m2: no response within 2 s
      data      term 2, index 98; a repair would lose nothing on this disk
      note      if m1 and m2 can be started, do that instead; if they are running,
                check the network
      question  are m1 and m2 switched off, or lost for good?
      next      etcd-rescue apply /var/lib/etcd
  - diagnose: m2
    like: m3
    observed:
      self: {member: m2, reach: not-probed, cluster_id: 0, members: []}
      others:
        - {member: m1, reach: down, reason: connection refused}
        - member: m3
          reach: has-leader
          cluster_id: 0xd92129f9c59bea9a
          members: [m3]
          is_leader: true
          reads: yes
          cluster: {alarms: [], db_size: 81920, version: 3005, needs_login: no}
          revision: 8693000000106
          hash: {revision: 8693000000106, compact_revision: 8693000000089, hash: 3304343525}
      data:
        size: 102400
        summary:
          member_id: 0xae48c7ac96ac7e93
          member_name: m2
          server_version: 3.5.30
          term: 3
          last_term: 3
          last_index: 176
          commit: 176
          terms:
            - {term: 1, first: 1, last: 1}
            - {term: 2, first: 2, last: 98}
            - {term: 3, first: 99, last: 176}
          consistent_index: 176
          revision: 164
          samples: {16-32/16: 1, 40-104/8: 1, 108-132/4: 1, 134-148/2: 1, 149-164: 1}
      process: {is_running: false, age: none, is_connected: no}
      configuration: {name: m2}
      site:
        quota: 2147483648
        free_bytes: 356343808
        max_learners: 1
        advertised_peer_urls: [https://10.77.0.2:2380]
        listen_peer_urls: [https://10.77.0.2:2380]
        listens_on: {https://10.77.0.2:2380: yes}
      log:
        command: tail -n 50 /var/log/pods/kube-system_etcd-m2_0/etcd/0.log
        lines:
          - " is starting a new election at term 2"
          - the member has been permanently removed from the cluster
          - lost TCP streaming connection with remote peer
      commands:
        etcdctl_of_leader: "crictl exec $(crictl ps -q --name '^etcd$') etcdctl --endpoints=https://127.0.0.1:2379 --cacert=/etc/kubernetes/pki/etcd/ca.crt --cert=/etc/kubernetes/pki/etcd/server.crt --key=/etc/kubernetes/pki/etcd/server.key"
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - command: "etcdctl() { crictl exec $(crictl ps -q --name '^etcd$') etcdctl --endpoints=https://127.0.0.1:2379 --cacert=/etc/kubernetes/pki/etcd/ca.crt --cert=/etc/kubernetes/pki/etcd/server.crt --key=/etc/kubernetes/pki/etcd/server.key \"$@\"; }"
            place: {kind: here}
          - {command: etcdctl compact --physical 164 --command-timeout=10m, place: {kind: here}}
          - command: etcdctl defrag --endpoints=https://10.77.0.3:2379 --command-timeout=10m
            place: {kind: here}
          - {command: etcdctl alarm disarm, place: {kind: here}}
    advice: {cause: cluster-split, next: [look, look, look, compare]}
    apply: members-answer
    prints: |
      m3 runs as a separate cluster, with the same cluster ID as m2.
      evidence  m3 lists only itself
                this disk has 163 writes, and m3 has 105 writes
      data      term 3, index 176; a repair would lose nothing on this disk
      also      etcd on m2 cannot start: this member was removed from its cluster.
      also      m2 has writes that its cluster lacks.
      next      on m1: etcd-rescue diagnose --json > m1.json
                on m3: etcd-rescue diagnose --json > m3.json
                here:  etcd-rescue diagnose /var/lib/etcd --json > m2.json
                copy the files to this machine, then compare them:
                here:  etcd-rescue compare m1.json m3.json m2.json
  - diagnose: m3/2
    like: m3
    observed:
      self: {reach: has-leader, members: [m3], is_leader: true, reads: yes}
      others:
        - {member: m1.2, reach: down, reason: connection refused}
        - {member: m2.2, reach: down, reason: connection refused}
      data:
        size: 81920
        summary:
          term: 86930002
          last_term: 86930002
          last_index: 123
          commit: 123
          terms:
            - {term: 1, first: 1, last: 1}
            - {term: 2, first: 2, last: 98}
            - {term: 86930000, first: 99, last: 100, leads_alone: true, writes_since: 17}
            - {term: 86930001, first: 101, last: 102}
            - {term: 86930002, first: 103, last: 123}
          consistent_index: 121
          revision: 8693000000106
          compact_revision: 8693000000089
          samples: {32-40/8: 1, 44-52/8: 1, 56-68/4: 1, 76-88/2: 1, 8693000000090-8693000000106: 1}
          bumps: [{from: 89, to: 8693000000089}]
          repair_loss: none
          alone: true
        repair: {is_possible: unknown}
      process: {age: 5}
      log: {lines: [" is starting a new election at term 86930001"], keeps_restarting: true}
      commands:
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - command: "etcdctl() { crictl exec $(crictl ps -q --name '^etcd$') etcdctl --endpoints=https://127.0.0.1:2379 --cacert=/etc/kubernetes/pki/etcd/ca.crt --cert=/etc/kubernetes/pki/etcd/server.crt --key=/etc/kubernetes/pki/etcd/server.key \"$@\"; }"
            place: {kind: here}
          - command: etcdctl compact --physical 8693000000106 --command-timeout=10m
            place: {kind: here}
          - {command: etcdctl defrag --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl alarm disarm, place: {kind: here}}
      checked: [database, WAL, alarms, free space, configuration, certificates, other members,
                reads, "etcd's log"]
    advice: {cause: healthy, next: [nothing]}
    apply: allowed
    prints: |
      etcd on m3 is healthy.
      cluster   m3 is the only member
      next      nothing to do
  - diagnose: m1
    like: m2
    observed:
      self: {member: m1}
      others:
        - {member: m2, reach: down, reason: connection refused}
        - member: m3
          reach: has-leader
          cluster_id: 0xd92129f9c59bea9a
          members: [m3]
          is_leader: true
          reads: yes
          cluster: {alarms: [], db_size: 81920, version: 3005, needs_login: no}
          revision: 8693000000106
          hash: {revision: 8693000000106, compact_revision: 8693000000089, hash: 3304343525}
      data: {summary: {member_id: 0x86bf9d278edcf5b2, member_name: m1}}
      configuration: {name: m1, lists_only_itself: true}
      site:
        free_bytes: 420343808
        advertised_peer_urls: [https://10.77.0.1:2380]
        listen_peer_urls: [https://10.77.0.1:2380]
        listens_on: {https://10.77.0.1:2380: yes}
      log:
        command: tail -n 50 /var/log/pods/kube-system_etcd-m1_0/etcd/0.log
        lines:
          - the member has been permanently removed from the cluster
          - lost TCP streaming connection with remote peer
        keeps_restarting: true
    advice: {cause: cluster-split, next: [look, look, look, compare]}
    apply: members-answer
    prints: |
      m3 runs as a separate cluster, with the same cluster ID as m1.
      evidence  m3 lists only itself
                this disk has 163 writes, and m3 has 105 writes
      data      term 3, index 176; a repair would lose nothing on this disk
      also      etcd on m1 cannot start: this member was removed from its cluster.
      also      m1 has writes that its cluster lacks.
      next      on m2: etcd-rescue diagnose --json > m2.json
                on m3: etcd-rescue diagnose --json > m3.json
                here:  etcd-rescue diagnose /var/lib/etcd --json > m1.json
                copy the files to this machine, then compare them:
                here:  etcd-rescue compare m2.json m3.json m1.json
  - diagnose: m2/2
    like: m2
    observed:
      site: {free_bytes: 420343808}
      log:
        lines:
          - the member has been permanently removed from the cluster
          - lost TCP streaming connection with remote peer
        last_fatal: "listener failed: server is stopping"
        keeps_restarting: true
    advice: {cause: cluster-split, next: [look, look, look, compare]}
    apply: members-answer
    prints: |
      m3 runs as a separate cluster, with the same cluster ID as m2.
      evidence  m3 lists only itself; the last fatal log line: listener failed: server
                is stopping
                this disk has 163 writes, and m3 has 105 writes
      data      term 3, index 176; a repair would lose nothing on this disk
      also      etcd on m2 cannot start: this member was removed from its cluster.
      also      m2 has writes that its cluster lacks.
      next      on m1: etcd-rescue diagnose --json > m1.json
                on m3: etcd-rescue diagnose --json > m3.json
                here:  etcd-rescue diagnose /var/lib/etcd --json > m2.json
                copy the files to this machine, then compare them:
                here:  etcd-rescue compare m1.json m3.json m2.json
  - compare: [m3/2, m1, m2/2]
    advice: {keep: m1, next: [compare, stop, wait, wait, rejoin, diagnose]}
    prints: |
      Only one of these histories can be kept, and you have to choose.

      choice    m1 and m2
                last change unknown
                keeping m1 loses 11 to 18 writes that only m3 has

      choice    m3 (serving now)
                last change unknown
                keeping m3 loses 69 to 76 writes that only m1 and m2 have
    depends_on_timing: true
