about: Two emptied nodes found an empty cluster while the restore waits at its prompt.
scene: outages/empty-cluster-at-restore-prompt
members:
  m3: {name: m3, peer_urls: [http://10.77.0.3:2380]}
  m1: {name: m1, peer_urls: [http://10.77.0.1:2380]}
  m2: {name: m2, peer_urls: [http://10.77.0.2:2380]}
  m1.2:
    id: 0xa6a838b39ef92d98
    name: m1
    peer_urls: [http://10.77.0.1:2380]
    client_urls: [http://10.77.0.1:2379]
  m3.2:
    id: 0x51d2f78423c3cd11
    name: m3
    peer_urls: [http://10.77.0.3:2380]
    client_urls: [http://10.77.0.3:2379]
  m2.2:
    id: 0xdceea3c98334ee13
    name: m2
    peer_urls: [http://10.77.0.2:2380]
    client_urls: [http://10.77.0.2:2379]
commands:
  - diagnose: m3
    observed:
      self: {member: m3}
      others:
        - {member: m1, reach: unreachable, reason: no response within 2 s}
        - {member: m2, reach: unreachable, reason: no response within 2 s}
      data: {state: empty}
      process: {is_connected: no}
      configuration: {name: m3, file: /etc/systemd/system/etcd.service, quota: 2147483648}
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
      etcd on m3 has no data.
      evidence  the data directory is empty or missing, and no other member responds
      cluster   m1 and m2: no response within 2 s
      note      if another member still has its data, recover that member instead; if
                m1 and m2 are running, check the network
      question  are m1 and m2 switched off, or lost for good?
      next      etcd-rescue apply /var/lib/etcd --from BACKUP
  - diagnose: m1
    like: m3
    observed:
      self:
        member: m1.2
        reach: has-leader
        cluster_id: 0x5a644982aec1d8df
        members: [m3.2, m1.2, m2.2]
        reads: yes
        revision: 8696000000050
        hash: {revision: 8696000000050, compact_revision: 8696000000047, hash: 3719387244}
      others:
        - member: m3.2
          reach: has-leader
          cluster_id: 0x5a644982aec1d8df
          members: [m3.2, m1.2, m2.2]
          is_leader: true
          reads: yes
          revision: 8696000000050
          hash: {revision: 8696000000050, compact_revision: 8696000000047, hash: 3719387244}
        - member: m2.2
          reach: has-leader
          cluster_id: 0x5a644982aec1d8df
          members: [m3.2, m1.2, m2.2]
          reads: yes
          revision: 8696000000050
          hash: {revision: 8696000000050, compact_revision: 8696000000047, hash: 3719387244}
      data:
        state: present
        cluster_id: 0x5a644982aec1d8df
        version: 3005
        oldest_version: 3005
        size: 81920
        has_current_members: true
        is_database_checked: true
        summary:
          label: /var/lib/etcd
          cluster_id: 0x5a644982aec1d8df
          member_id: 0xa6a838b39ef92d98
          member_name: m1
          cluster_version: 3.5.0
          has_log: true
          is_log_intact: true
          term: 86960001
          last_term: 86960001
          last_index: 78
          commit: 77
          terms: [{term: 86960001, first: 65, last: 78}]
          has_backend: true
          consistent_index: 78
          revision: 8696000000050
          compact_revision: 8696000000047
          samples: {16-20/4: 1, 22-28/2: 1, 32-34/2: 1, 35-44: 1, 47-8696000000048/8696000000001: 1,
                    8696000000049-8696000000050: 1}
          bumps: [{from: 47, to: 8696000000047}]
      process: {is_running: true, age: 22, is_connected: yes}
      configuration: {name: m1, version: 3005}
      site:
        quota: 2147483648
        free_bytes: 372981760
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
          - command: etcdctl compact --physical 8696000000050 --command-timeout=10m
            place: {kind: here}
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
