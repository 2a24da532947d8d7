about: Quorum is lost while rejoin waits at its prompt.
scene: outages/others-lost-at-rejoin-prompt
members:
  m1:
    id: 0x69d88a3f5ae88b6f
    name: m1
    peer_urls: [http://10.77.0.1:2380]
    client_urls: [http://10.77.0.1:2379]
  m3:
    id: 0x69613aab7e17b22b
    name: m3
    peer_urls: [http://10.77.0.3:2380]
    client_urls: [http://10.77.0.3:2379]
  m2:
    id: 0x79c4fb063b06262a
    name: m2
    peer_urls: [http://10.77.0.2:2380]
    client_urls: [http://10.77.0.2:2379]
  m3.2:
    id: 0x15f820da8bf3636e
    name: m3
    peer_urls: [http://10.77.0.3:2380]
    client_urls: [http://10.77.0.3:2379]
  m2.2:
    id: 0x40888ee93fa3f6c4
    name: m2
    peer_urls: [http://10.77.0.2:2380]
    client_urls: [http://10.77.0.2:2379]
commands:
  - diagnose: m1
    observed:
      self: {member: m1}
      others:
        - member: m3
          reach: has-leader
          cluster_id: 0xfb2a1dda88565b
          members: [m3, m1, m2]
          is_leader: true
          reads: yes
          cluster: {alarms: [], db_size: 81920, version: 3005, needs_login: no}
          revision: 78
          hash: {revision: 62, hash: 2971739519}
        - member: m2
          reach: has-leader
          cluster_id: 0xfb2a1dda88565b
          members: [m3, m1, m2]
          reads: yes
          cluster: {alarms: [], db_size: 81920, version: 3005, needs_login: no}
          revision: 78
          hash: {revision: 62, hash: 2971739519}
      data:
        state: present
        cluster_id: 0xfb2a1dda88565b
        version: 3005
        oldest_version: 3005
        size: 86016
        has_current_members: true
        is_database_checked: true
        corruption: {database: "page 3: the page has the wrong page ID 0 in its header"}
        summary:
          label: /var/lib/etcd
          cluster_id: 0xfb2a1dda88565b
          member_id: 0x69d88a3f5ae88b6f
          member_name: m1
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
          damage: ["backend-damaged: the database is corrupt: page 3 is corrupt"]
      process: {is_connected: no}
      configuration: {name: m1, file: /etc/systemd/system/etcd.service, version: 3005,
                      quota: 2147483648}
      site:
        quota: 2147483648
        free_bytes: 356343808
        max_learners: 1
        advertised_peer_urls: [http://10.77.0.1:2380]
        listen_peer_urls: [http://10.77.0.1:2380]
        listens_on: {http://10.77.0.1:2380: yes}
      log:
        command: tail -n 50 /var/log/etcd.log
        lines: ["assertion failed: Page expected to be: 3, but self identifies as 0"]
        last_fatal: "panic: assertion failed: Page expected to be: 3, but self identifies as 0"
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
          - command: etcdctl defrag --endpoints=127.0.0.1:2379,http://10.77.0.3:2379,http://10.77.0.2:2379 --command-timeout=10m
            place: {kind: here}
          - {command: etcdctl alarm disarm, place: {kind: here}}
      checked: [database, WAL, alarms, free space, configuration, certificates, other members,
                "etcd's log"]
    advice: {cause: database-corrupt, next: [rejoin]}
    apply: members-answer
    prints: |
      etcd on m1 cannot start: its database is corrupt.
      evidence  page 3: the page has the wrong page ID 0 in its header (etcd logs
                "assertion failed: Page expected to be: 3, but self identifies as 0")
      cluster   m2 and m3 are running and have a leader
      next      etcd-rescue rejoin /var/lib/etcd
  - diagnose: m1/2
    like: m1
    observed:
      others:
        - {member: m3, reach: unreachable, reason: no response within 2 s}
        - {member: m2, reach: unreachable, reason: no response within 2 s}
      data: {summary: {repair_loss: 0}, repair: {is_possible: yes}}
      site:
        quota: none
        free_bytes: none
        max_learners: none
        advertised_peer_urls: []
        listen_peer_urls: []
        listens_on: {}
      log: {keeps_restarting: true}
      commands:
        etcdctl_of_leader: ""
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - {command: etcdctl compact --physical 62 --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl defrag --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl alarm disarm, place: {kind: here}}
    advice: {cause: database-corrupt, next: [apply]}
    apply: allowed
    prints: |
      etcd on m1 cannot start: its database is corrupt.
      evidence  page 3: the page has the wrong page ID 0 in its header (etcd logs
                "assertion failed: Page expected to be: 3, but self identifies as 0")
      cluster   m2 and m3: no response within 2 s
      data      term 2, index 69; a repair would lose nothing on this disk
      also      etcd on m1 is not running, and would have no quorum if it were
                started.
      note      if m2 and m3 can be started, do that instead; if they are running,
                check the network
      question  are m2 and m3 switched off, or lost for good?
      next      etcd-rescue apply /var/lib/etcd
  - diagnose: m3
    like: m1
    observed:
      self:
        member: m3.2
        reach: has-leader
        cluster_id: 0xfb2a1dda88565b
        members: [m3.2, m2.2, m1]
        reads: yes
        revision: 8693000000068
        hash: {revision: 8693000000068, compact_revision: 8693000000062, hash: 643922724}
      others:
        - member: m2.2
          reach: has-leader
          cluster_id: 0xfb2a1dda88565b
          members: [m3.2, m2.2, m1]
          reads: yes
          revision: 8693000000068
          hash: {revision: 8693000000068, compact_revision: 8693000000062, hash: 643922724}
        - member: m1
          reach: has-leader
          cluster_id: 0xfb2a1dda88565b
          members: [m3.2, m2.2, m1]
          is_leader: true
          reads: yes
          revision: 8693000000068
          hash: {revision: 8693000000068, compact_revision: 8693000000062, hash: 643922724}
      data:
        size: 98304
        corruption: {database: ""}
        summary:
          member_id: 0x15f820da8bf3636e
          member_name: m3
          term: 86930001
          last_term: 86930001
          last_index: 94
          commit: 93
          terms: [{term: 86930001, first: 82, last: 94}]
          consistent_index: 94
          revision: 8693000000068
          compact_revision: 8693000000062
          samples: {16-24/4: 1, 32-38/6: 1, 40-44/2: 1, 48-52/2: 1, 53-62: 1,
                    8693000000063-8693000000068: 1}
          bumps: [{from: 62, to: 8693000000062}]
          damage: []
      process: {is_running: true, age: 11, is_connected: yes}
      configuration: {name: m3}
      site:
        free_bytes: 436998144
        advertised_peer_urls: [http://10.77.0.3:2380]
        listen_peer_urls: [http://10.77.0.3:2380]
        listens_on: {http://10.77.0.3:2380: yes}
      log: {lines: ["etcdserver: request timed out"], last_fatal: ""}
      commands:
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - command: etcdctl compact --physical 8693000000068 --command-timeout=10m
            place: {kind: here}
          - command: etcdctl defrag --endpoints=127.0.0.1:2379,http://10.77.0.2:2379,http://10.77.0.1:2379 --command-timeout=10m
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
