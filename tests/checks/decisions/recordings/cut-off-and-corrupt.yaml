about: A corrupt member is cut off from two that serve. It must not found a second cluster.
scene: outages/cut-off-and-corrupt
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
  m1.2:
    id: 0x58600fce118a6227
    name: m1
    peer_urls: [http://10.77.0.1:2380]
    client_urls: [http://10.77.0.1:2379]
commands:
  - diagnose: m1
    observed:
      self: {member: m1, reach: down, reason: connection refused, is_on_this_machine: true}
      others:
        - {member: m3, reach: unreachable, reason: no response within 2 s}
        - {member: m2, reach: unreachable, reason: no response within 2 s}
      data:
        state: present
        cluster_id: 0xfb2a1dda88565b
        version: 3005
        oldest_version: 3005
        size: 73728
        has_current_members: true
        is_database_checked: true
        corruption: {database: "page 7: the page has the wrong page ID 0 in its header"}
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
          repair_loss: 0
          damage: ["backend-damaged: the database is corrupt: page 7 is corrupt"]
        repair: {is_possible: yes}
      process: {is_running: true, age: 0, is_connected: no}
      configuration: {name: m1, file: /etc/systemd/system/etcd.service, version: 3005,
                      quota: 2147483648}
      log:
        command: tail -n 50 /var/log/etcd.log
        lines: ["assertion failed: Page expected to be: 7, but self identifies as 0"]
        last_fatal: "panic: assertion failed: Page expected to be: 7, but self identifies as 0"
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
          - {command: etcdctl compact --physical 62 --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl defrag --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl alarm disarm, place: {kind: here}}
      checked: [database, WAL, alarms, free space, configuration, certificates, other members,
                "etcd's log"]
    advice: {cause: database-corrupt, next: [apply]}
    apply: allowed
    prints: |
      etcd on m1 cannot start: its database is corrupt.
      evidence  page 7: the page has the wrong page ID 0 in its header (etcd logs
                "assertion failed: Page expected to be: 7, but self identifies as 0")
      cluster   m2 and m3: no response within 2 s
      data      term 2, index 69; a repair would lose nothing on this disk
      also      etcd on m1 has lost quorum.
      note      if m2 and m3 can be started, do that instead; if they are running,
                check the network
      question  are m2 and m3 switched off, or lost for good?
      next      etcd-rescue apply /var/lib/etcd
  - diagnose: m1/2
    like: m1
    observed:
      self: {reach: not-probed, reason: "", is_on_this_machine: false}
      others:
        - member: m3
          reach: has-leader
          cluster_id: 0xfb2a1dda88565b
          members: [m3, m1, m2]
          is_leader: true
          reads: yes
          cluster: {alarms: [], db_size: 86016, version: 3005, needs_login: no}
          revision: 94
          hash: {revision: 62, hash: 2971739519}
        - member: m2
          reach: has-leader
          cluster_id: 0xfb2a1dda88565b
          members: [m3, m1, m2]
          reads: yes
          cluster: {alarms: [], db_size: 86016, version: 3005, needs_login: no}
          revision: 94
          hash: {revision: 62, hash: 2971739519}
      data: {size: 86016, summary: {repair_loss: none}, repair: {is_possible: unknown}}
      process: {is_running: false, age: none}
      site:
        quota: 2147483648
        free_bytes: 356343808
        max_learners: 1
        advertised_peer_urls: [http://10.77.0.1:2380]
        listen_peer_urls: [http://10.77.0.1:2380]
        listens_on: {http://10.77.0.1:2380: yes}
      log: {keeps_restarting: true}
      commands:
        etcdctl_of_leader: etcdctl
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - {command: etcdctl compact --physical 62 --command-timeout=10m, place: {kind: here}}
          - command: etcdctl defrag --endpoints=127.0.0.1:2379,http://10.77.0.3:2379,http://10.77.0.2:2379 --command-timeout=10m
            place: {kind: here}
          - {command: etcdctl alarm disarm, place: {kind: here}}
    advice: {cause: database-corrupt, next: [rejoin]}
    apply: members-answer
    prints: |
      etcd on m1 cannot start: its database is corrupt.
      evidence  page 7: the page has the wrong page ID 0 in its header (etcd logs
                "assertion failed: Page expected to be: 7, but self identifies as 0")
      cluster   m2 and m3 are running and have a leader
      next      etcd-rescue rejoin /var/lib/etcd
  - diagnose: m3
    like: m1/2
    observed:
      self:
        member: m3
        reach: has-leader
        cluster_id: 0xfb2a1dda88565b
        members: [m1.2, m3, m2]
        is_leader: true
        reads: yes
        revision: 95
        hash: {revision: 95, hash: 3222997663}
      others:
        - member: m1.2
          reach: has-leader
          cluster_id: 0xfb2a1dda88565b
          members: [m1.2, m3, m2]
          reads: yes
          revision: 95
          hash: {revision: 95, hash: 3222997663}
        - member: m2
          reach: has-leader
          cluster_id: 0xfb2a1dda88565b
          members: [m1.2, m3, m2]
          reads: yes
          revision: 95
          hash: {revision: 95, hash: 3222997663}
      data:
        corruption: {database: ""}
        summary:
          member_id: 0x69613aab7e17b22b
          member_name: m3
          term: 3
          last_term: 3
          last_index: 111
          commit: 110
          terms:
            - {term: 1, first: 1, last: 3}
            - {term: 2, first: 4, last: 69}
            - {term: 3, first: 70, last: 111}
          consistent_index: 111
          revision: 95
          samples: {8-32/8: 1, 36-64/4: 1, 66-80/2: 1, 81-95: 1}
          damage: []
      process: {is_running: true, age: 37, is_connected: yes}
      configuration: {name: m3}
      site:
        free_bytes: 373014528
        advertised_peer_urls: [http://10.77.0.3:2380]
        listen_peer_urls: [http://10.77.0.3:2380]
        listens_on: {http://10.77.0.3:2380: yes}
      log:
        lines:
          - " is starting a new election at term 2"
          - " lost leader 69d88a3f5ae88b6f at term 2"
          - lost TCP streaming connection with remote peer
        last_fatal: ""
        keeps_restarting: false
      commands:
        etcdctl_of_leader: ""
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - {command: etcdctl compact --physical 95 --command-timeout=10m, place: {kind: here}}
          - command: etcdctl defrag --endpoints=127.0.0.1:2379,http://10.77.0.1:2379,http://10.77.0.2:2379 --command-timeout=10m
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
