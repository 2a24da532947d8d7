about: A member with newer writes returns while undo is still possible.
scene: outages/better-member-back-before-start
members:
  m1:
    id: 0x69d88a3f5ae88b6f
    name: m1
    peer_urls: [http://10.77.0.1:2380]
    client_urls: [http://10.77.0.1:2379]
  m2: {name: m2, peer_urls: [http://10.77.0.2:2380]}
  m3:
    id: 0x69613aab7e17b22b
    name: m3
    peer_urls: [http://10.77.0.3:2380]
    client_urls: [http://10.77.0.3:2379]
  m2.2:
    id: 0x79c4fb063b06262a
    name: m2
    peer_urls: [http://10.77.0.2:2380]
    client_urls: [http://10.77.0.2:2379]
  m3.2: {name: m3, peer_urls: [http://10.77.0.3:2380]}
  m3.3: {name: m3, peer_urls: [http://10.77.0.3:2380], client_urls: [http://10.77.0.3:2379]}
  m2.3: {name: m2, peer_urls: [http://10.77.0.2:2380], client_urls: [http://10.77.0.2:2379]}
  m1.2: {name: m1, peer_urls: [http://10.77.0.1:2380]}
  m3.4:
    id: 0x140a335baeb5cf90
    name: m3
    peer_urls: [http://10.77.0.3:2380]
    client_urls: [http://10.77.0.3:2379]
commands:
  - diagnose: m1
    observed:
      self: {member: m1}
      others:
        - member: m2
          reach: alive
          reason: did not confirm a leader in time
          cluster_id: 0xfb2a1dda88565b
          members: [m3, m1, m2.2]
          revision: 77
        - {member: m3.2, reach: unreachable, reason: unreachable from here}
      data:
        state: present
        cluster_id: 0xfb2a1dda88565b
        version: 3006
        oldest_version: 3006
        size: 73728
        has_current_members: true
        is_database_checked: true
        summary:
          label: /var/lib/etcd
          cluster_id: 0xfb2a1dda88565b
          member_id: 0x69d88a3f5ae88b6f
          member_name: m1
          cluster_version: 3.6.0
          server_version: 3.6.18
          has_log: true
          is_log_intact: true
          term: 86930000
          last_term: 86930000
          last_index: 71
          commit: 71
          terms:
            - {term: 1, first: 1, last: 3}
            - {term: 2, first: 4, last: 69}
            - {term: 86930000, first: 70, last: 71, leads_alone: true, writes_since: 0}
          has_backend: true
          consistent_index: 69
          revision: 8693000000062
          compact_revision: 8693000000062
          samples: {4-32/4: 1, 34-46/2: 1, 47-62: 1}
          bumps: [{from: 62, to: 8693000000062}]
          alone: true
        can_undo: true
        removed_by_rescue: [m3.3, m2.3]
      process: {is_connected: no}
      configuration: {name: m1, file: /etc/systemd/system/etcd.service, version: 3006,
                      quota: 2147483648}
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
        renew:
          - {sentence: "renew the certificates on every member, with the tool that issued them"}
        rejoin: [{command: etcd-rescue rejoin /var/lib/etcd, action: rejoin}]
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - {command: etcdctl defrag --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl alarm disarm, place: {kind: here}}
      checked: [database, WAL, alarms, free space, configuration, certificates, other members,
                "etcd's log"]
    advice: {cause: removed-member-returned, next: [stop, undo, diagnose]}
    apply: members-answer
    prints: |
      m2, which the rescue of m1 has removed, is back.
      evidence  this disk has 61 writes, and m2 has 76 writes
      cluster   m2: running, but did not confirm a leader in time
      note      do not start this data: it would make m2 exit
      next      systemctl stop etcd  # stop etcd
                etcd-rescue undo /var/lib/etcd
                etcd-rescue diagnose /var/lib/etcd
  - diagnose: m1/2
    like: m1
    observed:
      self: {hash: {revision: 62, hash: 2971739519}}
      others:
        - {member: m3, reach: unreachable, reason: no response within 2 s}
        - member: m2.2
          reach: alive
          reason: did not confirm a leader in time
          cluster_id: 0xfb2a1dda88565b
          members: [m3, m1, m2.2]
          hash: {revision: 62, hash: 2971739519}
      data:
        summary:
          term: 2
          last_term: 2
          last_index: 69
          commit: 68
          terms: [{term: 1, first: 1, last: 3}, {term: 2, first: 4, last: 69}]
          revision: 62
          compact_revision: 0
          bumps: []
          repair_loss: 0
          alone: false
        repair: {is_possible: yes}
        can_undo: false
        removed_by_rescue: []
      log: {lines: [" is starting a new election at term 2"]}
      commands:
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - {command: etcdctl compact --physical 62 --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl defrag --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl alarm disarm, place: {kind: here}}
    advice: {cause: stopped, next: [start]}
    apply: members-answer
    prints: |
      etcd on m1 is not running.
      evidence  no problem was found that would prevent etcd from starting
      cluster   m2: running, but did not confirm a leader in time; m3: no response
                within 2 s
      data      term 2, index 69; a repair would lose nothing on this disk
      checked   database structure, WAL, alarms, free space, configuration,
                certificates, other members, etcd's log
      next      systemctl start etcd  # start etcd
  - diagnose: m3
    like: m1
    observed:
      self: {member: m3.2}
      others:
        - member: m1.2
          reach: has-leader
          cluster_id: 0xfb2a1dda88565b
          members: [m3, m1, m2.2]
          reads: yes
          cluster: {alarms: [], db_size: 81920, version: 3006, needs_login: no}
          revision: 79
        - member: m2
          reach: has-leader
          cluster_id: 0xfb2a1dda88565b
          members: [m3, m1, m2.2]
          is_leader: true
          reads: yes
          cluster: {alarms: [], db_size: 77824, version: 3006, needs_login: no}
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
          compact_revision: 0
          samples: {}
          bumps: []
          alone: false
        can_undo: false
        removed_by_rescue: []
      configuration: {name: m3}
      site:
        quota: 2147483648
        free_bytes: 501112832
        max_learners: 1
        advertised_peer_urls: [http://10.77.0.3:2380]
        listen_peer_urls: [http://10.77.0.3:2380]
        listens_on: {http://10.77.0.3:2380: yes}
      log:
        lines: [member 69613aab7e17b22b has already been bootstrapped]
        last_fatal: "discovery failed: member 69613aab7e17b22b has already been bootstrapped"
      commands: {etcdctl_of_leader: etcdctl}
    advice: {cause: member-emptied, next: [rejoin]}
    apply: members-answer
    prints: |
      etcd on m3 cannot start: its data directory is empty.
      evidence  this member has no WAL and no keys, but it belongs to an existing
                cluster (etcd logs "member 69613aab7e17b22b has already been
                bootstrapped")
      cluster   m1 and m2 are running and have a leader, so no data is at risk
      next      etcd-rescue rejoin /var/lib/etcd
  - diagnose: m2
    like: m1/2
    observed:
      self:
        member: m2.2
        reach: has-leader
        cluster_id: 0xfb2a1dda88565b
        members: [m3.4, m1, m2.2]
        is_leader: true
        reads: yes
        revision: 80
        hash: {revision: 80, hash: 284276068}
      others:
        - member: m3.4
          reach: has-leader
          cluster_id: 0xfb2a1dda88565b
          members: [m3.4, m1, m2.2]
          reads: yes
          revision: 80
          hash: {revision: 80, hash: 284276068}
        - member: m1
          reach: has-leader
          cluster_id: 0xfb2a1dda88565b
          members: [m3.4, m1, m2.2]
          reads: yes
          revision: 80
          hash: {revision: 80, hash: 284276068}
      data:
        size: 77824
        summary:
          member_id: 0x79c4fb063b06262a
          member_name: m2
          server_version: ""
          term: 4
          last_term: 4
          last_index: 99
          commit: 98
          terms:
            - {term: 1, first: 1, last: 3}
            - {term: 2, first: 4, last: 69}
            - {term: 3, first: 70, last: 85}
            - {term: 4, first: 86, last: 99}
          consistent_index: 99
          revision: 80
          samples: {8-16/8: 1, 20-48/4: 1, 50-64/2: 1, 65-80: 1}
          repair_loss: none
        repair: {is_possible: unknown}
      process: {is_running: true, age: 31, is_connected: yes}
      configuration: {name: m2}
      site:
        quota: 2147483648
        free_bytes: 356343808
        max_learners: 1
        advertised_peer_urls: [http://10.77.0.2:2380]
        listen_peer_urls: [http://10.77.0.2:2380]
        listens_on: {http://10.77.0.2:2380: yes}
      log:
        lines: [" is starting a new election at term 3", context deadline exceeded,
                prober detected unhealthy status]
      commands:
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - {command: etcdctl compact --physical 80 --command-timeout=10m, place: {kind: here}}
          - command: etcdctl defrag --endpoints=127.0.0.1:2379,http://10.77.0.3:2379,http://10.77.0.1:2379 --command-timeout=10m
            place: {kind: here}
          - {command: etcdctl alarm disarm, place: {kind: here}}
      checked: [database, WAL, alarms, free space, configuration, certificates, other members,
                reads, hashes, "etcd's log"]
    advice: {cause: healthy, next: [nothing]}
    apply: in-use
    prints: |
      etcd on m2 is healthy.
      cluster   m1 and m3 are running and have a leader
      checked   hash compared with m1 and m3
      next      nothing to do
