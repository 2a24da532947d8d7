about: Real etcd 3.7.5 shows removed-member-returned.
scene: symptoms/members-return-after-a-rescue
members:
  m1:
    id: 0xb71f75320dc06a6c
    name: m1
    peer_urls: [http://127.0.0.1:2380]
    client_urls: [http://127.0.0.1:2379]
  m2: {name: m2, peer_urls: [http://127.0.0.2:2380]}
  m2.2:
    id: 0x23284278a2d8a0e6
    name: m2
    peer_urls: [http://127.0.0.2:2380]
    client_urls: [http://127.0.0.2:2379]
  m3:
    id: 0xcc4a03f30001902d
    name: m3
    peer_urls: [http://127.0.0.3:2380]
    client_urls: [http://127.0.0.3:2379]
  m3.2: {name: m3, peer_urls: [http://127.0.0.3:2380]}
  m2.3: {name: m2, peer_urls: [http://127.0.0.2:2380], client_urls: [http://127.0.0.2:2379]}
  m3.3: {name: m3, peer_urls: [http://127.0.0.3:2380], client_urls: [http://127.0.0.3:2379]}
commands:
  - diagnose: m1
    observed:
      self: {member: m1}
      others:
        - member: m2
          reach: has-leader
          cluster_id: 0x6d05ff0701ee2767
          members: [m2.2, m1, m3]
          is_leader: true
          reads: yes
          cluster: {alarms: [], db_size: 90112, version: 3007, needs_login: no}
          revision: 71
        - member: m3.2
          reach: has-leader
          cluster_id: 0x6d05ff0701ee2767
          members: [m2.2, m1, m3]
          reads: yes
          cluster: {alarms: [], db_size: 90112, version: 3007, needs_login: no}
          revision: 71
      data:
        state: present
        cluster_id: 0x6d05ff0701ee2767
        version: 3007
        oldest_version: 3007
        size: 65536
        has_current_members: true
        is_database_checked: true
        summary:
          label: /srv/m1/etcd
          cluster_id: 0x6d05ff0701ee2767
          member_id: 0xb71f75320dc06a6c
          member_name: m1
          cluster_version: 3.7.0
          server_version: 3.7.5
          has_log: true
          is_log_intact: true
          term: 86930000
          last_term: 86930000
          last_index: 51
          commit: 51
          terms:
            - {term: 1, first: 1, last: 3}
            - {term: 2, first: 4, last: 8}
            - {term: 3, first: 9, last: 49}
            - {term: 86930000, first: 50, last: 51, leads_alone: true, writes_since: 0}
          has_backend: true
          consistent_index: 49
          revision: 8693000000041
          compact_revision: 8693000000041
          samples: {4-8/4: 1, 10-26/2: 1, 27-41: 1}
          bumps: [{from: 41, to: 8693000000041}]
          alone: true
        can_undo: true
        removed_by_rescue: [m2.3, m3.3]
      process: {is_connected: no}
      configuration: {name: m1, file: /etc/systemd/system/etcd.service, version: 3007,
                      quota: 2147483648}
      site:
        quota: 2147483648
        free_bytes: 12122992640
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
          - {command: etcdctl defrag --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl alarm disarm, place: {kind: here}}
      checked: [database, WAL, alarms, free space, configuration, certificates, other members,
                "etcd's log"]
    advice: {cause: removed-member-returned, next: [stop, undo, diagnose]}
    apply: members-answer
    prints: |
      m2 and m3, which the rescue of m1 has removed, are back.
      evidence  this disk has 40 writes, and m2 has 70 writes
      cluster   m2 and m3 run as a separate cluster
      also      etcd on m1 has a cluster of its own, with the same cluster ID as m2
                and m3.
      note      do not start this data: it would make m2 and m3 exit
      next      systemctl stop etcd  # stop etcd
                etcd-rescue undo /srv/m1/etcd
                etcd-rescue diagnose /srv/m1/etcd
