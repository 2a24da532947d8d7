about: The stopped member has writes that the serving majority lacks.
scene: outages/rolled-back-majority
members:
  m3:
    id: 0x69613aab7e17b22b
    name: m3
    peer_urls: [http://10.77.0.3:2380]
    client_urls: [http://10.77.0.3:2379]
  m1:
    id: 0x69d88a3f5ae88b6f
    name: m1
    peer_urls: [http://10.77.0.1:2380]
    client_urls: [http://10.77.0.1:2379]
  m2:
    id: 0x79c4fb063b06262a
    name: m2
    peer_urls: [http://10.77.0.2:2380]
    client_urls: [http://10.77.0.2:2379]
  m3.2:
    id: 0x74bd37e4c5531900
    name: m3
    peer_urls: [http://10.77.0.3:2380]
    client_urls: [http://10.77.0.3:2379]
commands:
  - diagnose: m3
    observed:
      self: {member: m3, hash: {revision: 62, hash: 2971739519}}
      others:
        - member: m1
          reach: has-leader
          cluster_id: 0xfb2a1dda88565b
          members: [m3, m1, m2]
          is_leader: true
          reads: yes
          cluster: {alarms: [], db_size: 73728, version: 3005, needs_login: no}
          revision: 63
          hash: {revision: 62, hash: 1806215621}
        - member: m2
          reach: has-leader
          cluster_id: 0xfb2a1dda88565b
          members: [m3, m1, m2]
          reads: yes
          cluster: {alarms: [], db_size: 73728, version: 3005, needs_login: no}
          revision: 63
          hash: {revision: 62, hash: 1806215621}
      data:
        state: present
        cluster_id: 0xfb2a1dda88565b
        version: 3005
        oldest_version: 3005
        size: 73728
        has_current_members: true
        is_database_checked: true
        summary:
          label: /var/lib/etcd
          cluster_id: 0xfb2a1dda88565b
          member_id: 0x69613aab7e17b22b
          member_name: m3
          cluster_version: 3.5.0
          has_log: true
          is_log_intact: true
          term: 2
          last_term: 2
          last_index: 69
          commit: 68
          terms: [{term: 1, first: 1, last: 3}, {term: 2, first: 4, last: 69}]
          has_backend: true
          consistent_index: 69
          revision: 62
          samples: {4-32/4: 1, 34-46/2: 1, 47-62: 1}
      process: {is_connected: no}
      configuration: {name: m3, file: /etc/systemd/system/etcd.service, quota: 2147483648}
      site:
        quota: 2147483648
        free_bytes: 373014528
        max_learners: 1
        advertised_peer_urls: [http://10.77.0.3:2380]
        listen_peer_urls: [http://10.77.0.3:2380]
        listens_on: {http://10.77.0.3:2380: yes}
      log: {command: tail -n 50 /var/log/etcd.log}
      commands:
        target: /var/lib/etcd
        directory: /var/lib/etcd
        start:
          - {sentence: start etcd, command: systemctl start etcd, action: start, is_one_line: true}
        stop: [{sentence: stop etcd, command: systemctl stop etcd, action: stop, is_one_line: true}]
        restart:
          - sentence: restart etcd on this node
            command: systemctl stop etcd; systemctl start etcd
            action: restart
        etcdctl: etcdctl
        etcdctl_of_others: etcdctl
        etcdctl_of_leader: etcdctl
        renew:
          - {sentence: "renew the certificates on every member, with the tool that issued them"}
        rejoin: [{command: etcd-rescue rejoin /var/lib/etcd, action: rejoin}]
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - {command: etcdctl compact --physical 62 --command-timeout=10m, place: {kind: here}}
          - command: etcdctl defrag --endpoints=127.0.0.1:2379,http://10.77.0.1:2379,http://10.77.0.2:2379 --command-timeout=10m
            place: {kind: here}
          - {command: etcdctl alarm disarm, place: {kind: here}}
      checked: [database, WAL, alarms, free space, configuration, certificates, other members,
                "etcd's log"]
    advice: {cause: members-diverged, next: [rejoin]}
    apply: members-answer
    prints: |
      The data of m3 has diverged from that of m1 and m2.
      evidence  their hashes differ at revision 62, so each may have writes that the
                other lacks
      cluster   m1 and m2 are running and have a leader
      next      etcd-rescue rejoin /var/lib/etcd
  - diagnose: m2
    like: m3
    observed:
      self:
        member: m2
        reach: has-leader
        cluster_id: 0xfb2a1dda88565b
        members: [m1, m3.2, m2]
        reads: yes
        revision: 64
        hash: {revision: 64, hash: 225393633}
      others:
        - member: m1
          reach: has-leader
          cluster_id: 0xfb2a1dda88565b
          members: [m1, m3.2, m2]
          is_leader: true
          reads: yes
          revision: 64
          hash: {revision: 64, hash: 225393633}
        - member: m3.2
          reach: has-leader
          cluster_id: 0xfb2a1dda88565b
          members: [m1, m3.2, m2]
          reads: yes
          revision: 64
          hash: {revision: 64, hash: 225393633}
      data:
        summary:
          member_id: 0x79c4fb063b06262a
          member_name: m2
          term: 3
          last_term: 3
          last_index: 83
          commit: 82
          terms:
            - {term: 1, first: 1, last: 3}
            - {term: 2, first: 4, last: 54}
            - {term: 3, first: 55, last: 83}
          consistent_index: 83
          revision: 64
          samples: {4-32/4: 1, 34-46/2: 1, 48-62: 2, 63-64: 1}
      process: {is_running: true, age: 16, is_connected: yes}
      configuration: {name: m2, version: 3005}
      site:
        free_bytes: 356343808
        advertised_peer_urls: [http://10.77.0.2:2380]
        listen_peer_urls: [http://10.77.0.2:2380]
        listens_on: {http://10.77.0.2:2380: yes}
      log: {lines: [prober detected unhealthy status]}
      commands:
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - {command: etcdctl compact --physical 64 --command-timeout=10m, place: {kind: here}}
          - command: etcdctl defrag --endpoints=127.0.0.1:2379,http://10.77.0.1:2379,http://10.77.0.3:2379 --command-timeout=10m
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
