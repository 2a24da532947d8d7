about: Two emptied nodes found an empty cluster beside the restored one.
scene: outages/restored-beside-empty-cluster
members:
  m1: {name: m1, peer_urls: [http://10.77.0.1:2380]}
  m2: {name: m2, peer_urls: [http://10.77.0.2:2380]}
  m3: {name: m3, peer_urls: [http://10.77.0.3:2380]}
  m3.2:
    id: 0x69613aab7e17b22b
    name: m3
    peer_urls: [http://10.77.0.3:2380]
    client_urls: [http://10.77.0.3:2379]
  m1.2: {id: 0x69d88a3f5ae88b6f, name: m1, peer_urls: [http://10.77.0.1:2380]}
  m2.2:
    id: 0x79c4fb063b06262a
    name: m2
    peer_urls: [http://10.77.0.2:2380]
    client_urls: [http://10.77.0.2:2379]
  m1.3:
    id: 0xe11203572a01183c
    name: m1
    peer_urls: [http://10.77.0.1:2380]
    client_urls: [http://10.77.0.1:2379]
  m3.3:
    id: 0xa690b34d7a9d20fd
    name: m3
    peer_urls: [http://10.77.0.3:2380]
    client_urls: [http://10.77.0.3:2379]
  m2.3:
    id: 0x174a3ee5453762b8
    name: m2
    peer_urls: [http://10.77.0.2:2380]
    client_urls: [http://10.77.0.2:2379]
commands:
  - diagnose: m1
    observed:
      self: {member: m1}
      others:
        - {member: m2, reach: unreachable, reason: unreachable from here}
        - {member: m3, reach: unreachable, reason: unreachable from here}
      data: {state: empty}
      process: {is_connected: no}
      configuration: {name: m1, file: /etc/systemd/system/etcd.service, version: 3005,
                      quota: 2147483648}
      log: {command: tail -n 50 /var/log/etcd.log, lines: [" is starting a new election at term 1"]}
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
      checked: [free space, configuration, certificates, other members, "etcd's log"]
      unchecked: [database, WAL, alarms]
    advice: {cause: no-data, next: [restore]}
    apply: allowed
    prints: |
      etcd on m1 has no data.
      evidence  the data directory is empty or missing, and no other member responds
      cluster   m2 and m3: unreachable from here
      note      if another member still has its data, recover that member instead; if
                m2 and m3 are running, check the network
      question  are m2 and m3 switched off, or lost for good?
      next      etcd-rescue apply /var/lib/etcd --from BACKUP
  - diagnose: m3
    like: m1
    observed:
      self:
        member: m3.2
        reach: has-leader
        cluster_id: 0xfb2a1dda88565b
        members: [m3.2, m1.2, m2.2]
        is_leader: true
        reads: yes
        revision: 17
        hash: {revision: 17, hash: 3182022346}
      others:
        - member: m1.2
          reach: has-leader
          cluster_id: 0x6315452a6f1edd47
          members: [m1.3]
          is_leader: true
          reads: yes
          cluster: {alarms: [], db_size: 81920, version: 3005, needs_login: no}
          revision: 8696000000064
        - member: m2.2
          reach: has-leader
          cluster_id: 0xfb2a1dda88565b
          members: [m3.2, m1.2, m2.2]
          reads: yes
          cluster: {alarms: [], db_size: 53248, version: 3005, needs_login: no}
          revision: 17
          hash: {revision: 17, hash: 3182022346}
      data:
        state: present
        cluster_id: 0xfb2a1dda88565b
        version: 3005
        oldest_version: 3005
        size: 45056
        has_current_members: true
        is_database_checked: true
        summary:
          label: /var/lib/etcd
          cluster_id: 0xfb2a1dda88565b
          member_id: 0x69613aab7e17b22b
          member_name: m3
          cluster_version: 3.5.0
          has_log: true
          is_log_intact: true
          term: 2
          last_term: 2
          last_index: 23
          commit: 22
          terms: [{term: 1, first: 1, last: 3}, {term: 2, first: 4, last: 23}]
          has_backend: true
          consistent_index: 23
          revision: 17
          samples: {2-17: 1}
          repair_loss: 0
        repair: {is_possible: yes}
      process: {is_running: true, age: 7, is_connected: yes}
      configuration: {name: m3}
      site:
        quota: 2147483648
        free_bytes: 373080064
        max_learners: 1
        advertised_peer_urls: [http://10.77.0.3:2380]
        listen_peer_urls: [http://10.77.0.3:2380]
        listens_on: {http://10.77.0.3:2380: yes}
      log: {lines: [" is starting a new election at term 1", cluster ID mismatch]}
      commands:
        etcdctl_of_leader: etcdctl
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - {command: etcdctl compact --physical 17 --command-timeout=10m, place: {kind: here}}
          - command: etcdctl defrag --endpoints=127.0.0.1:2379,http://10.77.0.2:2379 --command-timeout=10m
            place: {kind: here}
          - {sentence: run the same defrag, place: {kind: member, name: m1}}
          - {command: etcdctl alarm disarm, place: {kind: here}}
      checked: [database, WAL, alarms, free space, configuration, certificates, other members,
                reads, "etcd's log"]
      unchecked: [hashes]
    advice: {cause: cluster-id-mismatch, next: [look, look, look, compare]}
    apply: in-use
    prints: |
      etcd on m3 is in a different cluster than m1.
      evidence  cluster ID mismatch: m3 has fb2a1dda88565b, and m1 has
                6315452a6f1edd47 (etcd logs "cluster ID mismatch")
                this disk has 16 writes, and m1 has 63 writes
      data      term 2, index 23; a repair would lose nothing on this disk
      note      if a common state is lost for good, stop etcd on m1 and m2 and recover
                the best copy
      next      on m1: etcd-rescue diagnose --json > m1.json
                on m2: etcd-rescue diagnose --json > m2.json
                here:  etcd-rescue diagnose /var/lib/etcd --json > m3.json
                copy the files to this machine, then compare them:
                here:  etcd-rescue compare m1.json m2.json m3.json
  - diagnose: m2
    like: m3
    observed:
      self: {member: m2.2, is_leader: false}
      others:
        - member: m3.2
          reach: has-leader
          cluster_id: 0xfb2a1dda88565b
          members: [m3.2, m1.2, m2.2]
          is_leader: true
          reads: yes
          cluster: {alarms: [], db_size: 45056, version: 3005, needs_login: no}
          revision: 17
          hash: {revision: 17, hash: 3182022346}
        - member: m1.2
          reach: has-leader
          cluster_id: 0x6315452a6f1edd47
          members: [m1.3]
          is_leader: true
          reads: yes
          cluster: {alarms: [], db_size: 81920, version: 3005, needs_login: no}
          revision: 8696000000064
      data: {size: 53248, summary: {member_id: 0x79c4fb063b06262a, member_name: m2}}
      process: {age: 12}
      configuration: {name: m2}
      site:
        advertised_peer_urls: [http://10.77.0.2:2380]
        listen_peer_urls: [http://10.77.0.2:2380]
        listens_on: {http://10.77.0.2:2380: yes}
      commands:
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - {command: etcdctl compact --physical 17 --command-timeout=10m, place: {kind: here}}
          - command: etcdctl defrag --endpoints=127.0.0.1:2379,http://10.77.0.3:2379 --command-timeout=10m
            place: {kind: here}
          - {sentence: run the same defrag, place: {kind: member, name: m1}}
          - {command: etcdctl alarm disarm, place: {kind: here}}
    advice: {cause: cluster-id-mismatch, next: [look, look, look, compare]}
    apply: in-use
    prints: |
      etcd on m2 is in a different cluster than m1.
      evidence  cluster ID mismatch: m2 has fb2a1dda88565b, and m1 has
                6315452a6f1edd47 (etcd logs "cluster ID mismatch")
                this disk has 16 writes, and m1 has 63 writes
      data      term 2, index 23; a repair would lose nothing on this disk
      note      if a common state is lost for good, stop etcd on m1 and m3 and recover
                the best copy
      next      on m1: etcd-rescue diagnose --json > m1.json
                on m3: etcd-rescue diagnose --json > m3.json
                here:  etcd-rescue diagnose /var/lib/etcd --json > m2.json
                copy the files to this machine, then compare them:
                here:  etcd-rescue compare m1.json m3.json m2.json
  - diagnose: m1/2
    like: m3
    observed:
      self:
        member: m1.3
        cluster_id: 0x6315452a6f1edd47
        members: [m1.3]
        revision: none
        hash: none
      others:
        - member: m2
          reach: has-leader
          cluster_id: 0xfb2a1dda88565b
          members: [m3.2, m1.2, m2.2]
          reads: yes
          cluster: {alarms: [], db_size: 53248, version: 3005, needs_login: no}
          revision: 17
        - member: m3
          reach: has-leader
          cluster_id: 0xfb2a1dda88565b
          members: [m3.2, m1.2, m2.2]
          is_leader: true
          reads: yes
          cluster: {alarms: [], db_size: 45056, version: 3005, needs_login: no}
          revision: 17
      data:
        cluster_id: 0x6315452a6f1edd47
        size: 81920
        summary:
          cluster_id: 0x6315452a6f1edd47
          member_id: 0xe11203572a01183c
          member_name: m1
          term: 86960001
          last_term: 86960001
          last_index: 75
          commit: 75
          terms: [{term: 86960001, first: 55, last: 75}]
          consistent_index: 74
          revision: 8696000000064
          compact_revision: 8696000000047
          samples: {"16": 2, 20-32/4: 1, 34-44/2: 1, 8696000000048-8696000000064: 1}
          bumps: [{from: 47, to: 8696000000047}]
          alone: true
      process: {age: 20}
      configuration: {name: m1}
      site:
        free_bytes: 436998144
        advertised_peer_urls: [http://10.77.0.1:2380]
        listen_peer_urls: [http://10.77.0.1:2380]
        listens_on: {http://10.77.0.1:2380: yes}
      log:
        lines:
          - " is starting a new election at term 86960000"
          - cluster ID mismatch
          - request cluster ID mismatch
      commands:
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - command: etcdctl compact --physical 8696000000064 --command-timeout=10m
            place: {kind: here}
          - {command: etcdctl defrag --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl alarm disarm, place: {kind: here}}
      unchecked: []
    advice: {cause: cluster-id-mismatch, next: [look, look, look, compare]}
    apply: in-use
    prints: |
      etcd on m1 is in a different cluster than m2 and m3.
      evidence  cluster ID mismatch: m1 has 6315452a6f1edd47, and m3 has
                fb2a1dda88565b (etcd logs "request cluster ID mismatch")
                this disk has 63 writes, and m3 has 16 writes
      data      term 86960001, index 75; a repair would lose nothing on this disk
      note      if their earlier data is lost for good, stop etcd on m2 and m3 and
                recover the best copy
      next      on m2: etcd-rescue diagnose --json > m2.json
                on m3: etcd-rescue diagnose --json > m3.json
                here:  etcd-rescue diagnose /var/lib/etcd --json > m1.json
                copy the files to this machine, then compare them:
                here:  etcd-rescue compare m2.json m3.json m1.json
  - diagnose: m3/2
    like: m3
    observed: {process: {age: 20}}
    advice: {cause: cluster-id-mismatch, next: [look, look, look, compare]}
    apply: in-use
    prints: |
      etcd on m3 is in a different cluster than m1.
      evidence  cluster ID mismatch: m3 has fb2a1dda88565b, and m1 has
                6315452a6f1edd47 (etcd logs "cluster ID mismatch")
                this disk has 16 writes, and m1 has 63 writes
      data      term 2, index 23; a repair would lose nothing on this disk
      note      if a common state is lost for good, stop etcd on m1 and m2 and recover
                the best copy
      next      on m1: etcd-rescue diagnose --json > m1.json
                on m2: etcd-rescue diagnose --json > m2.json
                here:  etcd-rescue diagnose /var/lib/etcd --json > m3.json
                copy the files to this machine, then compare them:
                here:  etcd-rescue compare m1.json m2.json m3.json
  - compare: [m2, m1/2, m3/2]
    advice: {keep: m1, next: [compare, stop, stop, rejoin, rejoin, diagnose]}
    prints: |
      Only one of these histories can be kept, and you have to choose.

      choice    m1 (serving now)
                last change unknown
                keeping m1 loses 2 to 16 writes that only m2 and m3 have

      choice    m2 and m3 (serving now)
                last change unknown
                keeping m2 loses 49 to 63 writes that only m1 has
  - diagnose: m3/3
    like: m1/2
    observed:
      self:
        member: m3.3
        members: [m2.3, m3.3, m1.3]
        is_leader: false
        revision: 8696000000066
        hash: {revision: 8696000000066, compact_revision: 8696000000047, hash: 898285188}
      others:
        - member: m2.3
          reach: has-leader
          cluster_id: 0x6315452a6f1edd47
          members: [m2.3, m3.3, m1.3]
          reads: yes
          revision: 8696000000066
          hash: {revision: 8696000000066, compact_revision: 8696000000047, hash: 898285188}
        - member: m1.3
          reach: has-leader
          cluster_id: 0x6315452a6f1edd47
          members: [m2.3, m3.3, m1.3]
          is_leader: true
          reads: yes
          revision: 8696000000066
          hash: {revision: 8696000000066, compact_revision: 8696000000047, hash: 898285188}
      data:
        summary:
          member_id: 0xa690b34d7a9d20fd
          member_name: m3
          last_index: 95
          commit: 94
          terms: [{term: 86960001, first: 92, last: 95}]
          consistent_index: 95
          revision: 8696000000066
          samples: {"16": 2, 20-36/4: 1, 38-44/2: 1, 8696000000048-8696000000050/2: 1,
                    8696000000051-8696000000066: 1}
          repair_loss: none
          alone: false
        repair: {is_possible: unknown}
      process: {age: 12}
      configuration: {name: m3}
      site:
        free_bytes: 372981760
        advertised_peer_urls: [http://10.77.0.3:2380]
        listen_peer_urls: [http://10.77.0.3:2380]
        listens_on: {http://10.77.0.3:2380: yes}
      log: {lines: ["etcdserver: request timed out"]}
      commands:
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - command: etcdctl compact --physical 8696000000066 --command-timeout=10m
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
