about: Two members start a new cluster with the old IDs, while the third has all the data.
scene: outages/diverged-healthy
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
  m3.2: {id: 0x69613aab7e17b22b, name: m3, peer_urls: [http://10.77.0.3:2380]}
  m2:
    id: 0x79c4fb063b06262a
    name: m2
    peer_urls: [http://10.77.0.2:2380]
    client_urls: [http://10.77.0.2:2379]
  m2.2:
    id: 0x91e8cec839676640
    name: m2
    peer_urls: [http://10.77.0.2:2380]
    client_urls: [http://10.77.0.2:2379]
  m1.2:
    id: 0xc3dbc53d4b803468
    name: m1
    peer_urls: [http://10.77.0.1:2380]
    client_urls: [http://10.77.0.1:2379]
commands:
  - diagnose: m3
    observed:
      self: {member: m3}
      others:
        - member: m1
          reach: has-leader
          cluster_id: 0xfb2a1dda88565b
          members: [m3.2, m1, m2]
          reads: yes
          cluster: {alarms: [], db_size: 45056, version: 3006, needs_login: no}
          revision: 17
        - member: m2
          reach: has-leader
          cluster_id: 0xfb2a1dda88565b
          members: [m3.2, m1, m2]
          is_leader: true
          reads: yes
          cluster: {alarms: [], db_size: 49152, version: 3006, needs_login: no}
          revision: 17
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
          member_id: 0x69613aab7e17b22b
          member_name: m3
          cluster_version: 3.6.0
          server_version: 3.6.18
          has_log: true
          is_log_intact: true
          term: 3
          last_term: 3
          last_index: 70
          commit: 69
          terms:
            - {term: 1, first: 1, last: 3}
            - {term: 2, first: 4, last: 11}
            - {term: 3, first: 12, last: 70}
          has_backend: true
          consistent_index: 70
          revision: 62
          samples: {4-32/4: 1, 34-46/2: 1, 47-62: 1}
          repair_loss: 0
        repair: {is_possible: yes}
      process: {is_connected: no}
      configuration: {name: m3, file: /etc/systemd/system/etcd.service, version: 3006,
                      quota: 2147483648}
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
    advice: {cause: members-diverged, next: [look, look, look, compare]}
    apply: members-answer
    prints: |
      m3 has writes that its cluster lacks.
      evidence  the other members were emptied or rolled back, and serve older data
                this disk has 61 writes, and m2 has 16 writes
      data      term 3, index 70; a repair would lose nothing on this disk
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
      self: {member: m1}
      others:
        - {member: m3.2, reach: down, reason: connection refused}
        - {member: m2, reach: down, reason: connection refused}
      data:
        size: 45056
        summary:
          member_id: 0x69d88a3f5ae88b6f
          member_name: m1
          cluster_version: 3.0.0
          term: 2
          last_term: 2
          last_index: 23
          commit: 23
          terms: [{term: 1, first: 1, last: 3}, {term: 2, first: 4, last: 23}]
          consistent_index: 23
          revision: 17
          samples: {2-3: 1, "4": 2, 5-7: 1, "8": 2, 9-11: 1, "12": 2, 13-15: 1, "16": 2, "17": 1}
      configuration: {name: m1}
      site:
        quota: none
        free_bytes: none
        max_learners: none
        advertised_peer_urls: []
        listen_peer_urls: []
        listens_on: {}
      log: {lines: [lost TCP streaming connection with remote peer]}
      commands:
        etcdctl_of_leader: ""
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - {command: etcdctl compact --physical 17 --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl defrag --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl alarm disarm, place: {kind: here}}
    advice: {cause: quorum-lost, next: [look, look, look, compare]}
    apply: allowed
    prints: |
      etcd on m1 is not running, and would have no quorum if it were started.
      evidence  1 of 3 voting members is available, and quorum requires 2
      cluster   m2 and m3: connection refused
      data      term 2, index 23; a repair would lose nothing on this disk
      note      if quorum is lost for good, stop etcd on m2 and m3 and recover the
                best copy
      next      on m2: etcd-rescue diagnose --json > m2.json
                on m3: etcd-rescue diagnose --json > m3.json
                here:  etcd-rescue diagnose /var/lib/etcd --json > m1.json
                copy the files to this machine, then compare them:
                here:  etcd-rescue compare m2.json m3.json m1.json
  - diagnose: m2
    like: m1
    observed:
      self: {member: m2}
      others:
        - {member: m3.2, reach: down, reason: connection refused}
        - {member: m1, reach: down, reason: connection refused}
      data: {size: 49152, summary: {member_id: 0x79c4fb063b06262a, member_name: m2}}
      configuration: {name: m2}
      log:
        lines:
          - " is starting a new election at term 1"
          - lost TCP streaming connection with remote peer
    advice: {cause: quorum-lost, next: [look, look, look, compare]}
    apply: allowed
    prints: |
      etcd on m2 is not running, and would have no quorum if it were started.
      evidence  1 of 3 voting members is available, and quorum requires 2 (etcd logs
                "is starting a new election at term 1")
      cluster   m1 and m3: connection refused
      data      term 2, index 23; a repair would lose nothing on this disk
      note      if quorum is lost for good, stop etcd on m1 and m3 and recover the
                best copy
      next      on m1: etcd-rescue diagnose --json > m1.json
                on m3: etcd-rescue diagnose --json > m3.json
                here:  etcd-rescue diagnose /var/lib/etcd --json > m2.json
                copy the files to this machine, then compare them:
                here:  etcd-rescue compare m1.json m3.json m2.json
  - diagnose: m3/2
    like: m3
    observed:
      others:
        - {member: m1, reach: down, reason: connection refused}
        - {member: m2, reach: down, reason: connection refused}
      site:
        quota: none
        free_bytes: none
        max_learners: none
        advertised_peer_urls: []
        listen_peer_urls: []
        listens_on: {}
      commands:
        etcdctl_of_leader: ""
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - {command: etcdctl compact --physical 62 --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl defrag --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl alarm disarm, place: {kind: here}}
    advice: {cause: quorum-lost, next: [look, look, look, compare]}
    apply: allowed
    prints: |
      etcd on m3 is not running, and would have no quorum if it were started.
      evidence  1 of 3 voting members is available, and quorum requires 2
      cluster   m1 and m2: connection refused
      data      term 3, index 70; a repair would lose nothing on this disk
      note      if quorum is lost for good, stop etcd on m1 and m2 and recover the
                best copy
      next      on m1: etcd-rescue diagnose --json > m1.json
                on m2: etcd-rescue diagnose --json > m2.json
                here:  etcd-rescue diagnose /var/lib/etcd --json > m3.json
                copy the files to this machine, then compare them:
                here:  etcd-rescue compare m1.json m2.json m3.json
  - compare: [m1, m2, m3/2]
    advice: {keep: m3, next: [compare, stop, stop, apply, diagnose]}
    prints: |
      Only one of these histories can be kept, and you have to choose.

      choice    m3
                last change unknown
                keeping m3 loses 14 to 16 writes that only m1 and m2 have

      choice    m1 and m2
                last change unknown
                keeping m1 loses 59 to 61 writes that only m3 has
  - diagnose: m3/3
    like: m3
    observed:
      self:
        reach: has-leader
        cluster_id: 0xfb2a1dda88565b
        members: [m3, m2.2, m1.2]
        is_leader: true
        reads: yes
        revision: 8693000000065
        hash: {revision: 8693000000065, compact_revision: 8693000000062, hash: 23874927}
      others:
        - member: m2.2
          reach: has-leader
          cluster_id: 0xfb2a1dda88565b
          members: [m3, m2.2, m1.2]
          reads: yes
          revision: 8693000000065
          hash: {revision: 8693000000065, compact_revision: 8693000000062, hash: 23874927}
        - member: m1.2
          reach: has-leader
          cluster_id: 0xfb2a1dda88565b
          members: [m3, m2.2, m1.2]
          reads: yes
          revision: 8693000000065
          hash: {revision: 8693000000065, compact_revision: 8693000000062, hash: 23874927}
      data:
        size: 81920
        summary:
          server_version: ""
          term: 86930001
          last_term: 86930001
          last_index: 95
          commit: 94
          terms:
            - {term: 1, first: 1, last: 3}
            - {term: 2, first: 4, last: 11}
            - {term: 3, first: 12, last: 70}
            - {term: 86930000, first: 71, last: 72, leads_alone: true, writes_since: 3}
            - {term: 86930001, first: 73, last: 95}
          consistent_index: 95
          revision: 8693000000065
          compact_revision: 8693000000062
          samples: {16-24/4: 1, 32-34/2: 1, 38-44/2: 1, 48-50/2: 1, 51-62: 1,
                    8693000000063-8693000000065: 1}
          bumps: [{from: 62, to: 8693000000062}]
          repair_loss: none
        repair: {is_possible: unknown}
      process: {is_running: true, age: 19, is_connected: yes}
      site: {free_bytes: 354213888}
      log: {lines: [" is starting a new election at term 86930000"]}
      commands:
        etcdctl_of_leader: ""
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - command: etcdctl compact --physical 8693000000065 --command-timeout=10m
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
      checked   database structure, WAL, alarms, free space, configuration,
                certificates, other members, reads, hashes, etcd's log
      next      nothing to do
