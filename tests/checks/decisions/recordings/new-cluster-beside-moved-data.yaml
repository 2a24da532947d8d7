about: etcd has founded a new cluster beside the renamed data, and both have writes.
scene: outages/new-cluster-beside-moved-data
members:
  m1:
    id: 0x86bf9d278edcf5b2
    name: m1
    peer_urls: [https://10.77.0.1:2380]
    client_urls: [https://10.77.0.1:2379]
  m3: {name: m3, peer_urls: [https://10.77.0.3:2380], client_urls: [https://10.77.0.3:2379]}
  m2: {name: m2, peer_urls: [https://10.77.0.2:2380], client_urls: [https://10.77.0.2:2379]}
  m3.2:
    id: 0xe0612c1dcaca95fb
    name: m3
    peer_urls: [https://10.77.0.3:2380]
    client_urls: [https://10.77.0.3:2379]
  m2.2:
    id: 0xec0d2d3c9a837b91
    name: m2
    peer_urls: [https://10.77.0.2:2380]
    client_urls: [https://10.77.0.2:2379]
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
      others:
        - {member: m3, reach: unreachable, reason: no response within 2 s}
        - member: m2
          reach: alive
          reason: did not confirm a leader in time
          cluster_id: 0xd92129f9c59bea9a
          members: [m1, m3.2, m2.2]
          reads: no
          revision: 79
      data:
        state: present
        cluster_id: 0xd92129f9c59bea9a
        version: 3006
        oldest_version: 3006
        size: 61440
        has_current_members: true
        newer_history: member.bak has newer data (revision 79) than this member (revision 18). To use the newer data, swap the newer directory with member/ and plan again
        is_database_checked: true
        summary:
          label: /var/lib/etcd
          cluster_id: 0xd92129f9c59bea9a
          member_id: 0x86bf9d278edcf5b2
          member_name: m1
          cluster_version: 3.6.0
          has_log: true
          is_log_intact: true
          term: 2
          last_term: 2
          last_index: 21
          commit: 20
          terms: [{term: 1, first: 1, last: 1}, {term: 2, first: 2, last: 21}]
          has_backend: true
          consistent_index: 21
          revision: 18
          samples: {2-18: 1}
          alone: true
          damage:
            - "newer-past: member.bak has newer data (revision 79) than this member (revision 18). To use the newer data, swap the newer directory with member/ and plan again"
      copies:
        - data:
            label: /var/lib/etcd/member.bak
            cluster_id: 0xd92129f9c59bea9a
            member_id: 0x86bf9d278edcf5b2
            member_name: m1
            cluster_version: 3.6.0
            has_log: true
            is_log_intact: true
            term: 2
            last_term: 2
            last_index: 88
            commit: 87
            terms: [{term: 1, first: 1, last: 1}, {term: 2, first: 2, last: 88}]
            has_backend: true
            consistent_index: 88
            revision: 79
            samples: {8-16/8: 2, 20-48/4: 1, 50-64/2: 1, 65-79: 1}
          path: /var/lib/etcd/member.bak
          put_back:
            - {command: mv /var/lib/etcd/member /var/lib/etcd/member.replaced}
            - {command: mv -T /var/lib/etcd/member.bak /var/lib/etcd/member}
      process: {is_running: true, age: 14, is_connected: yes}
      configuration: {name: m1, file: /etc/kubernetes/manifests/etcd.yaml, version: 3006,
                      quota: 2147483648, lists_only_itself: true}
      log:
        command: tail -n 50 /var/log/pods/kube-system_etcd-m1_0/etcd/0.log
        lines: [" is starting a new election at term 1"]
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
          - {command: etcdctl compact --physical 18 --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl defrag --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl alarm disarm, place: {kind: here}}
      checked: [database, WAL, alarms, free space, configuration, certificates, other members,
                reads, "etcd's log"]
    advice: {cause: better-copy, if_yes: [stop, diagnose]}
    apply: in-use
    prints: |
      m1 has other data in a directory that was set aside, and only one can be kept.
      evidence  /var/lib/etcd/member.bak has 78 writes, and the current data has 17
                writes
      data      term 2, index 21
      question  do you want the data in /var/lib/etcd/member.bak instead of the
                current data?
      if yes    put it back, which loses 11 to 17 writes:
                stop etcd: mv /etc/kubernetes/manifests/etcd.yaml /root/
                mv /var/lib/etcd/member /var/lib/etcd/member.replaced
                mv -T /var/lib/etcd/member.bak /var/lib/etcd/member
                etcd-rescue diagnose /var/lib/etcd
      next      to keep the current data, move /var/lib/etcd/member.bak to another
                place
  - diagnose: m1/2
    like: m1
    observed:
      self:
        reach: not-probed
        cluster_id: 0
        members: []
        is_leader: false
        reads: unknown
        hash: {revision: 79, hash: 682129046}
      others:
        - {member: m3.2, reach: unreachable, reason: no response within 2 s}
        - member: m2.2
          reach: alive
          reason: did not confirm a leader in time
          cluster_id: 0xd92129f9c59bea9a
          members: [m1, m3.2, m2.2]
          hash: {revision: 79, hash: 682129046}
      data:
        size: 73728
        newer_history: ""
        summary:
          server_version: 3.6.18
          last_index: 88
          commit: 87
          terms: [{term: 1, first: 1, last: 1}, {term: 2, first: 2, last: 88}]
          consistent_index: 88
          revision: 79
          samples: {8-16/8: 2, 20-48/4: 1, 50-64/2: 1, 65-79: 1}
          repair_loss: 0
          alone: false
          damage: []
        repair: {is_possible: yes}
      copies:
        - data:
            label: /var/lib/etcd/member.replaced
            cluster_id: 0xd92129f9c59bea9a
            member_id: 0x86bf9d278edcf5b2
            member_name: m1
            cluster_version: 3.6.0
            has_log: true
            is_log_intact: true
            term: 2
            last_term: 2
            last_index: 21
            commit: 21
            terms: [{term: 1, first: 1, last: 1}, {term: 2, first: 2, last: 21}]
            has_backend: true
            consistent_index: 21
            revision: 18
            samples: {2-18: 1}
            alone: true
          path: /var/lib/etcd/member.replaced
          is_given_up: true
          put_back:
            - {command: mv /var/lib/etcd/member /var/lib/etcd/member.replaced-2}
            - {command: mv -T /var/lib/etcd/member.replaced /var/lib/etcd/member}
      process: {is_running: false, age: none, is_connected: no}
      configuration: {file: /root/etcd.yaml}
      commands:
        start:
          - sentence: start etcd
            command: mv /root/etcd.yaml /etc/kubernetes/manifests/
            action: start
            is_one_line: true
        stop: []
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - command: "etcdctl() { crictl exec $(crictl ps -q --name '^etcd$') etcdctl --endpoints=https://127.0.0.1:2379 --cacert=/etc/kubernetes/pki/etcd/ca.crt --cert=/etc/kubernetes/pki/etcd/server.crt --key=/etc/kubernetes/pki/etcd/server.key \"$@\"; }"
            place: {kind: here}
          - {command: etcdctl compact --physical 79 --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl defrag --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl alarm disarm, place: {kind: here}}
      checked: [database, WAL, alarms, free space, configuration, certificates, other members,
                "etcd's log"]
    advice: {cause: stopped, next: [start]}
    apply: members-answer
    prints: |
      etcd on m1 is not running.
      evidence  no problem was found that would prevent etcd from starting
      cluster   m2: running, but did not confirm a leader in time; m3: no response
                within 2 s
      data      term 2, index 88; a repair would lose nothing on this disk
      checked   database structure, WAL, alarms, free space, configuration,
                certificates, other members, etcd's log
      next      start etcd: mv /root/etcd.yaml /etc/kubernetes/manifests/
  - diagnose: m2
    like: m1
    observed:
      self:
        member: m2.2
        members: [m1, m3.2, m2.2]
        revision: 96
        hash: {revision: 96, hash: 3954283938}
      others:
        - member: m1
          reach: has-leader
          cluster_id: 0xd92129f9c59bea9a
          members: [m1, m3.2, m2.2]
          reads: yes
          revision: 96
          hash: {revision: 96, hash: 3954283938}
        - member: m3.2
          reach: has-leader
          cluster_id: 0xd92129f9c59bea9a
          members: [m1, m3.2, m2.2]
          reads: yes
          revision: 96
          hash: {revision: 96, hash: 3954283938}
      data:
        size: 81920
        newer_history: ""
        summary:
          member_id: 0xec0d2d3c9a837b91
          member_name: m2
          term: 3
          last_term: 3
          last_index: 109
          commit: 108
          terms:
            - {term: 1, first: 1, last: 1}
            - {term: 2, first: 2, last: 88}
            - {term: 3, first: 89, last: 109}
          consistent_index: 109
          revision: 96
          samples: {8-16/8: 2, 24-32/8: 1, 36-64/4: 1, 66-80/2: 1, 81-96: 1}
          alone: false
          damage: []
      copies: []
      process: {age: 54}
      configuration: {name: m2, lists_only_itself: false}
      site:
        quota: 2147483648
        free_bytes: 354222080
        max_learners: 1
        advertised_peer_urls: [https://10.77.0.2:2380]
        listen_peer_urls: [https://10.77.0.2:2380]
        listens_on: {https://10.77.0.2:2380: yes}
      log:
        command: tail -n 50 /var/log/pods/kube-system_etcd-m2_0/etcd/0.log
        lines:
          - context deadline exceeded
          - prober detected unhealthy status
          - " is starting a new election at term 2"
          - lost TCP streaming connection with remote peer
      commands:
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - command: "etcdctl() { crictl exec $(crictl ps -q --name '^etcd$') etcdctl --endpoints=https://127.0.0.1:2379 --cacert=/etc/kubernetes/pki/etcd/ca.crt --cert=/etc/kubernetes/pki/etcd/server.crt --key=/etc/kubernetes/pki/etcd/server.key \"$@\"; }"
            place: {kind: here}
          - {command: etcdctl compact --physical 96 --command-timeout=10m, place: {kind: here}}
          - command: etcdctl defrag --endpoints=https://10.77.0.1:2379,https://10.77.0.3:2379 --command-timeout=10m
            place: {kind: here}
          - {command: etcdctl alarm disarm, place: {kind: here}}
      checked: [database, WAL, alarms, free space, configuration, certificates, other members,
                reads, hashes, "etcd's log"]
    advice: {cause: healthy, next: [nothing]}
    apply: in-use
    prints: |
      etcd on m2 is healthy.
      cluster   m1 and m3 are running and have a leader
      checked   database structure, WAL, alarms, free space, configuration,
                certificates, other members, reads, hashes, etcd's log
      next      nothing to do
