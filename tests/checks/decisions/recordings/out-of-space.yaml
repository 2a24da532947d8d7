about: Real etcd 3.7.5 shows disk-full, quota-exceeded.
scene: symptoms/out-of-space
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
        size: 61440
        has_current_members: true
        is_database_checked: true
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
          last_index: 50
          commit: 49
          terms:
            - {term: 1, first: 1, last: 1}
            - {term: 2, first: 2, last: 44}
            - {term: 3, first: 45, last: 50}
          has_backend: true
          consistent_index: 44
          revision: 41
          samples: {4-8/4: 1, 10-26/2: 1, 27-41: 1}
          unapplied_writes: 4
          alone: true
      access: {free_bytes: 0}
      process: {is_connected: no}
      configuration: {name: m1, file: /etc/systemd/system/etcd.service, version: 3007,
                      quota: 2097152, lists_only_itself: true}
      log:
        command: tail -n 50 /srv/m1.log
        lines: [" is starting a new election at term 2", no space left on device]
        last_fatal: "failed to commit tx: write /srv/m1/etcd/member/snap/db: no space left on device"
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
        free_disk:
          - sentence: "free up space on etcd's disk, but delete no etcd files: only 0 B is free, and etcd exits if it cannot allocate 61 MiB"
          - {command: "du -xah /srv/m1 | sort -h | tail", place: {kind: here}, action: look}
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - {command: etcdctl compact --physical 41 --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl defrag --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl alarm disarm, place: {kind: here}}
      checked: [database, WAL, alarms, free space, configuration, certificates, "etcd's log"]
    advice: {cause: disk-full, next: [look]}
    apply: allowed
    prints: |
      etcd on m1 cannot run: its disk is full.
      evidence  0 B of free space is left (etcd logs "no space left on device")
      cluster   m1 is the only member
      next      # free up space on etcd's disk, but delete no etcd files: only 0 B is
                # free, and etcd exits if it cannot allocate 61 MiB:
                du -xah /srv/m1 | sort -h | tail
  - diagnose: m1/2
    like: m1
    observed: {access: {free_bytes: none}, commands: {free_disk: []}}
    advice: {cause: stopped, next: [start]}
    apply: allowed
    prints: |
      etcd on m1 is not running.
      evidence  its last run failed for lack of space; the last fatal log line: failed
                to commit tx: write /srv/m1/etcd/member/snap/db: no space left on
                device
      cluster   m1 is the only member
      checked   database structure, WAL, alarms, free space, configuration,
                certificates, etcd's log
      note      its disk has free space now; if it exits again, check the file system
                and the quota of the path in that log line
      next      systemctl start etcd  # start etcd
  - diagnose: m1/3
    like: m1
    observed:
      data:
        size: 2097152
        alarms: {no_space: true}
        usage:
          - "2 MiB: 64.9 KiB live data, 1.4 MiB history, 552 KiB free pages"
          - /busy 1.3 MiB (1 key), /first/ 17.7 KiB (40 keys)
        summary:
          term: 4
          last_term: 4
          last_index: 93
          commit: 92
          terms:
            - {term: 1, first: 1, last: 1}
            - {term: 2, first: 2, last: 44}
            - {term: 3, first: 45, last: 50}
            - {term: 4, first: 51, last: 93}
          consistent_index: 93
          revision: 84
          samples: {8-24/8: 1, 28-52/4: 1, 54-68/2: 1, 69-84: 1}
          unapplied_writes: 0
          repair_loss: 0
        repair: {is_possible: yes, options: [{name: "--compact"}]}
      access: {free_bytes: 14606336}
      log:
        lines: [" is starting a new election at term 3"]
        last_fatal: ""
        keeps_restarting: true
      commands:
        free_disk:
          - sentence: "free up space on etcd's disk, but delete no etcd files: only 13.9 MiB is free, and etcd exits if it cannot allocate 61 MiB"
          - {command: "du -xah /srv/m1 | sort -h | tail", place: {kind: here}, action: look}
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - {command: etcdctl compact --physical 84 --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl defrag --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl alarm disarm, place: {kind: here}}
    advice: {cause: quota-exceeded, next: [apply]}
    apply: allowed
    prints: |
      etcd rejects all writes: its database has reached the quota (NOSPACE).
      evidence  the database size on m1 is 2 MiB, and the quota is 2 MiB
                2 MiB: 64.9 KiB live data, 1.4 MiB history, 552 KiB free pages
                /busy 1.3 MiB (1 key), /first/ 17.7 KiB (40 keys)
      cluster   m1 is the only member
      data      term 4, index 93; a repair would lose nothing on this disk
      also      etcd on m1 keeps exiting without naming an error.
      also      The disk of etcd on m1 is full or nearly full.
      next      etcd-rescue apply /srv/m1/etcd --compact
