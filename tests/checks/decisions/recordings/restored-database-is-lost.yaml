about: Real etcd 3.4.23 shows database-behind-snapshot.
scene: symptoms/restored-database-is-lost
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
        version: 3004
        oldest_version: 3004
        size: 20480
        is_database_checked: true
        corruption: {behind_snapshot: member/snap/db is missing, is_database_missing: true}
        summary:
          label: /srv/m1/etcd
          cluster_id: 0x1c45a069f3a1d796
          member_id: 0xb71f75320dc06a6c
          member_name: m1
          cluster_version: 3.4.0
          has_log: true
          is_log_intact: true
          term: 2
          last_term: 2
          last_index: 5
          commit: 5
          terms: [{term: 1, first: 1, last: 1}, {term: 2, first: 2, last: 5}]
          has_backend: true
          revision: 1
          unapplied_writes: 1
          is_beyond_repair: true
          damage:
            - "backend-missing: member/snap/db is empty, and the WAL lacks the keys that the cluster was restored with"
            - "snapshot-ahead-of-backend: the WAL starts from a snapshot at entry 1, but the database has applied entries only up to 0"
        repair: {is_possible: no}
      process: {is_connected: no}
      configuration: {name: m1, file: /etc/systemd/system/etcd.service, version: 3004,
                      quota: 2147483648, lists_only_itself: true}
      log:
        command: tail -n 50 /srv/m1.log
        lines: ["failed to find database snapshot file (snap: snapshot file doesn't exist)"]
        last_fatal: "2026-12-29 05:49:49.769838 C | etcdserver: recovering backend from snapshot error: failed to find database snapshot file (snap: snapshot file doesn't exist)"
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
          - {command: etcdctl defrag --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl alarm disarm, place: {kind: here}}
      checked: [database, WAL, alarms, free space, configuration, certificates, "etcd's log"]
    advice: {cause: database-behind-snapshot, next: [restore]}
    apply: allowed
    prints: |
      etcd on m1 cannot start: its database is missing.
      evidence  member/snap/db is missing (etcd logs "failed to find database snapshot
                file (snap: snapshot file doesn't exist)")
      cluster   m1 is the only member
      data      term 2, index 5; it cannot be repaired
      note      this data cannot be repaired: restore a backup, or recover another
                member
      next      etcd-rescue apply /srv/m1/etcd --from BACKUP
