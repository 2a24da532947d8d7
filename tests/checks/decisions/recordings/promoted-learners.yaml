about: Real etcd 3.5.16 shows stale-learners.
scene: symptoms/promoted-learners
members:
  m1:
    id: 0xb71f75320dc06a6c
    name: m1
    peer_urls: [http://127.0.0.1:2380]
    client_urls: [http://127.0.0.1:2379]
  m2:
    id: 0xc6828930c98309
    name: m2
    peer_urls: [http://127.0.0.2:2380]
    client_urls: [http://127.0.0.2:2379]
  m3:
    id: 0x5d1f2464807976db
    name: m3
    peer_urls: [http://127.0.0.3:2380]
    client_urls: [http://127.0.0.3:2379]
commands:
  - diagnose: m1
    observed:
      self:
        member: m1
        reach: has-leader
        cluster_id: 0x1c45a069f3a1d796
        members: [m2, m3, m1]
        is_leader: true
        reads: yes
        revision: 44
        hash: {revision: 44, hash: 1694694470}
      others:
        - member: m2
          reach: has-leader
          cluster_id: 0x1c45a069f3a1d796
          members: [m2, m3, m1]
          reads: yes
          cluster: {alarms: [], db_size: 61440, version: 3005, needs_login: no}
          revision: 44
          hash: {revision: 44, hash: 1694694470}
        - member: m3
          reach: has-leader
          cluster_id: 0x1c45a069f3a1d796
          members: [m2, m3, m1]
          reads: yes
          cluster: {alarms: [], db_size: 61440, version: 3005, needs_login: no}
          revision: 44
          hash: {revision: 44, hash: 1694694470}
      data:
        state: present
        cluster_id: 0x1c45a069f3a1d796
        version: 3005
        oldest_version: 3005
        size: 69632
        has_current_members: true
        is_database_checked: true
        upgrade: {learners: [m2, m3]}
        summary:
          label: /srv/m1/etcd
          cluster_id: 0x1c45a069f3a1d796
          member_id: 0xb71f75320dc06a6c
          member_name: m1
          cluster_version: 3.5.0
          has_log: true
          is_log_intact: true
          term: 2
          last_term: 2
          last_index: 53
          commit: 52
          terms: [{term: 1, first: 1, last: 1}, {term: 2, first: 2, last: 53}]
          has_backend: true
          consistent_index: 53
          revision: 44
          samples: {4-12/4: 1, 14-28/2: 1, 29-44: 1}
      process: {is_running: true, age: 7, is_connected: yes}
      configuration: {name: m1, file: /etc/systemd/system/etcd.service, version: 3005,
                      quota: 2147483648, lists_only_itself: true}
      site:
        quota: 2147483648
        free_bytes: 12123099136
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
        renew:
          - {sentence: "renew the certificates on every member, with the tool that issued them"}
        rejoin: [{command: etcd-rescue rejoin /srv/m1/etcd, action: rejoin}]
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - {command: etcdctl compact --physical 44 --command-timeout=10m, place: {kind: here}}
          - command: etcdctl defrag --endpoints=127.0.0.1:2379,http://127.0.0.2:2379,http://127.0.0.3:2379 --command-timeout=10m
            place: {kind: here}
          - {command: etcdctl alarm disarm, place: {kind: here}}
      checked: [database, WAL, alarms, free space, configuration, certificates, other members,
                reads, hashes, "etcd's log"]
    advice: {cause: healthy, next: [nothing]}
    apply: in-use
    prints: |
      etcd on m1 is healthy.
      cluster   m2 and m3 are running and have a leader
      checked   hash compared with m2 and m3
      note      An upgrade of m1 to etcd 3.6 would fail: promoted members are still
                recorded as learners. `etcd-rescue check` shows the fix.
      next      nothing to do
  - diagnose: m1/3
    like: m1
    observed:
      self: {revision: 47, hash: {revision: 47, hash: 1902376832}}
      others:
        - member: m2
          reach: has-leader
          cluster_id: 0x1c45a069f3a1d796
          members: [m2, m3, m1]
          reads: yes
          revision: 47
          hash: {revision: 47, hash: 1902376832}
        - member: m3
          reach: has-leader
          cluster_id: 0x1c45a069f3a1d796
          members: [m2, m3, m1]
          reads: yes
          revision: 47
          hash: {revision: 47, hash: 1902376832}
      data:
        upgrade: {learners: []}
        summary:
          term: 4
          last_term: 4
          last_index: 61
          commit: 60
          terms:
            - {term: 1, first: 1, last: 1}
            - {term: 2, first: 2, last: 53}
            - {term: 3, first: 54, last: 55}
            - {term: 4, first: 56, last: 61}
          consistent_index: 61
          revision: 47
          samples: {4-16/4: 1, 18-32/2: 1, 33-47: 1}
      process: {age: 0}
      configuration: {version: 3006, lists_only_itself: false}
      site: {free_bytes: 12072706048}
      log:
        lines: [too many learner members]
        last_fatal: "discovery failed: membership: too many learner members in cluster"
        keeps_restarting: true
      commands:
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - {command: etcdctl compact --physical 47 --command-timeout=10m, place: {kind: here}}
          - command: etcdctl defrag --endpoints=127.0.0.1:2379,http://127.0.0.2:2379,http://127.0.0.3:2379 --command-timeout=10m
            place: {kind: here}
          - {command: etcdctl alarm disarm, place: {kind: here}}
    advice: {cause: healthy, next: [nothing]}
    apply: in-use
    prints: |
      etcd on m1 is healthy.
      cluster   m2 and m3 are running and have a leader
      checked   hash compared with m2 and m3
      next      nothing to do
