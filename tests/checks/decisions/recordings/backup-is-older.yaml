about: The operator starts on an empty node and has a backup, but another disk has newer data.
scene: outages/backup-is-older
members:
  m1: {name: m1, peer_urls: [http://10.77.0.1:2380]}
  m2: {name: m2, peer_urls: [http://10.77.0.2:2380]}
  m3: {name: m3, peer_urls: [http://10.77.0.3:2380]}
  m2.2:
    id: 0x79c4fb063b06262a
    name: m2
    peer_urls: [http://10.77.0.2:2380]
    client_urls: [http://10.77.0.2:2379]
  m3.2:
    id: 0x69613aab7e17b22b
    name: m3
    peer_urls: [http://10.77.0.3:2380]
    client_urls: [http://10.77.0.3:2379]
  m1.2:
    id: 0x69d88a3f5ae88b6f
    name: m1
    peer_urls: [http://10.77.0.1:2380]
    client_urls: [http://10.77.0.1:2379]
  m1.3:
    id: 0x25ba573844c3c810
    name: m1
    peer_urls: [http://10.77.0.1:2380]
    client_urls: [http://10.77.0.1:2379]
  m3.3:
    id: 0x82060f88e980751d
    name: m3
    peer_urls: [http://10.77.0.3:2380]
    client_urls: [http://10.77.0.3:2379]
commands:
  - diagnose: m1
    observed:
      self: {member: m1}
      others:
        - {member: m2, reach: down, reason: connection refused}
        - {member: m3, reach: unreachable, reason: unreachable from here}
      data: {state: empty}
      search: {addresses: [10.77.0.1]}
      process: {is_connected: no}
      configuration: {name: m1, file: /etc/systemd/system/etcd.service, version: 3006,
                      quota: 2147483648}
      log:
        command: tail -n 50 /var/log/etcd.log
        lines: [" is starting a new election at term 2", " lost leader 69613aab7e17b22b at term 3"]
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
      etcd on m1 has no data.
      evidence  the data directory is empty or missing, and no other member responds
      cluster   m2: connection refused; m3: unreachable from here
      note      if m3 is lost for good, stop etcd on m2 and recover the best copy
      next      on m2: etcd-rescue diagnose --json > m2.json
                here:  etcd-rescue diagnose /var/lib/etcd --json > m1.json
                copy the files to this machine, then compare them:
                here:  etcd-rescue compare m2.json m1.json
  - diagnose: m2
    like: m1
    observed:
      self: {member: m2.2}
      others:
        - {member: m3.2, reach: unreachable, reason: no response within 2 s}
        - {member: m1.2, reach: down, reason: connection refused}
      data:
        state: present
        cluster_id: 0xfb2a1dda88565b
        version: 3006
        oldest_version: 3006
        size: 73728
        has_current_members: true
        is_database_checked: true
        confirmed_values: the WAL confirms all values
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
          last_index: 70
          commit: 69
          terms:
            - {term: 1, first: 1, last: 3}
            - {term: 2, first: 4, last: 11}
            - {term: 3, first: 12, last: 70}
          entry_samples: {5-8/3: 1, 13-16/3: 1, 20-40/4: 1, 42-54/2: 1, 55-70: 1}
          origin: bootstrap
          has_logged_writes: true
          last_change: last change 2027-01-01 18:01 UTC (file time; copying can reset it)
          has_backend: true
          consistent_index: 70
          revision: 62
          samples: {4-32/4: 1, 34-46/2: 1, 47-62: 1}
          repair_loss: 0
          peer_urls: [http://10.77.0.2:2380]
          partner_urls: [http://10.77.0.3:2380, http://10.77.0.1:2380]
        repair: {is_possible: yes}
      search: {addresses: []}
      configuration: {name: m2}
      log: {lines: []}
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
    advice: {cause: quorum-lost, next: [look, look, compare]}
    apply: allowed
    prints: |
      etcd on m2 is not running, and would have no quorum if it were started.
      evidence  1 of 3 voting members is available, and quorum requires 2
      cluster   m1: connection refused; m3: no response within 2 s
      data      term 3, index 70; a repair would lose nothing on this disk
      note      if m3 is lost for good, stop etcd on m1 and recover the best copy
      next      on m1: etcd-rescue diagnose --json > m1.json
                here:  etcd-rescue diagnose /var/lib/etcd --json > m2.json
                copy the files to this machine, then compare them:
                here:  etcd-rescue compare m1.json m2.json
  - diagnose: m1/2
    like: m1
    advice: {cause: no-data, next: [look, look, compare]}
    apply: allowed
    prints: |
      etcd on m1 has no data.
      evidence  the data directory is empty or missing, and no other member responds
      cluster   m2: connection refused; m3: unreachable from here
      note      if m3 is lost for good, stop etcd on m2 and recover the best copy
      next      on m2: etcd-rescue diagnose --json > m2.json
                here:  etcd-rescue diagnose /var/lib/etcd --json > m1.json
                copy the files to this machine, then compare them:
                here:  etcd-rescue compare m2.json m1.json
  - compare: [m2, m1/2]
    advice: {keep: m2, next: [stop, confirm, apply, diagnose]}
    prints: |
      m2 has the best copy, and has to be recovered.
      because   m2: its Raft log ends at term 3, index 70
      question  is m3 switched off, or lost for good?
      if no     check the network, then compare the reports of all members
      next      1. stop the other members, and wait until etcd has exited:
                on m1: systemctl stop etcd
                on m1: etcd-rescue diagnose /var/lib/etcd --expect stopped
                2. make it a single-member cluster, and follow the steps that apply
                prints:
                on m2: etcd-rescue apply /var/lib/etcd
                3. check the result on any node:
                etcd-rescue diagnose
      later     bring the other members back, one at a time:
                on m1: etcd-rescue rejoin /var/lib/etcd --endpoints=http://10.77.0.2:2379
                on m3: etcd-rescue diagnose
  - diagnose: m1/3
    like: m2
    observed:
      self:
        member: m1.3
        reach: has-leader
        cluster_id: 0xfb2a1dda88565b
        members: [m1.3, m2.2, m3.3]
        reads: yes
        revision: 8778000000066
        hash: {revision: 8778000000066, compact_revision: 8778000000062, hash: 1303318461}
      others:
        - member: m2.2
          reach: has-leader
          cluster_id: 0xfb2a1dda88565b
          members: [m1.3, m2.2, m3.3]
          is_leader: true
          reads: yes
          revision: 8778000000066
          hash: {revision: 8778000000066, compact_revision: 8778000000062, hash: 1303318461}
        - member: m3.3
          reach: has-leader
          cluster_id: 0xfb2a1dda88565b
          members: [m1.3, m2.2, m3.3]
          reads: yes
          revision: 8778000000066
          hash: {revision: 8778000000066, compact_revision: 8778000000062, hash: 1303318461}
      data:
        size: 90112
        confirmed_values: the WAL confirms only the values of 3 recent revisions
        summary:
          member_id: 0x25ba573844c3c810
          member_name: m1
          server_version: ""
          term: 87780001
          last_term: 87780001
          last_index: 96
          commit: 95
          terms: [{term: 87780001, first: 82, last: 96}]
          entry_samples: {82-83: 1, 85-90: 1, 92-93: 1, 95-96: 1}
          origin: unknown
          last_change: last change 2027-01-01 18:02 UTC (file time; copying can reset it)
          consistent_index: 96
          revision: 8778000000066
          compact_revision: 8778000000062
          samples: {16-24/4: 1, 32-38/6: 1, 40-44/2: 1, 48-50/2: 1, 51-62: 1,
                    8778000000063-8778000000066: 1}
          bumps: [{from: 62, to: 8778000000062}]
          repair_loss: none
          peer_urls: [http://10.77.0.1:2380]
          partner_urls: [http://10.77.0.2:2380, http://10.77.0.3:2380]
        repair: {is_possible: unknown}
      process: {is_running: true, age: 9, is_connected: yes}
      configuration: {name: m1}
      site:
        quota: 2147483648
        free_bytes: 437039104
        max_learners: 1
        advertised_peer_urls: [http://10.77.0.1:2380]
        listen_peer_urls: [http://10.77.0.1:2380]
        listens_on: {http://10.77.0.1:2380: yes}
      log: {lines: ["etcdserver: request timed out"]}
      commands:
        etcdctl_of_leader: etcdctl
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - command: etcdctl compact --physical 8778000000066 --command-timeout=10m
            place: {kind: here}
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
      checked   hash compared with m2 and m3; the WAL confirms only the values of 3
                recent revisions
      next      nothing to do
