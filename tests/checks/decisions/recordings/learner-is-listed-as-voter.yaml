about: Real etcd 3.5.30 shows hidden-learner.
scene: symptoms/learner-is-listed-as-voter
members:
  m1:
    id: 0x7faf159126b6f499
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
        revision: 41
        hash: {revision: 41, hash: 480325422}
      others:
        - member: m2
          reach: has-leader
          cluster_id: 0x6d05ff0701ee2767
          members: [m2, m1, m3]
          is_leader: true
          reads: yes
          cluster: {alarms: [], db_size: 65536, version: 3005, needs_login: no}
          revision: 41
          hash: {revision: 41, hash: 480325422}
        - member: m3
          reach: has-leader
          cluster_id: 0x6d05ff0701ee2767
          members: [m2, m1, m3]
          reads: yes
          cluster: {alarms: [], db_size: 65536, version: 3005, needs_login: no}
          revision: 41
          hash: {revision: 41, hash: 480325422}
      data:
        state: present
        cluster_id: 0x6d05ff0701ee2767
        version: 3005
        oldest_version: 3005
        size: 53248
        has_current_members: true
        hidden_learners: [0x7faf159126b6f499]
        is_database_checked: true
        summary:
          label: /srv/m1/etcd
          cluster_id: 0x6d05ff0701ee2767
          member_id: 0x7faf159126b6f499
          member_name: m1
          cluster_version: 3.5.0
          has_log: true
          is_log_intact: true
          term: 3
          last_term: 3
          last_index: 53
          commit: 53
          terms:
            - {term: 1, first: 1, last: 3}
            - {term: 2, first: 4, last: 8}
            - {term: 3, first: 9, last: 53}
          has_backend: true
          consistent_index: 53
          revision: 41
          samples: {4-8/4: 1, 10-26/2: 1, 27-41: 1}
          learner: true
      process: {is_running: true, age: 1, is_connected: yes}
      configuration: {name: m1, file: /etc/systemd/system/etcd.service, version: 3005,
                      quota: 2147483648}
      site:
        quota: 2147483648
        free_bytes: 12123062272
        max_learners: 1
        advertised_peer_urls: [http://127.0.0.1:2380]
        listen_peer_urls: [http://127.0.0.1:2380]
        listens_on: {http://127.0.0.1:2380: yes}
      log: {command: tail -n 50 /srv/m1.log}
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
          - {command: etcdctl compact --physical 41 --command-timeout=10m, place: {kind: here}}
          - command: etcdctl defrag --endpoints=127.0.0.1:2379,http://127.0.0.2:2379,http://127.0.0.3:2379 --command-timeout=10m
            place: {kind: here}
          - {command: etcdctl alarm disarm, place: {kind: here}}
      checked: [database, WAL, alarms, free space, configuration, certificates, other members,
                reads, hashes, "etcd's log"]
    advice: {cause: hidden-learner, next: [rejoin]}
    apply: in-use
    prints: |
      m1 is listed as a voter, but it is a learner and does not vote.
      evidence  the Raft configuration has it as a learner; `etcdctl member update`
                clears that flag in the member list only
      cluster   m2 and m3 are running and have a leader, so no data is at risk
      next      etcd-rescue rejoin /srv/m1/etcd
