about: Real etcd 3.7.5 shows quota-exceeded, corrupt-alarm.
scene: symptoms/alarms
members:
  m1:
    id: 0xb71f75320dc06a6c
    name: m1
    peer_urls: [http://127.0.0.1:2380]
    client_urls: [http://127.0.0.1:2379]
  m2:
    id: 0x23284278a2d8a0e6
    name: m2
    peer_urls: [http://127.0.0.2:2380]
    client_urls: [http://127.0.0.2:2379]
  m3:
    id: 0xcc4a03f30001902d
    name: m3
    peer_urls: [http://127.0.0.3:2380]
    client_urls: [http://127.0.0.3:2379]
commands:
  - diagnose: m1
    observed:
      self:
        member: m1
        reach: has-leader
        cluster_id: 0x6d05ff0701ee2767
        members: [m2, m1, m3]
        reads: yes
        revision: 89
        hash: {revision: 89, hash: 1593576744}
      others:
        - member: m2
          reach: has-leader
          cluster_id: 0x6d05ff0701ee2767
          members: [m2, m1, m3]
          is_leader: true
          reads: yes
          cluster:
            alarms: [{member_id: 0xb71f75320dc06a6c, type: nospace}]
            db_size: 2166784
            version: 3007
            needs_login: no
          revision: 89
          hash: {revision: 89, hash: 1593576744}
        - member: m3
          reach: has-leader
          cluster_id: 0x6d05ff0701ee2767
          members: [m2, m1, m3]
          reads: yes
          cluster:
            alarms: [{member_id: 0xb71f75320dc06a6c, type: nospace}]
            db_size: 2142208
            version: 3007
            needs_login: no
          revision: 89
          hash: {revision: 89, hash: 1593576744}
      data:
        state: present
        cluster_id: 0x6d05ff0701ee2767
        version: 3007
        oldest_version: 3007
        size: 2224128
        has_current_members: true
        is_database_checked: true
        alarms: {no_space: true}
        usage:
          - "2.1 MiB: 64.8 KiB live data, 1.6 MiB history, 508 KiB free pages"
          - /busy 1.5 MiB (1 key), /first/ 17.7 KiB (40 keys)
        summary:
          label: /srv/m1/etcd
          cluster_id: 0x6d05ff0701ee2767
          member_id: 0xb71f75320dc06a6c
          member_name: m1
          cluster_version: 3.7.0
          has_log: true
          is_log_intact: true
          term: 3
          last_term: 3
          last_index: 99
          commit: 98
          terms:
            - {term: 1, first: 1, last: 3}
            - {term: 2, first: 4, last: 8}
            - {term: 3, first: 9, last: 99}
          has_backend: true
          consistent_index: 98
          revision: 89
          samples: {8-24/8: 1, 28-56/4: 1, 58-74/2: 1, 75-89: 1}
      process: {is_running: true, age: 2, is_connected: yes}
      configuration: {name: m1, file: /etc/systemd/system/etcd.service, version: 3007,
                      quota: 2097152}
      site:
        quota: 2097152
        free_bytes: 12116770816
        max_learners: 1
        advertised_peer_urls: [http://127.0.0.1:2380]
        listen_peer_urls: [http://127.0.0.1:2380]
        listens_on: {http://127.0.0.1:2380: yes}
      log: {command: tail -n 50 /srv/m1.log, lines: [" is starting a new election at term 1"]}
      commands:
        target: /srv/m1/etcd
        directory: /srv/m1/etcd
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
        rejoin: [{command: etcd-rescue rejoin /srv/m1/etcd, action: rejoin}]
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - {command: etcdctl compact --physical 89 --command-timeout=10m, place: {kind: here}}
          - command: etcdctl defrag --endpoints=127.0.0.1:2379,http://127.0.0.2:2379,http://127.0.0.3:2379 --command-timeout=10m
            place: {kind: here}
          - {command: etcdctl alarm disarm, place: {kind: here}}
      checked: [database, WAL, alarms, free space, configuration, certificates, other members,
                reads, hashes, "etcd's log"]
    advice: {cause: quota-exceeded}
    apply: in-use
    prints: |
      etcd rejects all writes: its database has reached the quota (NOSPACE).
      evidence  the database size on m1 is 2.1 MiB, and the quota is 2 MiB
                2.1 MiB: 64.8 KiB live data, 1.6 MiB history, 508 KiB free pages
                /busy 1.5 MiB (1 key), /first/ 17.7 KiB (40 keys)
      cluster   m2 and m3 are running and have a leader
      next      # free space in the database, so that etcd accepts writes again:
                etcdctl compact --physical 89 --command-timeout=10m
                etcdctl defrag --endpoints=127.0.0.1:2379,http://127.0.0.2:2379,http://127.0.0.3:2379 --command-timeout=10m
                etcdctl alarm disarm
  - diagnose: m1/2
    like: m1
    observed:
      self: {revision: 105, hash: {revision: 105, compact_revision: 89, hash: 3544570095}}
      others:
        - member: m2
          reach: has-leader
          cluster_id: 0x6d05ff0701ee2767
          members: [m2, m1, m3]
          is_leader: true
          reads: yes
          cluster:
            alarms: [{member_id: 0xb71f75320dc06a6c, type: corrupt}]
            db_size: 929792
            version: 3007
            needs_login: no
          revision: 105
          hash: {revision: 105, compact_revision: 89, hash: 3544570095}
        - member: m3
          reach: has-leader
          cluster_id: 0x6d05ff0701ee2767
          members: [m2, m1, m3]
          reads: yes
          cluster:
            alarms: [{member_id: 0xb71f75320dc06a6c, type: corrupt}]
            db_size: 1032192
            version: 3007
            needs_login: no
          revision: 105
          hash: {revision: 105, compact_revision: 89, hash: 3544570095}
      data:
        size: 929792
        alarms: {no_space: false, corrupt: [0xb71f75320dc06a6c]}
        usage: []
        summary:
          last_index: 165
          commit: 164
          terms:
            - {term: 1, first: 1, last: 3}
            - {term: 2, first: 4, last: 8}
            - {term: 3, first: 9, last: 165}
          consistent_index: 165
          revision: 105
          compact_revision: 89
          samples: {8-40/8: 1, 90-105: 1}
          corrupt_members: [0xb71f75320dc06a6c]
      process: {age: 18}
      site: {free_bytes: 12120326144}
      log: {lines: [" is starting a new election at term 1", "etcdserver: corrupt cluster"]}
      commands:
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - {command: etcdctl compact --physical 105 --command-timeout=10m, place: {kind: here}}
          - command: etcdctl defrag --endpoints=127.0.0.1:2379,http://127.0.0.2:2379,http://127.0.0.3:2379 --command-timeout=10m
            place: {kind: here}
          - {command: etcdctl alarm disarm, place: {kind: here}}
    advice: {cause: corrupt-alarm, next: [rejoin]}
    apply: in-use
    prints: |
      etcd rejects all writes: the CORRUPT alarm is set.
      evidence  etcd found that the data of m1 differs from the leader's (etcd logs
                "etcdserver: corrupt cluster")
      cluster   m2 and m3 are running and have a leader, so no data is at risk
      next      etcd-rescue rejoin /srv/m1/etcd
