about: Real etcd 3.7.5 shows member-never-started.
scene: symptoms/added-member-never-starts
members:
  m1:
    id: 0xb71f75320dc06a6c
    name: m1
    peer_urls: [http://127.0.0.1:2380]
    client_urls: [http://127.0.0.1:2379]
  unnamed: {id: 0x7e348af9aac85f87, peer_urls: [http://127.0.0.2:2380]}
commands:
  - diagnose: m1
    observed:
      self: {member: m1, reach: no-leader, cluster_id: 0x1c45a069f3a1d796, members: [unnamed, m1]}
      others: [{member: unnamed, reach: down, reason: connection refused, is_on_this_machine: true}]
      data:
        state: present
        cluster_id: 0x1c45a069f3a1d796
        version: 3007
        oldest_version: 3007
        size: 2166784
        has_current_members: true
        is_database_checked: true
        alarms: {no_space: true}
        usage:
          - "2.1 MiB: 64.8 KiB live data, 1.4 MiB history, 588 KiB free pages"
          - /busy 1.4 MiB (1 key), /first/ 17.7 KiB (40 keys)
        summary:
          label: /srv/m1/etcd
          cluster_id: 0x1c45a069f3a1d796
          member_id: 0xb71f75320dc06a6c
          member_name: m1
          cluster_version: 3.7.0
          has_log: true
          is_log_intact: true
          term: 2
          last_term: 2
          last_index: 90
          commit: 89
          terms: [{term: 1, first: 1, last: 1}, {term: 2, first: 2, last: 90}]
          has_backend: true
          consistent_index: 90
          revision: 85
          samples: {8-24/8: 1, 28-52/4: 1, 54-70/2: 1, 71-85: 1}
          repair_loss: 0
        repair: {is_possible: yes, options: [{name: "--compact"}]}
      process: {is_running: true, age: 7}
      configuration: {name: m1, file: /etc/systemd/system/etcd.service, version: 3007,
                      quota: 2097152, lists_only_itself: true}
      log:
        command: tail -n 50 /srv/m1.log
        lines:
          - " lost leader b71f75320dc06a6c at term 2"
          - prober detected unhealthy status
          - " is starting a new election at term 2"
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
          - {command: etcdctl compact --physical 85 --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl defrag --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl alarm disarm, place: {kind: here}}
      checked: [database, WAL, alarms, free space, configuration, certificates, other members,
                "etcd's log"]
    advice: {cause: member-never-started, next: [apply]}
    apply: allowed
    prints: |
      etcd on m1 has lost quorum: a member was added and never started.
      evidence  the voter at http://127.0.0.2:2380 has never joined (etcd logs "prober
                detected unhealthy status")
      cluster   http://127.0.0.2:2380: connection refused
      data      term 2, index 90; a repair would lose nothing on this disk
      also      etcd rejects all writes: its database has reached the quota (NOSPACE).
      note      if the added member can be started, start it instead of recovering the
                cluster
      next      etcd-rescue apply /srv/m1/etcd --compact
