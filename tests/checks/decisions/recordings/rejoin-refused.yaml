about: A learner that never started must be removed before another member can rejoin.
scene: outages/rejoin-refused
members:
  m2:
    id: 0x79c4fb063b06262a
    name: m2
    peer_urls: [http://10.77.0.2:2380]
    client_urls: [http://10.77.0.2:2379]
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
  unnamed: {id: 0x6e17fceaf1d8bf4c, peer_urls: [http://10.77.0.101:2380], is_learner: true}
  m2.2:
    id: 0xeaa3dddd93444fbe
    name: m2
    peer_urls: [http://10.77.0.2:2380]
    client_urls: [http://10.77.0.2:2379]
commands:
  - diagnose: m2
    observed:
      self: {member: m2}
      others:
        - member: m3
          reach: has-leader
          cluster_id: 0xfb2a1dda88565b
          members: [m3, m1, unnamed, m2]
          reads: yes
          cluster: {alarms: [], db_size: 86016, version: 3006, needs_login: no}
          revision: 93
          hash: {revision: 77, hash: 2382961485}
        - member: m1
          reach: has-leader
          cluster_id: 0xfb2a1dda88565b
          members: [m3, m1, unnamed, m2]
          is_leader: true
          reads: yes
          cluster: {alarms: [], db_size: 86016, version: 3006, needs_login: no}
          revision: 93
          hash: {revision: 77, hash: 2382961485}
        - {member: unnamed, reach: unreachable, reason: no response within 2 s}
      data:
        state: present
        cluster_id: 0xfb2a1dda88565b
        version: 3006
        oldest_version: 3006
        size: 94208
        has_current_members: true
        is_database_checked: true
        corruption: {database: "page 4: the page has the wrong page ID 0 in its header"}
        summary:
          label: /var/lib/etcd
          cluster_id: 0xfb2a1dda88565b
          member_id: 0x79c4fb063b06262a
          member_name: m2
          cluster_version: 3.6.0
          server_version: 3.6.18
          has_log: true
          is_log_intact: true
          term: 3
          last_term: 3
          last_index: 86
          commit: 86
          terms:
            - {term: 1, first: 1, last: 3}
            - {term: 2, first: 4, last: 5}
            - {term: 3, first: 6, last: 86}
          has_backend: true
          consistent_index: 86
          revision: 77
          samples: {8-16/8: 1, 20-44/4: 1, 46-62/2: 1, 63-77: 1}
          damage: ["backend-damaged: the database is corrupt: page 4 is corrupt"]
      process: {is_connected: no}
      configuration: {name: m2, file: /etc/systemd/system/etcd.service, version: 3006,
                      quota: 2147483648}
      site:
        quota: 2147483648
        free_bytes: 356343808
        max_learners: 1
        advertised_peer_urls: [http://10.77.0.2:2380]
        listen_peer_urls: [http://10.77.0.2:2380]
        listens_on: {http://10.77.0.2:2380: yes}
      log:
        command: tail -n 50 /var/log/etcd.log
        lines: ["assertion failed: Page expected to be: 4, but self identifies as 0"]
        last_fatal: "panic: assertion failed: Page expected to be: 4, but self identifies as 0"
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
          - {command: etcdctl compact --physical 77 --command-timeout=10m, place: {kind: here}}
          - command: etcdctl defrag --endpoints=127.0.0.1:2379,http://10.77.0.3:2379,http://10.77.0.1:2379 --command-timeout=10m
            place: {kind: here}
          - {command: etcdctl alarm disarm, place: {kind: here}}
      checked: [database, WAL, alarms, free space, configuration, certificates, other members,
                "etcd's log"]
    advice: {cause: database-corrupt, next: [remove-member]}
    apply: members-answer
    prints: |
      etcd on m2 cannot start: its database is corrupt.
      evidence  page 4: the page has the wrong page ID 0 in its header (etcd logs
                "assertion failed: Page expected to be: 4, but self identifies as 0")
      cluster   m1 and m3 are running and have a leader; http://10.77.0.101:2380: no
                response within 2 s; http://10.77.0.101:2380 is a learner
      note      rejoin: the learner http://10.77.0.101:2380 was added and has never
                started, so etcd accepts no further learner
      next      unless http://10.77.0.101:2380 is joining right now, remove it:
                on m1: etcdctl member remove 6e17fceaf1d8bf4c
  - diagnose: m3
    like: m2
    observed:
      self:
        member: m3
        reach: has-leader
        cluster_id: 0xfb2a1dda88565b
        members: [m3, m1, m2]
        reads: yes
        revision: 94
        hash: {revision: 94, hash: 3347847749}
      others:
        - member: m1
          reach: has-leader
          cluster_id: 0xfb2a1dda88565b
          members: [m3, m1, m2]
          is_leader: true
          reads: yes
          cluster: {alarms: [], db_size: 86016, version: 3006, needs_login: no}
          revision: 94
          hash: {revision: 94, hash: 3347847749}
        - {member: m2, reach: down, reason: connection refused}
      data:
        size: 86016
        corruption: {database: ""}
        summary:
          member_id: 0x69613aab7e17b22b
          member_name: m3
          server_version: ""
          last_index: 104
          commit: 103
          terms:
            - {term: 1, first: 1, last: 3}
            - {term: 2, first: 4, last: 5}
            - {term: 3, first: 6, last: 104}
          consistent_index: 104
          revision: 94
          samples: {8-32/8: 1, 36-64/4: 1, 66-78/2: 1, 79-94: 1}
          damage: []
      process: {is_running: true, age: 19, is_connected: yes}
      configuration: {name: m3}
      site:
        free_bytes: 373014528
        advertised_peer_urls: [http://10.77.0.3:2380]
        listen_peer_urls: [http://10.77.0.3:2380]
        listens_on: {http://10.77.0.3:2380: yes}
      log:
        lines:
          - " lost leader 69d88a3f5ae88b6f at term 3"
          - prober detected unhealthy status
          - lost TCP streaming connection with remote peer
        last_fatal: ""
      commands:
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - {command: etcdctl compact --physical 94 --command-timeout=10m, place: {kind: here}}
          - command: etcdctl defrag --endpoints=127.0.0.1:2379,http://10.77.0.1:2379 --command-timeout=10m
            place: {kind: here}
          - {command: etcdctl alarm disarm, place: {kind: here}}
      checked: [database, WAL, alarms, free space, configuration, certificates, other members,
                reads, "etcd's log"]
      unchecked: [hashes]
    advice: {cause: member-down, next: [diagnose]}
    apply: in-use
    prints: |
      etcd on m3 works, but its cluster has lost redundancy: m2 is down.
      evidence  2 of 3 voting members are available, and quorum requires 2 (etcd logs
                "lost TCP streaming connection with remote peer")
      cluster   m1 is running and has a leader; m2: connection refused
      checked   hash compared with m1, but not with m2
      next      on m2: etcd-rescue diagnose
  - diagnose: m2/2
    like: m2
    observed:
      others:
        - member: m3
          reach: has-leader
          cluster_id: 0xfb2a1dda88565b
          members: [m3, m1, m2]
          reads: yes
          cluster: {alarms: [], db_size: 86016, version: 3006, needs_login: no}
          revision: 94
          hash: {revision: 77, hash: 2382961485}
        - member: m1
          reach: has-leader
          cluster_id: 0xfb2a1dda88565b
          members: [m3, m1, m2]
          is_leader: true
          reads: yes
          cluster: {alarms: [], db_size: 86016, version: 3006, needs_login: no}
          revision: 94
          hash: {revision: 77, hash: 2382961485}
        - {member: unnamed, reach: unreachable, reason: no response within 2 s}
      log: {keeps_restarting: true}
    advice: {cause: database-corrupt, next: [rejoin]}
    apply: members-answer
    prints: |
      etcd on m2 cannot start: its database is corrupt.
      evidence  page 4: the page has the wrong page ID 0 in its header (etcd logs
                "assertion failed: Page expected to be: 4, but self identifies as 0")
      cluster   m1 and m3 are running and have a leader; http://10.77.0.101:2380: no
                response within 2 s; http://10.77.0.101:2380 is a learner
      next      etcd-rescue rejoin /var/lib/etcd
  - diagnose: m1
    like: m3
    observed:
      self:
        member: m1
        members: [m3, m1, m2.2]
        is_leader: true
        revision: 95
        hash: {revision: 95, hash: 3222997663}
      others:
        - member: m3
          reach: has-leader
          cluster_id: 0xfb2a1dda88565b
          members: [m3, m1, m2.2]
          reads: yes
          revision: 95
          hash: {revision: 95, hash: 3222997663}
        - member: m2.2
          reach: has-leader
          cluster_id: 0xfb2a1dda88565b
          members: [m3, m1, m2.2]
          reads: yes
          revision: 95
          hash: {revision: 95, hash: 3222997663}
      data:
        summary:
          member_id: 0x69d88a3f5ae88b6f
          member_name: m1
          last_index: 114
          commit: 113
          terms:
            - {term: 1, first: 1, last: 3}
            - {term: 2, first: 4, last: 5}
            - {term: 3, first: 6, last: 114}
          consistent_index: 114
          revision: 95
          samples: {8-32/8: 1, 36-64/4: 1, 66-80/2: 1, 81-95: 1}
      process: {age: 40}
      configuration: {name: m1}
      site:
        advertised_peer_urls: [http://10.77.0.1:2380]
        listen_peer_urls: [http://10.77.0.1:2380]
        listens_on: {http://10.77.0.1:2380: yes}
      log:
        lines:
          - " lost leader 69d88a3f5ae88b6f at term 2"
          - " is starting a new election at term 2"
          - prober detected unhealthy status
          - lost TCP streaming connection with remote peer
      commands:
        etcdctl_of_leader: ""
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - {command: etcdctl compact --physical 95 --command-timeout=10m, place: {kind: here}}
          - command: etcdctl defrag --endpoints=127.0.0.1:2379,http://10.77.0.3:2379,http://10.77.0.2:2379 --command-timeout=10m
            place: {kind: here}
          - {command: etcdctl alarm disarm, place: {kind: here}}
      checked: [database, WAL, alarms, free space, configuration, certificates, other members,
                reads, hashes, "etcd's log"]
      unchecked: []
    advice: {cause: healthy, next: [nothing]}
    apply: in-use
    prints: |
      etcd on m1 is healthy.
      cluster   m2 and m3 are running and have a leader
      checked   hash compared with m2 and m3
      next      nothing to do
