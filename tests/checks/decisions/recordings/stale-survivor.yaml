about: The intact member is stale, and the up-to-date one can be repaired.
scene: outages/stale-survivor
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
  m1.2:
    id: 0x89af245efbdb5eb8
    name: m1
    peer_urls: [http://10.77.0.1:2380]
    client_urls: [http://10.77.0.1:2379]
  m2.2:
    id: 0xdfe3afd0afa5c84d
    name: m2
    peer_urls: [http://10.77.0.2:2380]
    client_urls: [http://10.77.0.2:2379]
commands:
  - diagnose: m3
    observed:
      self: {member: m3}
      others:
        - {member: m1, reach: down, reason: connection refused}
        - {member: m2, reach: unreachable, reason: no response within 2 s}
      data:
        state: present
        cluster_id: 0xfb2a1dda88565b
        version: 3005
        oldest_version: 3005
        size: 86016
        has_current_members: true
        is_database_checked: true
        confirmed_values: the WAL confirms all values
        corruption: {database: "page 3: the page has the wrong page ID 0 in its header"}
        summary:
          label: /var/lib/etcd
          cluster_id: 0xfb2a1dda88565b
          member_id: 0x69613aab7e17b22b
          member_name: m3
          cluster_version: 3.5.0
          has_log: true
          is_log_intact: true
          term: 4
          last_term: 4
          last_index: 86
          commit: 85
          terms:
            - {term: 1, first: 1, last: 3}
            - {term: 2, first: 4, last: 11}
            - {term: 3, first: 12, last: 70}
            - {term: 4, first: 71, last: 86}
          entry_samples: {5-8/3: 1, 13-16/3: 1, 24-56/4: 1, 58-72/2: 1, 73-86: 1}
          origin: bootstrap
          has_logged_writes: true
          last_change: last change 2027-01-01 17:59 UTC (file time; copying can reset it)
          has_backend: true
          consistent_index: 86
          revision: 77
          samples: {8-16/8: 1, 20-44/4: 1, 46-62/2: 1, 63-77: 1}
          repair_loss: 0
          damage: ["backend-damaged: the database is corrupt: page 3 is invalid"]
          peer_urls: [http://10.77.0.3:2380]
          partner_urls: [http://10.77.0.1:2380, http://10.77.0.2:2380]
        repair: {is_possible: yes}
      process: {is_connected: no}
      configuration: {name: m3, file: /etc/systemd/system/etcd.service, version: 3005,
                      quota: 2147483648}
      log:
        command: tail -n 50 /var/log/etcd.log
        lines: ["assertion failed: Page expected to be: 3, but self identifies as 0"]
        last_fatal: "panic: assertion failed: Page expected to be: 3, but self identifies as 0"
        supervisor_command: journalctl -n 50 -u etcd
      commands:
        target: /var/lib/etcd
        directory: /var/lib/etcd
        start:
          - {sentence: start etcd, command: systemctl start etcd, action: start, is_one_line: true}
        stop: [{sentence: stop etcd, command: systemctl stop etcd, action: stop, is_one_line: true}]
        confirm_stop:
          - {command: etcd-rescue diagnose /var/lib/etcd --expect stopped, action: confirm}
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
          - {command: etcdctl compact --physical 77 --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl defrag --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl alarm disarm, place: {kind: here}}
      checked: [database, WAL, alarms, free space, configuration, certificates, other members,
                "etcd's log"]
    advice: {cause: database-corrupt, next: [look, look, compare]}
    apply: allowed
    prints: |
      etcd on m3 cannot start: its database is corrupt.
      evidence  page 3: the page has the wrong page ID 0 in its header (etcd logs
                "assertion failed: Page expected to be: 3, but self identifies as 0")
      cluster   m1: connection refused; m2: no response within 2 s
      data      term 4, index 86; a repair would lose nothing on this disk
      also      etcd on m3 is not running, and would have no quorum if it were
                started.
      note      if m2 is lost for good, stop etcd on m1 and recover the best copy
      next      on m1: etcd-rescue diagnose --json > m1.json
                here:  etcd-rescue diagnose /var/lib/etcd --json > m3.json
                copy the files to this machine, then compare them:
                here:  etcd-rescue compare m1.json m3.json
  - diagnose: m1
    like: m3
    observed:
      self: {member: m1}
      others:
        - {member: m3, reach: down, reason: connection refused}
        - {member: m2, reach: unreachable, reason: no response within 2 s}
      data:
        size: 73728
        corruption: {database: ""}
        summary:
          member_id: 0x69d88a3f5ae88b6f
          member_name: m1
          term: 3
          last_term: 3
          last_index: 70
          commit: 69
          terms:
            - {term: 1, first: 1, last: 3}
            - {term: 2, first: 4, last: 11}
            - {term: 3, first: 12, last: 70}
          entry_samples: {5-8/3: 1, 13-16/3: 1, 20-40/4: 1, 42-54/2: 1, 55-70: 1}
          consistent_index: 70
          revision: 62
          samples: {4-32/4: 1, 34-46/2: 1, 47-62: 1}
          damage: []
          peer_urls: [http://10.77.0.1:2380]
          partner_urls: [http://10.77.0.3:2380, http://10.77.0.2:2380]
      configuration: {name: m1}
      log:
        lines: [" is starting a new election at term 2", " lost leader 69613aab7e17b22b at term 3"]
        last_fatal: ""
      commands:
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - {command: etcdctl compact --physical 62 --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl defrag --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl alarm disarm, place: {kind: here}}
    advice: {cause: quorum-lost, next: [look, look, compare]}
    apply: allowed
    prints: |
      etcd on m1 is not running, and would have no quorum if it were started.
      evidence  1 of 3 voting members is available, and quorum requires 2 (etcd logs
                "is starting a new election at term 2")
      cluster   m3: connection refused; m2: no response within 2 s
      data      term 3, index 70; a repair would lose nothing on this disk
      note      if m2 is lost for good, stop etcd on m3 and recover the best copy
      next      on m3: etcd-rescue diagnose --json > m3.json
                here:  etcd-rescue diagnose /var/lib/etcd --json > m1.json
                copy the files to this machine, then compare them:
                here:  etcd-rescue compare m3.json m1.json
  - diagnose: m3/2
    like: m3
    observed: {log: {keeps_restarting: true}}
    advice: {cause: database-corrupt, next: [look, look, compare]}
    apply: allowed
    prints: |
      etcd on m3 cannot start: its database is corrupt.
      evidence  page 3: the page has the wrong page ID 0 in its header (etcd logs
                "assertion failed: Page expected to be: 3, but self identifies as 0")
      cluster   m1: connection refused; m2: no response within 2 s
      data      term 4, index 86; a repair would lose nothing on this disk
      also      etcd on m3 is not running, and would have no quorum if it were
                started.
      note      if m2 is lost for good, stop etcd on m1 and recover the best copy
      next      on m1: etcd-rescue diagnose --json > m1.json
                here:  etcd-rescue diagnose /var/lib/etcd --json > m3.json
                copy the files to this machine, then compare them:
                here:  etcd-rescue compare m1.json m3.json
  - compare: [m1, m3/2]
    advice: {keep: m3, next: [stop, confirm, apply, diagnose]}
    prints: |
      m3 has the best copy, and has to be recovered.
      because   m3: its Raft log ends at term 4, index 86
                m1: its Raft log ends in an older term (term 3, index 70)
      warning   m3 needs a repair, but no other survivor is better: the database is
                corrupt: page 3 is invalid
      question  is m2 switched off, or lost for good?
      if no     check the network, then compare the reports of all members
      next      1. stop the other members, and wait until etcd has exited:
                on m1: systemctl stop etcd
                on m1: etcd-rescue diagnose /var/lib/etcd --expect stopped
                2. make it a single-member cluster, and follow the steps that apply
                prints:
                on m3: etcd-rescue apply /var/lib/etcd
                3. check the result on any node:
                etcd-rescue diagnose
      later     bring the other members back, one at a time:
                on m1: etcd-rescue rejoin /var/lib/etcd --endpoints=http://10.77.0.3:2379
                on m2: etcd-rescue diagnose
  - diagnose: m3/3
    like: m3/2
    observed:
      self:
        reach: has-leader
        cluster_id: 0xfb2a1dda88565b
        members: [m3, m1.2, m2.2]
        is_leader: true
        reads: yes
        revision: 8777000000082
        hash: {revision: 8777000000082, compact_revision: 8777000000077, hash: 2786609490}
      others:
        - member: m1.2
          reach: has-leader
          cluster_id: 0xfb2a1dda88565b
          members: [m3, m1.2, m2.2]
          reads: yes
          revision: 8777000000082
          hash: {revision: 8777000000082, compact_revision: 8777000000077, hash: 2786609490}
        - member: m2.2
          reach: has-leader
          cluster_id: 0xfb2a1dda88565b
          members: [m3, m1.2, m2.2]
          reads: yes
          revision: 8777000000082
          hash: {revision: 8777000000082, compact_revision: 8777000000077, hash: 2786609490}
      data:
        size: 98304
        confirmed_values: the WAL confirms only the values of 62 recent revisions
        corruption: {database: ""}
        summary:
          term: 87770001
          last_term: 87770001
          last_index: 115
          commit: 114
          terms:
            - {term: 1, first: 1, last: 3}
            - {term: 2, first: 4, last: 11}
            - {term: 3, first: 12, last: 70}
            - {term: 4, first: 71, last: 86}
            - {term: 87770000, first: 87, last: 88, leads_alone: true, writes_since: 5}
            - {term: 87770001, first: 89, last: 115}
          entry_samples: {5-8/3: 1, 13-16/3: 1, 24-48/8: 1, 52-84/4: 1, 86-90/4: 1, 92-94/2: 1,
                          98-102/2: 1, 103-107: 1, 109-112: 1, 114-115: 1}
          last_change: last change 2027-01-01 18:00 UTC (file time; copying can reset it)
          consistent_index: 115
          revision: 8777000000082
          compact_revision: 8777000000077
          samples: {16-24/4: 1, 32-40/8: 1, 44-52/4: 1, 54-66/2: 1, 67-68: 1, 71-77: 1,
                    8777000000078-8777000000082: 1}
          bumps: [{from: 77, to: 8777000000077}]
          repair_loss: none
          damage: []
        repair: {is_possible: unknown}
      process: {is_running: true, age: 19, is_connected: yes}
      site:
        quota: 2147483648
        free_bytes: 354164736
        max_learners: 1
        advertised_peer_urls: [http://10.77.0.3:2380]
        listen_peer_urls: [http://10.77.0.3:2380]
        listens_on: {http://10.77.0.3:2380: yes}
      log: {lines: [" is starting a new election at term 87770000"], last_fatal: ""}
      commands:
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - command: etcdctl compact --physical 8777000000082 --command-timeout=10m
            place: {kind: here}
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
      checked   hash compared with m1 and m2; the WAL confirms only the values of 62
                recent revisions
      next      nothing to do
