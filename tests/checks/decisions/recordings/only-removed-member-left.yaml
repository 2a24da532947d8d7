about: A removed member in a crash loop has newer data than the backup.
scene: outages/only-removed-member-left
members:
  m2: {name: m2, peer_urls: [http://10.77.0.2:2380]}
  m1: {name: m1, peer_urls: [http://10.77.0.1:2380]}
  m3: {name: m3, peer_urls: [http://10.77.0.3:2380]}
  m1.2:
    id: 0x69d88a3f5ae88b6f
    name: m1
    peer_urls: [http://10.77.0.1:2380]
    client_urls: [http://10.77.0.1:2379]
  m3.2:
    id: 0x69613aab7e17b22b
    name: m3
    peer_urls: [http://10.77.0.3:2380]
    client_urls: [http://10.77.0.3:2379]
  m2.2:
    id: 0x79c4fb063b06262a
    name: m2
    peer_urls: [http://10.77.0.2:2380]
    client_urls: [http://10.77.0.2:2379]
  m2.3:
    id: 0x611465ddbd339ad1
    name: m2
    peer_urls: [http://10.77.0.2:2380]
    client_urls: [http://10.77.0.2:2379]
  m3.3:
    id: 0x6ac5b9fa05cab8d1
    name: m3
    peer_urls: [http://10.77.0.3:2380]
    client_urls: [http://10.77.0.3:2379]
  m1.3:
    id: 0x9b3cf832c4bcda11
    name: m1
    peer_urls: [http://10.77.0.1:2380]
    client_urls: [http://10.77.0.1:2379]
commands:
  - diagnose: m2
    observed:
      self: {member: m2}
      others:
        - {member: m1, reach: down, reason: connection refused}
        - {member: m3, reach: unreachable, reason: unreachable from here}
      data: {state: empty}
      search: {addresses: [10.77.0.2]}
      process: {is_connected: no}
      configuration: {name: m2, file: /etc/systemd/system/etcd.service, version: 3005,
                      quota: 2147483648}
      log:
        command: tail -n 50 /var/log/etcd.log
        lines:
          - " is starting a new election at term 1"
          - lost TCP streaming connection with remote peer
          - " lost leader 69d88a3f5ae88b6f at term 4"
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
          - {command: etcdctl defrag --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl alarm disarm, place: {kind: here}}
      checked: [free space, configuration, certificates, other members, "etcd's log"]
      unchecked: [database, WAL, alarms]
    advice: {cause: no-data, next: [look, look, compare]}
    apply: allowed
    prints: |
      etcd on m2 has no data.
      evidence  the data directory is empty or missing, and no other member responds
      cluster   m1: connection refused; m3: unreachable from here
      note      if m3 is lost for good, stop etcd on m1 and recover the best copy
      next      on m1: etcd-rescue diagnose --json > m1.json
                here:  etcd-rescue diagnose /var/lib/etcd --json > m2.json
                copy the files to this machine, then compare them:
                here:  etcd-rescue compare m1.json m2.json
  - diagnose: m1
    like: m2
    observed:
      self: {member: m1.2}
      others:
        - {member: m3.2, reach: unreachable, reason: no response within 2 s}
        - {member: m2.2, reach: down, reason: connection refused}
      data:
        state: present
        cluster_id: 0xfb2a1dda88565b
        version: 3005
        oldest_version: 3005
        size: 73728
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
          term: 3
          last_term: 3
          last_index: 71
          commit: 71
          terms:
            - {term: 1, first: 1, last: 3}
            - {term: 2, first: 4, last: 11}
            - {term: 3, first: 12, last: 71}
          entry_samples: {5-8/3: 1, 13-16/3: 1, 20-40/4: 1, 42-56/2: 1, 57-70: 1}
          origin: bootstrap
          has_logged_writes: true
          last_change: last change 2027-01-01 18:02 UTC (file time; copying can reset it)
          has_backend: true
          consistent_index: 71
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
      search: {addresses: []}
      configuration: {name: m1}
      log: {lines: [], keeps_restarting: true}
      commands:
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - {command: etcdctl compact --physical 62 --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl defrag --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl alarm disarm, place: {kind: here}}
      checked: [database, WAL, alarms, free space, configuration, certificates, other members,
                "etcd's log"]
      unchecked: []
    advice: {cause: member-removed, next: [look, look, compare]}
    apply: allowed
    prints: |
      etcd on m1 cannot start: this member was removed from its cluster.
      evidence  member 69d88a3f5ae88b6f is no longer in the member list
      cluster   m2: connection refused; m3: no response within 2 s
      data      term 3, index 71; a repair would lose nothing on this disk
      note      if m3 is lost for good, stop etcd on m2 and recover the best copy
      next      on m2: etcd-rescue diagnose --json > m2.json
                here:  etcd-rescue diagnose /var/lib/etcd --json > m1.json
                copy the files to this machine, then compare them:
                here:  etcd-rescue compare m2.json m1.json
  - diagnose: m2/2
    like: m2
    advice: {cause: no-data, next: [look, look, compare]}
    apply: allowed
    prints: |
      etcd on m2 has no data.
      evidence  the data directory is empty or missing, and no other member responds
      cluster   m1: connection refused; m3: unreachable from here
      note      if m3 is lost for good, stop etcd on m1 and recover the best copy
      next      on m1: etcd-rescue diagnose --json > m1.json
                here:  etcd-rescue diagnose /var/lib/etcd --json > m2.json
                copy the files to this machine, then compare them:
                here:  etcd-rescue compare m1.json m2.json
  - compare: [m1, m2/2]
    advice: {keep: m1, next: [stop, confirm, apply, diagnose]}
    prints: |
      m1 has the best copy, and has to be recovered.
      because   m1: its Raft log ends at term 3, index 71
      warning   m1 was removed from the cluster, so only the restore strategy can use
                it
      lost      all writes after the removal of m1
      question  is m3 switched off, or lost for good?
      if no     check the network, then compare the reports of all members
      override  1. stop the other members, and wait until etcd has exited:
                on m2: systemctl stop etcd
                on m2: etcd-rescue diagnose /var/lib/etcd --expect stopped
                2. make it a single-member cluster, and follow the steps that apply
                prints:
                on m1: etcd-rescue apply /var/lib/etcd --strategy restore --accept survivor-removed
                3. check the result on any node:
                etcd-rescue diagnose
      later     bring the other members back, one at a time:
                on m2: etcd-rescue rejoin /var/lib/etcd --endpoints=http://10.77.0.1:2379
                on m3: etcd-rescue diagnose
  - diagnose: m2/3
    like: m1
    observed:
      self:
        member: m2.3
        reach: has-leader
        cluster_id: 0xfd59159bf9d0e25e
        members: [m2.3, m3.3, m1.3]
        reads: yes
        revision: 8778000000066
        hash: {revision: 8778000000066, compact_revision: 8778000000062, hash: 2139026869}
      others:
        - member: m3.3
          reach: has-leader
          cluster_id: 0xfd59159bf9d0e25e
          members: [m2.3, m3.3, m1.3]
          reads: yes
          revision: 8778000000066
          hash: {revision: 8778000000066, compact_revision: 8778000000062, hash: 2139026869}
        - member: m1.3
          reach: has-leader
          cluster_id: 0xfd59159bf9d0e25e
          members: [m2.3, m3.3, m1.3]
          is_leader: true
          reads: yes
          revision: 8778000000066
          hash: {revision: 8778000000066, compact_revision: 8778000000062, hash: 2139026869}
      data:
        cluster_id: 0xfd59159bf9d0e25e
        size: 77824
        is_removed: false
        confirmed_values: the WAL confirms only the values of 3 recent revisions
        summary:
          cluster_id: 0xfd59159bf9d0e25e
          member_id: 0x611465ddbd339ad1
          member_name: m2
          term: 87780001
          last_term: 87780001
          last_index: 95
          commit: 95
          terms: [{term: 87780001, first: 81, last: 95}]
          entry_samples: {81-82: 1, 84-89: 1, 91-92: 1, 94-95: 1}
          origin: unknown
          consistent_index: 95
          revision: 8778000000066
          compact_revision: 8778000000062
          samples: {16-24/4: 1, 32-38/6: 1, 40-44/2: 1, 48-50/2: 1, 51-62: 1,
                    8778000000063-8778000000066: 1}
          bumps: [{from: 62, to: 8778000000062}]
          repair_loss: none
          removed: false
          peer_urls: [http://10.77.0.2:2380]
          partner_urls: [http://10.77.0.3:2380, http://10.77.0.1:2380]
        repair: {is_possible: unknown, options: [], consents: [], needs_stopped_etcd: false}
      process: {is_running: true, age: 9, is_connected: yes}
      configuration: {name: m2}
      site:
        quota: 2147483648
        free_bytes: 437055488
        max_learners: 1
        advertised_peer_urls: [http://10.77.0.2:2380]
        listen_peer_urls: [http://10.77.0.2:2380]
        listens_on: {http://10.77.0.2:2380: yes}
      log: {lines: ["etcdserver: request timed out"], keeps_restarting: false}
      commands:
        etcdctl_of_leader: etcdctl
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - command: etcdctl compact --physical 8778000000066 --command-timeout=10m
            place: {kind: here}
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
      checked   hash compared with m1 and m3; the WAL confirms only the values of 3
                recent revisions
      next      nothing to do
