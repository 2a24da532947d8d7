about: Real etcd 3.7.5 shows database-corrupt, database-behind-snapshot, wal-corrupt.
scene: symptoms/corruption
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
        size: 118784
        has_current_members: true
        is_database_checked: true
        corruption: {database: "page 3: the page has the wrong page ID 0 in its header"}
        summary:
          label: /srv/m1/etcd
          cluster_id: 0x1c45a069f3a1d796
          member_id: 0xb71f75320dc06a6c
          member_name: m1
          cluster_version: 3.7.0
          server_version: 3.7.5
          has_log: true
          is_log_intact: true
          term: 3
          last_term: 3
          last_index: 106
          commit: 105
          terms:
            - {term: 1, first: 1, last: 1}
            - {term: 2, first: 2, last: 44}
            - {term: 3, first: 45, last: 106}
          has_backend: true
          consistent_index: 106
          revision: 101
          samples: {8-40/8: 1, 44-68/4: 1, 70-86/2: 1, 87-101: 1}
          repair_loss: 0
          alone: true
          damage: ["backend-damaged: the database is corrupt: page 3 is corrupt"]
        repair: {is_possible: yes}
      process: {is_connected: no}
      configuration: {name: m1, file: /etc/systemd/system/etcd.service, version: 3007,
                      quota: 2147483648, lists_only_itself: true}
      log:
        command: tail -n 50 /srv/m1.log
        lines: ["assertion failed: Page expected to be: 3, but self identifies as 0"]
        last_fatal: "panic: assertion failed: Page expected to be: 3, but self identifies as 0"
        keeps_restarting: true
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
          - {command: etcdctl compact --physical 101 --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl defrag --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl alarm disarm, place: {kind: here}}
      checked: [database, WAL, alarms, free space, configuration, certificates, "etcd's log"]
    advice: {cause: database-corrupt, next: [apply]}
    apply: allowed
    prints: |
      etcd on m1 cannot start: its database is corrupt.
      evidence  page 3: the page has the wrong page ID 0 in its header (etcd logs
                "assertion failed: Page expected to be: 3, but self identifies as 0")
      cluster   m1 is the only member
      data      term 3, index 106; a repair would lose nothing on this disk
      next      etcd-rescue apply /srv/m1/etcd
  - diagnose: m1/2
    like: m1
    observed:
      data:
        size: 73728
        has_current_members: false
        corruption:
          database: ""
          behind_snapshot: the snapshot is at entry 104, but the database is only at entry 44
        summary:
          consistent_index: 44
          revision: 41
          samples: {4-8/4: 1, 10-26/2: 1, 27-41: 1}
          unapplied_writes: 60
          alone: false
          damage:
            - "snapshot-ahead-of-backend: the WAL starts from a snapshot at entry 104, but the database has applied entries only up to 44"
        repair:
          options: [{name: "--strategy", value: restore}, {name: "--keep-ids"}]
          needs_stopped_etcd: true
      log:
        lines:
          - "failed to find database snapshot file (snap: snapshot file doesn't exist)"
          - failed to recover v3 backend from snapshot
        last_fatal: "failed to recover v3 backend from snapshot: failed to find database snapshot file (snap: snapshot file doesn't exist)"
      commands:
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - {command: etcdctl compact --physical 41 --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl defrag --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl alarm disarm, place: {kind: here}}
    advice: {cause: database-behind-snapshot, next: [apply]}
    apply: allowed
    prints: |
      etcd on m1 cannot start: its database is older than its Raft snapshot.
      evidence  the snapshot is at entry 104, but the database is only at entry 44
                (etcd logs "failed to find database snapshot file (snap: snapshot file
                doesn't exist)")
      cluster   m1 is the only member
      data      term 3, index 106; a repair would lose nothing on this disk
      next      etcd-rescue apply /srv/m1/etcd --strategy restore --keep-ids
  - diagnose: m1/3
    like: m1
    observed:
      data:
        size: 106496
        has_current_members: false
        corruption:
          database: ""
          wal: the WAL is older than the database (it ends at entry 96, but the database has applied entry 106), so etcd would start and silently drop new writes
        summary:
          is_log_intact: false
          last_index: 96
          commit: 96
          terms:
            - {term: 1, first: 1, last: 1}
            - {term: 2, first: 2, last: 44}
            - {term: 3, first: 45, last: 96}
          alone: false
          damage:
            - "log-ends-before-backend: the WAL is older than the database (it ends at entry 96, but the database has applied entry 106), so etcd would start and silently drop new writes"
            - "log-damaged: member/wal/0000000000000000-0000000000000000.wal: member/wal/0000000000000000-0000000000000000.wal at offset 45728: checksum mismatch (computed 592411c0, stored 1596dbf3); 19 records follow (entries 98 to 106)"
        repair:
          options: [{name: "--strategy", value: restore}, {name: "--keep-ids"}]
          loss: an unknown number of writes and keys
          needs_stopped_etcd: true
      log:
        lines: ["walpb: crc mismatch"]
        last_fatal: "discovery failed: walpb: crc mismatch: expected: 1596dbf3 computed: 592411c0: in file '0000000000000000-0000000000000000.wal' at position: 45728"
    advice: {cause: wal-corrupt, next: [apply]}
    apply: allowed
    prints: |
      etcd on m1 cannot start: its WAL is corrupt.
      evidence  the WAL is older than the database (it ends at entry 96, but the
                database has applied entry 106), so etcd would start and silently drop
                new writes (etcd logs "walpb: crc mismatch")
      cluster   m1 is the only member
      data      term 3, index 106; a repair would lose an unknown number of writes and
                keys
      next      etcd-rescue apply /srv/m1/etcd --strategy restore --keep-ids
