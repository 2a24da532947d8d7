about: Real etcd 3.7.5 shows disk-stalls.
scene: symptoms/disk-stalls
members:
  m1:
    id: 0xb71f75320dc06a6c
    name: m1
    peer_urls: [http://127.0.0.1:2380]
    client_urls: [http://127.0.0.1:2379]
commands:
  - diagnose: m1
    observed:
      self:
        member: m1
        reach: has-leader
        cluster_id: 0x1c45a069f3a1d796
        members: [m1]
        is_leader: true
        reads: yes
      data:
        state: present
        cluster_id: 0x1c45a069f3a1d796
        version: 3007
        oldest_version: 3007
        size: 77824
        has_current_members: true
        is_database_checked: true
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
          last_index: 50
          commit: 45
          terms: [{term: 1, first: 1, last: 1}, {term: 2, first: 2, last: 50}]
          has_backend: true
          consistent_index: 50
          revision: 47
          samples: {4-16/4: 1, 18-32/2: 1, 33-47: 1}
          alone: true
      process: {is_running: true, age: 8}
      configuration: {name: m1, file: /etc/systemd/system/etcd.service, version: 3007,
                      quota: 2147483648, lists_only_itself: true}
      log:
        command: tail -n 50 /srv/m1.log
        lines: [" is starting a new election at term 1", slow fdatasync]
        longest_sync: 6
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
          - {command: etcdctl compact --physical 47 --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl defrag --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl alarm disarm, place: {kind: here}}
      checked: [database, WAL, alarms, free space, configuration, certificates, reads, "etcd's log"]
    advice: {cause: disk-stalls, next: [look]}
    apply: allowed
    prints: |
      The disk of etcd on m1 stalls, so that requests time out.
      evidence  in the last minute, a sync of the WAL took 6 s; it should take
                milliseconds (etcd logs "slow fdatasync")
      cluster   m1 is the only member
      note      the data is not at fault, and a restart does not help
      next      # look for disk errors, and take other load off this disk or move etcd
                # to a faster one:
                dmesg | tail -n 50; findmnt -T /srv/m1/etcd
