about: Real etcd 3.7.5 shows wrong-version.
scene: symptoms/older-etcd
members:
  m1:
    id: 0xb71f75320dc06a6c
    name: m1
    peer_urls: [http://127.0.0.1:2380]
    client_urls: [http://127.0.0.1:2379]
commands:
  - diagnose: m1
    observed:
      self: {member: m1}
      data:
        state: present
        cluster_id: 0x1c45a069f3a1d796
        version: 3007
        oldest_version: 3007
        size: 57344
        has_current_members: true
        is_database_checked: true
        summary:
          label: /srv/m1/etcd
          cluster_id: 0x1c45a069f3a1d796
          member_id: 0xb71f75320dc06a6c
          member_name: m1
          cluster_version: 3.7.0
          server_version: 3.6.18
          has_log: true
          is_log_intact: true
          term: 2
          last_term: 2
          last_index: 44
          commit: 43
          terms: [{term: 1, first: 1, last: 1}, {term: 2, first: 2, last: 44}]
          has_backend: true
          consistent_index: 44
          revision: 41
          samples: {4-8/4: 1, 10-26/2: 1, 27-41: 1}
          alone: true
      process: {is_connected: no}
      configuration: {name: m1, file: /etc/systemd/system/etcd.service, version: 3006,
                      quota: 2147483648, lists_only_itself: true}
      log:
        command: tail -n 50 /srv/m1.log
        lines: ["version \\\"3.7.0\\\" is not supported"]
        last_fatal: "discovery failed: version \"3.7.0\" is not supported"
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
          - {command: etcdctl compact --physical 41 --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl defrag --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl alarm disarm, place: {kind: here}}
      checked: [database, WAL, alarms, free space, configuration, certificates, "etcd's log"]
    advice: {cause: wrong-version}
    apply: allowed
    prints: |
      etcd on m1 cannot start: it has the wrong version for its data or its cluster.
      evidence  the data was written by etcd 3.7, and the node starts etcd 3.6 (etcd
                logs "version \"3.7.0\" is not supported")
      cluster   m1 is the only member
      note      a downgrade has to be enabled first, with etcdctl downgrade
      next      install etcd 3.7 again, or set that version in
                /etc/systemd/system/etcd.service, and run `systemctl daemon-reload`;
                then start etcd
