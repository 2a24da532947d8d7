about: apply ran on a member that was only cut off.
scene: outages/partition-ends-after-apply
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
commands:
  - diagnose: m1
    observed:
      self: {member: m1}
      others:
        - member: m2
          reach: has-leader
          cluster_id: 0xfb2a1dda88565b
          members: [m3, m1, m2.2]
          is_leader: true
          reads: yes
          cluster: {alarms: [], db_size: 86016, version: 3005, needs_login: no}
          revision: 108
        - member: m3.2
          reach: has-leader
          cluster_id: 0xfb2a1dda88565b
          members: [m3, m1, m2.2]
          reads: yes
          cluster: {alarms: [], db_size: 86016, version: 3005, needs_login: no}
          revision: 108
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
          member_id: 0x69d88a3f5ae88b6f
          member_name: m1
          cluster_version: 3.5.0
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
      configuration: {name: m1, file: /etc/systemd/system/etcd.service, version: 3005,
                      quota: 2147483648}
      site:
        quota: 2147483648
        free_bytes: 436957184
        max_learners: 1
        advertised_peer_urls: [http://10.77.0.1:2380]
        listen_peer_urls: [http://10.77.0.1:2380]
        listens_on: {http://10.77.0.1:2380: yes}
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
          - {command: etcdctl defrag --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl alarm disarm, place: {kind: here}}
      checked: [database, WAL, alarms, free space, configuration, certificates, other members,
                "etcd's log"]
    advice: {cause: removed-member-returned, next: [stop, undo, diagnose]}
    apply: members-answer
    prints: |
      m2 and m3, which the rescue of m1 has removed, are back.
      evidence  this disk has 61 writes, and m2 has 107 writes
      cluster   m2 and m3 run as a separate cluster
      also      etcd on m1 has a cluster of its own, with the same cluster ID as m2
                and m3.
      note      do not start this data: it would make m2 and m3 exit
      next      systemctl stop etcd  # stop etcd
                etcd-rescue undo /var/lib/etcd
                etcd-rescue diagnose /var/lib/etcd
  - diagnose: m1/2
    like: m1
    observed:
      self: {hash: {revision: 62, hash: 2971739519}}
      others:
        - member: m3
          reach: has-leader
          cluster_id: 0xfb2a1dda88565b
          members: [m3, m1, m2.2]
          reads: yes
          cluster: {alarms: [], db_size: 86016, version: 3005, needs_login: no}
          revision: 109
          hash: {revision: 62, hash: 2971739519}
        - member: m2.2
          reach: has-leader
          cluster_id: 0xfb2a1dda88565b
          members: [m3, m1, m2.2]
          is_leader: true
          reads: yes
          cluster: {alarms: [], db_size: 90112, version: 3005, needs_login: no}
          revision: 109
          hash: {revision: 62, hash: 2971739519}
      data:
        summary:
          term: 2
          last_term: 2
          last_index: 69
          commit: 69
          terms: [{term: 1, first: 1, last: 3}, {term: 2, first: 4, last: 69}]
          revision: 62
          compact_revision: 0
          bumps: []
          alone: false
        can_undo: false
        removed_by_rescue: []
      site: {free_bytes: 437014528}
      log:
        lines:
          - " lost leader 69d88a3f5ae88b6f at term 2"
          - " is starting a new election at term 2"
          - prober detected unhealthy status
          - lost TCP streaming connection with remote peer
      commands:
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - {command: etcdctl compact --physical 62 --command-timeout=10m, place: {kind: here}}
          - command: etcdctl defrag --endpoints=127.0.0.1:2379,http://10.77.0.3:2379,http://10.77.0.2:2379 --command-timeout=10m
            place: {kind: here}
          - {command: etcdctl alarm disarm, place: {kind: here}}
    advice: {cause: stopped, next: [start]}
    apply: members-answer
    prints: |
      etcd on m1 is not running.
      evidence  no problem was found that would prevent etcd from starting
      cluster   m2 and m3 are running and have a leader
      checked   database structure, WAL, alarms, free space, configuration,
                certificates, other members, etcd's log
      note      if etcd exits again, replace this member:
                etcd-rescue rejoin /var/lib/etcd
      next      systemctl start etcd  # start etcd
  - diagnose: m2
    like: m1/2
    observed:
      self:
        member: m2.2
        reach: has-leader
        cluster_id: 0xfb2a1dda88565b
        members: [m3, m1, m2.2]
        is_leader: true
        reads: yes
        revision: 110
        hash: {revision: 110, hash: 879284875}
      others:
        - member: m3
          reach: has-leader
          cluster_id: 0xfb2a1dda88565b
          members: [m3, m1, m2.2]
          reads: yes
          revision: 110
          hash: {revision: 110, hash: 879284875}
        - member: m1
          reach: has-leader
          cluster_id: 0xfb2a1dda88565b
          members: [m3, m1, m2.2]
          reads: yes
          revision: 110
          hash: {revision: 110, hash: 879284875}
      data:
        size: 90112
        summary:
          member_id: 0x79c4fb063b06262a
          member_name: m2
          term: 3
          last_term: 3
          last_index: 119
          commit: 118
          terms:
            - {term: 1, first: 1, last: 3}
            - {term: 2, first: 4, last: 69}
            - {term: 3, first: 70, last: 119}
          consistent_index: 119
          revision: 110
          samples: {8-48/8: 1, 52-80/4: 1, 82-94/2: 1, 95-110: 1}
      process: {is_running: true, age: 22, is_connected: yes}
      configuration: {name: m2}
      site:
        free_bytes: 373014528
        advertised_peer_urls: [http://10.77.0.2:2380]
        listen_peer_urls: [http://10.77.0.2:2380]
        listens_on: {http://10.77.0.2:2380: yes}
      log:
        lines:
          - " is starting a new election at term 2"
          - " lost leader 69d88a3f5ae88b6f at term 2"
          - prober detected unhealthy status
          - lost TCP streaming connection with remote peer
      commands:
        etcdctl_of_leader: ""
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - {command: etcdctl compact --physical 110 --command-timeout=10m, place: {kind: here}}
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
