about: The operator starts on a member that was removed long ago.
scene: outages/removed-survivor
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
  m1.2: {name: m1, peer_urls: [http://10.77.0.1:2380]}
  m3.2:
    id: 0x6aa52c0d6b2248f8
    name: m3
    peer_urls: [http://10.77.0.3:2380]
    client_urls: [http://10.77.0.3:2379]
  m1.3:
    id: 0x418edf02cb5a142c
    name: m1
    peer_urls: [http://10.77.0.1:2380]
    client_urls: [http://10.77.0.1:2379]
commands:
  - diagnose: m1
    observed:
      self: {member: m1}
      others:
        - {member: m3, reach: down, reason: connection refused}
        - {member: m2, reach: down, reason: connection refused}
      data:
        state: present
        cluster_id: 0xfb2a1dda88565b
        version: 3005
        oldest_version: 3005
        size: 65536
        is_removed: true
        has_current_members: true
        is_database_checked: true
        confirmed_values: the WAL confirms all values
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
          last_index: 70
          commit: 70
          terms: [{term: 1, first: 1, last: 3}, {term: 2, first: 4, last: 70}]
          entry_samples: {5-8/3: 1, 12-40/4: 1, 42-54/2: 1, 55-69: 1}
          origin: bootstrap
          has_logged_writes: true
          last_change: last change 2027-01-01 17:59 UTC (file time; copying can reset it)
          has_backend: true
          consistent_index: 70
          revision: 62
          samples: {4-32/4: 1, 34-46/2: 1, 47-62: 1}
          repair_loss: 0
          removed: true
          peer_urls: [http://10.77.0.1:2380]
          partner_urls: [http://10.77.0.3:2380, http://10.77.0.2:2380]
        repair:
          is_possible: yes
          options: [{name: "--strategy", value: restore}]
          consents: [{name: "--accept", value: survivor-removed}]
          needs_stopped_etcd: true
      process: {is_connected: no}
      configuration: {name: m1, file: /etc/systemd/system/etcd.service, version: 3005,
                      quota: 2147483648}
      log:
        command: tail -n 50 /var/log/etcd.log
        lines: [the member has been permanently removed from the cluster]
        last_fatal: "listener failed: server is stopping"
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
          - {command: etcdctl compact --physical 62 --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl defrag --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl alarm disarm, place: {kind: here}}
      checked: [database, WAL, alarms, free space, configuration, certificates, other members,
                "etcd's log"]
    advice: {cause: member-removed, next: [look, look, look, compare]}
    apply: allowed
    prints: |
      etcd on m1 cannot start: this member was removed from its cluster.
      evidence  member 69d88a3f5ae88b6f is no longer in the member list (etcd logs
                "the member has been permanently removed from the cluster")
      cluster   m2 and m3: connection refused
      data      term 2, index 70; a repair would lose nothing on this disk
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
        - {member: m3, reach: down, reason: connection refused}
        - {member: m1.2, reach: down, reason: connection refused}
      data:
        size: 90112
        is_removed: false
        corruption: {database: "page 7: the page has the wrong page ID 0 in its header"}
        summary:
          member_id: 0x79c4fb063b06262a
          member_name: m2
          term: 3
          last_term: 3
          last_index: 86
          commit: 85
          terms:
            - {term: 1, first: 1, last: 3}
            - {term: 2, first: 4, last: 70}
            - {term: 3, first: 71, last: 86}
          entry_samples: {5-8/3: 1, 16-24/8: 1, 28-56/4: 1, 58-68/2: 1, 72-86: 1}
          consistent_index: 86
          revision: 77
          samples: {8-16/8: 1, 20-44/4: 1, 46-62/2: 1, 63-77: 1}
          removed: false
          damage: ["backend-damaged: the database is corrupt: page 7 is invalid"]
          peer_urls: [http://10.77.0.2:2380]
          partner_urls: [http://10.77.0.3:2380]
        repair: {options: [], consents: [], needs_stopped_etcd: false}
      configuration: {name: m2}
      log:
        lines: ["assertion failed: Page expected to be: 7, but self identifies as 0"]
        last_fatal: "panic: assertion failed: Page expected to be: 7, but self identifies as 0"
      commands:
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - {command: etcdctl compact --physical 77 --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl defrag --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl alarm disarm, place: {kind: here}}
    advice: {cause: database-corrupt, next: [look, look, compare]}
    apply: allowed
    prints: |
      etcd on m2 cannot start: its database is corrupt.
      evidence  page 7: the page has the wrong page ID 0 in its header (etcd logs
                "assertion failed: Page expected to be: 7, but self identifies as 0")
      cluster   m3: connection refused
      data      term 3, index 86; a repair would lose nothing on this disk
      also      etcd on m2 is not running, and would have no quorum if it were
                started.
      note      if quorum is lost for good, stop etcd on m3 and recover the best copy
      next      on m3: etcd-rescue diagnose --json > m3.json
                here:  etcd-rescue diagnose /var/lib/etcd --json > m2.json
                copy the files to this machine, then compare them:
                here:  etcd-rescue compare m3.json m2.json
  - diagnose: m3
    like: m2
    observed:
      self: {member: m3}
      others:
        - {member: m2, reach: down, reason: connection refused}
        - {member: m1.2, reach: down, reason: connection refused}
      data:
        size: 69632
        corruption: {database: "page 16: the page has the wrong page ID 0 in its header"}
        summary:
          member_id: 0x69613aab7e17b22b
          member_name: m3
          consistent_index: 78
          revision: 69
          samples: {8-36/4: 1, 38-54/2: 1, 55-69: 1}
          unapplied_writes: 8
          damage: ["backend-damaged: the database is corrupt: page 16 is invalid"]
          peer_urls: [http://10.77.0.3:2380]
          partner_urls: [http://10.77.0.2:2380]
      configuration: {name: m3}
      log:
        lines: ["assertion failed: Page expected to be: 16, but self identifies as 0"]
        last_fatal: "panic: assertion failed: Page expected to be: 16, but self identifies as 0"
      commands:
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - {command: etcdctl compact --physical 69 --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl defrag --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl alarm disarm, place: {kind: here}}
    advice: {cause: database-corrupt, next: [look, look, compare]}
    apply: allowed
    prints: |
      etcd on m3 cannot start: its database is corrupt.
      evidence  page 16: the page has the wrong page ID 0 in its header (etcd logs
                "assertion failed: Page expected to be: 16, but self identifies as 0")
      cluster   m2: connection refused
      data      term 3, index 86; a repair would lose nothing on this disk
      also      etcd on m3 is not running, and would have no quorum if it were
                started.
      note      if quorum is lost for good, stop etcd on m2 and recover the best copy
      next      on m2: etcd-rescue diagnose --json > m2.json
                here:  etcd-rescue diagnose /var/lib/etcd --json > m3.json
                copy the files to this machine, then compare them:
                here:  etcd-rescue compare m2.json m3.json
  - diagnose: m1/2
    like: m1
    advice: {cause: member-removed, next: [look, look, look, compare]}
    apply: allowed
    prints: |
      etcd on m1 cannot start: this member was removed from its cluster.
      evidence  member 69d88a3f5ae88b6f is no longer in the member list (etcd logs
                "the member has been permanently removed from the cluster")
      cluster   m2 and m3: connection refused
      data      term 2, index 70; a repair would lose nothing on this disk
      note      if quorum is lost for good, stop etcd on m2 and m3 and recover the
                best copy
      next      on m2: etcd-rescue diagnose --json > m2.json
                on m3: etcd-rescue diagnose --json > m3.json
                here:  etcd-rescue diagnose /var/lib/etcd --json > m1.json
                copy the files to this machine, then compare them:
                here:  etcd-rescue compare m2.json m3.json m1.json
  - compare: [m2, m3, m1/2]
    advice: {keep: m2, next: [stop, confirm, stop, confirm, apply, diagnose]}
    prints: |
      m2 has the best copy, and has to be recovered.
      because   m2: its Raft log ends at term 3, index 86
                m3: this member has the same Raft log as the best survivor, but has
                applied fewer entries (up to 78)
                m1: it was removed from the cluster; only a restore with a new member
                ID could use it
      warning   m2 needs a repair, but no other survivor is better: the database is
                corrupt: page 7 is invalid
      next      1. stop the other members, and wait until etcd has exited:
                on m3: systemctl stop etcd
                on m3: etcd-rescue diagnose /var/lib/etcd --expect stopped
                on m1: systemctl stop etcd
                on m1: etcd-rescue diagnose /var/lib/etcd --expect stopped
                2. make it a single-member cluster, and follow the steps that apply
                prints:
                on m2: etcd-rescue apply /var/lib/etcd
                3. check the result on any node:
                etcd-rescue diagnose
      later     bring the other members back, one at a time:
                on m3: etcd-rescue rejoin /var/lib/etcd --endpoints=http://10.77.0.2:2379
                on m1: etcd-rescue rejoin /var/lib/etcd --endpoints=http://10.77.0.2:2379
  - diagnose: m1/3
    like: m1
    observed:
      self: {hash: {revision: 62, hash: 2971739519}}
      others:
        - member: m3
          reach: has-leader
          cluster_id: 0xfb2a1dda88565b
          members: [m3.2, m2]
          reads: yes
          cluster: {alarms: [], db_size: 90112, version: 3005, needs_login: no}
          revision: 79
          hash: {revision: 62, hash: 2971739519}
          data:
            cluster_id: 0xfb2a1dda88565b
            member_id: 0x79c4fb063b06262a
            last_term: 10004
            last_index: 101
            followers:
              - {id: 0x6aa52c0d6b2248f8, match: 101, next: 102}
              - {id: 0x79c4fb063b06262a, match: 101, next: 102}
            has_backend: true
            revision: 79
        - member: m2
          reach: has-leader
          cluster_id: 0xfb2a1dda88565b
          members: [m3.2, m2]
          is_leader: true
          reads: yes
          cluster: {alarms: [], db_size: 90112, version: 3005, needs_login: no}
          revision: 79
          hash: {revision: 62, hash: 2971739519}
          data:
            cluster_id: 0xfb2a1dda88565b
            member_id: 0x79c4fb063b06262a
            last_term: 10004
            last_index: 101
            followers:
              - {id: 0x6aa52c0d6b2248f8, match: 101, next: 102}
              - {id: 0x79c4fb063b06262a, match: 101, next: 102}
            has_backend: true
            revision: 79
      data:
        summary: {repair_loss: none}
        repair: {is_possible: unknown, options: [], consents: [], needs_stopped_etcd: false}
      site:
        quota: 2147483648
        free_bytes: 420319232
        max_learners: 1
        advertised_peer_urls: [http://10.77.0.1:2380]
        listen_peer_urls: [http://10.77.0.1:2380]
        listens_on: {http://10.77.0.1:2380: yes}
      commands:
        etcdctl_of_leader: etcdctl
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - {command: etcdctl compact --physical 62 --command-timeout=10m, place: {kind: here}}
          - command: etcdctl defrag --endpoints=127.0.0.1:2379,http://10.77.0.3:2379,http://10.77.0.2:2379 --command-timeout=10m
            place: {kind: here}
          - {command: etcdctl alarm disarm, place: {kind: here}}
    advice: {cause: member-removed, next: [rejoin]}
    apply: members-answer
    prints: |
      etcd on m1 cannot start: this member was removed from its cluster.
      evidence  member 69d88a3f5ae88b6f is no longer in the member list (etcd logs
                "the member has been permanently removed from the cluster")
      cluster   m2 and m3 are running and have a leader, so no data is at risk
      next      etcd-rescue rejoin /var/lib/etcd
  - diagnose: m3/2
    like: m1/3
    observed:
      self:
        member: m3.2
        reach: has-leader
        cluster_id: 0xfb2a1dda88565b
        members: [m1.3, m3.2, m2]
        reads: yes
        revision: 80
        hash: {revision: 80, hash: 709760642}
      others:
        - member: m1.3
          reach: has-leader
          cluster_id: 0xfb2a1dda88565b
          members: [m1.3, m3.2, m2]
          reads: yes
          revision: 80
          hash: {revision: 80, hash: 709760642}
        - member: m2
          reach: has-leader
          cluster_id: 0xfb2a1dda88565b
          members: [m1.3, m3.2, m2]
          is_leader: true
          reads: yes
          revision: 80
          hash: {revision: 80, hash: 709760642}
      data:
        size: 90112
        is_removed: false
        confirmed_values: the WAL confirms only the values of 2 recent revisions
        summary:
          member_id: 0x6aa52c0d6b2248f8
          member_name: m3
          term: 10004
          last_term: 10004
          last_index: 112
          commit: 111
          terms: [{term: 10004, first: 97, last: 112}]
          entry_samples: {97-98: 1, 100-104: 1, 106-109: 1, 111-112: 1}
          origin: unknown
          last_change: last change 2027-01-01 18:00 UTC (file time; copying can reset it)
          consistent_index: 112
          revision: 80
          samples: {8-16/8: 1, 20-48/4: 1, 50-64/2: 1, 65-80: 1}
          removed: false
          peer_urls: [http://10.77.0.3:2380]
          partner_urls: [http://10.77.0.1:2380, http://10.77.0.2:2380]
      process: {is_running: true, age: 16, is_connected: yes}
      configuration: {name: m3}
      site:
        free_bytes: 292200448
        advertised_peer_urls: [http://10.77.0.3:2380]
        listen_peer_urls: [http://10.77.0.3:2380]
        listens_on: {http://10.77.0.3:2380: yes}
      log: {lines: ["etcdserver: request timed out"], last_fatal: "", keeps_restarting: true}
      commands:
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - {command: etcdctl compact --physical 80 --command-timeout=10m, place: {kind: here}}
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
      checked   hash compared with m1 and m2; the WAL confirms only the values of 2
                recent revisions
      next      nothing to do
