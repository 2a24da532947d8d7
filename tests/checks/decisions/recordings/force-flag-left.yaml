about: The flag would split the cluster at the next start.
scene: outages/force-flag-left
members:
  m1:
    id: 0x69d88a3f5ae88b6f
    name: m1
    peer_urls: [http://10.77.0.1:2380]
    client_urls: [http://10.77.0.1:2379]
  m2: {name: m2, peer_urls: [http://10.77.0.2:2380]}
  m3: {id: 0x69613aab7e17b22b, name: m3, peer_urls: [http://10.77.0.3:2380]}
  m1.2: {id: 0x69d88a3f5ae88b6f, name: m1, peer_urls: [http://10.77.0.1:2380]}
  m2.2: {id: 0x79c4fb063b06262a, name: m2, peer_urls: [http://10.77.0.2:2380]}
  m3.2: {name: m3, peer_urls: [http://10.77.0.3:2380]}
  m2.3:
    id: 0x82898531417f15f
    name: m2
    peer_urls: [http://10.77.0.2:2380]
    client_urls: [http://10.77.0.2:2379]
  m3.3:
    id: 0x7df022288725bde0
    name: m3
    peer_urls: [http://10.77.0.3:2380]
    client_urls: [http://10.77.0.3:2379]
commands:
  - diagnose: m1
    observed:
      self:
        member: m1
        reach: has-leader
        cluster_id: 0xfb2a1dda88565b
        members: [m1]
        is_leader: true
        reads: yes
      others:
        - member: m2
          reach: alive
          reason: did not confirm a leader in time
          cluster_id: 0xfb2a1dda88565b
          members: [m3, m1.2, m2.2]
        - {member: m3.2, reach: unreachable, reason: no response within 2 s}
      data:
        state: present
        cluster_id: 0xfb2a1dda88565b
        version: 3006
        oldest_version: 3006
        size: 81920
        has_current_members: true
        is_database_checked: true
        summary:
          label: /var/lib/etcd
          cluster_id: 0xfb2a1dda88565b
          member_id: 0x69d88a3f5ae88b6f
          member_name: m1
          cluster_version: 3.6.0
          has_log: true
          is_log_intact: true
          term: 3
          last_term: 3
          last_index: 90
          commit: 89
          terms:
            - {term: 1, first: 1, last: 3}
            - {term: 2, first: 4, last: 69}
            - {term: 2, first: 70, last: 71, leads_alone: true, writes_since: 17}
            - {term: 3, first: 72, last: 90}
          has_backend: true
          consistent_index: 90
          revision: 79
          samples: {8-16/8: 1, 20-48/4: 1, 50-64/2: 1, 65-79: 1}
          alone: true
      process: {is_running: true, age: 7}
      configuration:
        name: m1
        file: /etc/systemd/system/etcd.service
        version: 3006
        quota: 2147483648
        remove_force_flag:
          - {sentence: remove --force-new-cluster in /etc/systemd/system/etcd.service}
      log: {command: tail -n 50 /var/log/etcd.log, lines: [" is starting a new election at term 2"]}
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
        renew:
          - {sentence: "renew the certificates on every member, with the tool that issued them"}
        rejoin: [{command: etcd-rescue rejoin /var/lib/etcd, action: rejoin}]
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - {command: etcdctl compact --physical 79 --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl defrag --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl alarm disarm, place: {kind: here}}
      checked: [database, WAL, alarms, free space, configuration, certificates, other members,
                reads, "etcd's log"]
    advice: {cause: force-flag-left}
    apply: members-answer
    prints: |
      etcd on m1 will remove all other members at its next start.
      evidence  --force-new-cluster is still set, and it takes effect at every start
      cluster   m1 is the only member
      next      remove --force-new-cluster in /etc/systemd/system/etcd.service
  - diagnose: m2
    like: m1
    observed:
      self:
        member: m2.2
        reach: not-probed
        cluster_id: 0
        members: []
        is_leader: false
        reads: unknown
      others:
        - {member: m3, reach: unreachable, reason: unreachable from here}
        - member: m1.2
          reach: has-leader
          cluster_id: 0xfb2a1dda88565b
          members: [m1]
          is_leader: true
          reads: yes
          cluster: {alarms: [], db_size: 81920, version: 3006, needs_login: no}
          revision: 79
          hash: {revision: 79, hash: 1431625974}
      data:
        version: 3005
        oldest_version: 3005
        size: 36864
        summary:
          member_id: 0x79c4fb063b06262a
          member_name: m2
          cluster_version: ""
          server_version: 3.6.18
          term: 1
          last_term: 1
          last_index: 3
          commit: 3
          terms: [{term: 1, first: 1, last: 3}]
          consistent_index: 3
          revision: 1
          samples: {}
          alone: false
      process: {is_running: false, age: none, is_connected: no}
      configuration: {name: m2, remove_force_flag: []}
      site:
        quota: 2147483648
        free_bytes: 420343808
        max_learners: 1
        advertised_peer_urls: [http://10.77.0.2:2380]
        listen_peer_urls: [http://10.77.0.2:2380]
        listens_on: {http://10.77.0.2:2380: yes}
      log:
        lines: [the member has been permanently removed from the cluster]
        last_fatal: "listener failed: server is stopping"
        keeps_restarting: true
      commands:
        etcdctl_of_leader: etcdctl
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - {command: etcdctl defrag --command-timeout=10m, place: {kind: here}}
          - {sentence: run the same defrag, place: {kind: member, name: m1}}
          - {command: etcdctl alarm disarm, place: {kind: here}}
      checked: [database, WAL, alarms, free space, configuration, certificates, other members,
                "etcd's log"]
    advice: {cause: member-removed, next: [rejoin]}
    apply: members-answer
    prints: |
      etcd on m2 cannot start: this member was removed from its cluster.
      evidence  member 79c4fb063b06262a is no longer in the member list (etcd logs
                "the member has been permanently removed from the cluster")
      cluster   m1 is running and has a leader; m3: unreachable from here
      next      etcd-rescue rejoin /var/lib/etcd
  - diagnose: m1/2
    like: m1
    observed:
      self: {members: [m2.3, m1, m3.3], revision: 82, hash: {revision: 82, hash: 3964110474}}
      others:
        - member: m2.3
          reach: has-leader
          cluster_id: 0xfb2a1dda88565b
          members: [m2.3, m1, m3.3]
          reads: yes
          revision: 82
          hash: {revision: 82, hash: 3964110474}
        - member: m3.3
          reach: has-leader
          cluster_id: 0xfb2a1dda88565b
          members: [m2.3, m1, m3.3]
          reads: yes
          revision: 82
          hash: {revision: 82, hash: 3964110474}
      data:
        summary:
          last_index: 108
          commit: 107
          terms:
            - {term: 1, first: 1, last: 3}
            - {term: 2, first: 4, last: 69}
            - {term: 2, first: 70, last: 71, leads_alone: true, writes_since: 20}
            - {term: 3, first: 72, last: 108}
          consistent_index: 108
          revision: 82
          samples: {8-16/8: 1, 20-52/4: 1, 54-66/2: 1, 67-82: 1}
          alone: false
      process: {age: 37, is_connected: yes}
      configuration: {remove_force_flag: []}
      site:
        quota: 2147483648
        free_bytes: 356343808
        max_learners: 1
        advertised_peer_urls: [http://10.77.0.1:2380]
        listen_peer_urls: [http://10.77.0.1:2380]
        listens_on: {http://10.77.0.1:2380: yes}
        forces_new_cluster:
          reason: etcd is configured with --force-new-cluster, so it would leave the cluster
          cure: [{sentence: "remove --force-new-cluster in process 22, and restart etcd"}]
      commands:
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - {command: etcdctl compact --physical 82 --command-timeout=10m, place: {kind: here}}
          - command: etcdctl defrag --endpoints=127.0.0.1:2379,http://10.77.0.2:2379,http://10.77.0.3:2379 --command-timeout=10m
            place: {kind: here}
          - {command: etcdctl alarm disarm, place: {kind: here}}
      checked: [database, WAL, alarms, free space, configuration, certificates, other members,
                reads, hashes, "etcd's log"]
    advice: {cause: healthy, next: [nothing]}
    apply: in-use
    prints: |
      etcd on m1 is healthy.
      cluster   m2 and m3 are running and have a leader
      checked   hash compared with m2 and m3
      next      nothing to do
