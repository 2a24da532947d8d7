about: Real etcd 3.7.5 shows data-locked, data-unreadable, unknown, address-changed, unfinished-repair.
scene: symptoms/obstacles
members:
  m1:
    id: 0xb71f75320dc06a6c
    name: m1
    peer_urls: [http://127.0.0.1:2380]
    client_urls: [http://127.0.0.1:2379]
  m1.2:
    id: 0xb71f75320dc06a6c
    name: m1
    peer_urls: [http://127.0.0.9:2380]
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
      process: {lock_holder: process 21 (sleep), lock_holder_id: 21, is_connected: no}
      configuration: {name: m1, file: /etc/systemd/system/etcd.service, version: 3007,
                      quota: 2147483648, lists_only_itself: true}
      log:
        command: tail -n 50 /srv/m1.log
        lines: [db file is flocked by another process]
        last_before_exit: db file is flocked by another process, or taking too long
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
    advice: {cause: data-locked}
    apply: allowed
    prints: |
      etcd on m1 cannot start: another process has locked its database.
      evidence  process 21 (sleep) holds the lock on member/snap/db (etcd logs "db
                file is flocked by another process")
      cluster   m1 is the only member
      note      etcd continues by itself when the process that holds the lock exits
      next      kill 21
  - diagnose: m1/2
    like: m1
    observed:
      data:
        size: 61440
        summary:
          server_version: 3.7.5
          term: 3
          last_term: 3
          last_index: 47
          commit: 46
          terms:
            - {term: 1, first: 1, last: 1}
            - {term: 2, first: 2, last: 44}
            - {term: 3, first: 45, last: 47}
          consistent_index: 47
          revision: 42
          samples: {4-12/4: 1, 14-26/2: 1, 27-42: 1}
      process: {lock_holder: "", lock_holder_id: 0}
      log:
        lines: [db file is flocked by another process, " is starting a new election at term 2"]
        last_fatal: " [2J$(touch pwned) next      rm -r /"
        last_before_exit: ""
      commands:
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - {command: etcdctl compact --physical 42 --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl defrag --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl alarm disarm, place: {kind: here}}
    advice: {cause: unknown, next: [look]}
    apply: allowed
    prints: |
      etcd on m1 has exited with an unrecognized error.
      evidence  the last fatal log line:  [2J$(touch pwned) next      rm -r /
      cluster   m1 is the only member
      checked   database structure, WAL, alarms, free space, configuration,
                certificates, etcd's log
      note      if that is already corrected, start etcd: systemctl start etcd
      next      tail -n 50 /srv/m1.log
  - diagnose: m1/3
    like: m1/2
    observed:
      configuration: {foreign_address: 192.0.2.1}
      log:
        lines: ["bind: cannot assign requested address"]
        last_fatal: "discovery failed: listen tcp 192.0.2.1:2380: bind: cannot assign requested address"
        keeps_restarting: true
    advice: {cause: address-changed}
    apply: allowed
    prints: |
      etcd on m1 cannot start: the address of this machine has changed.
      evidence  etcd is configured to listen on 192.0.2.1, which this machine does not
                have (etcd logs "bind: cannot assign requested address")
      cluster   m1 is the only member
      next      give the machine its old address again, or set the new address in
                /etc/systemd/system/etcd.service, and run `systemctl daemon-reload`;
                then run this command again
  - diagnose: m1/5
    like: m1/3
    observed:
      self:
        member: m1.2
        reach: has-leader
        cluster_id: 0x1c45a069f3a1d796
        members: [m1.2]
        is_leader: true
        reads: yes
      data:
        summary:
          server_version: ""
          term: 4
          last_term: 4
          last_index: 50
          commit: 49
          terms:
            - {term: 1, first: 1, last: 1}
            - {term: 2, first: 2, last: 44}
            - {term: 3, first: 45, last: 47}
            - {term: 4, first: 48, last: 50}
          consistent_index: 50
      process: {is_running: true, age: 11}
      configuration: {foreign_address: ""}
      log: {lines: [" is starting a new election at term 3"], last_fatal: ""}
      checked: [database, WAL, alarms, free space, configuration, certificates, reads, "etcd's log"]
    advice: {cause: healthy, next: [nothing]}
    apply: allowed
    prints: |
      etcd on m1 is healthy.
      cluster   m1 is the only member
      next      nothing to do
  - diagnose: m1/6
    like: m1/5
    observed:
      self: {reach: not-probed, cluster_id: 0, members: [], is_leader: false, reads: unknown}
      data: {summary: {server_version: 3.7.5}}
      access:
        unusable: etcd runs as 65534, but the directory has owner 0 and mode 0700
        etcd_user: "65534"
      process: {is_running: false, age: none}
      log:
        lines: [failed to list data directory]
        last_fatal: "failed to list data directory: open /srv/m1/etcd: permission denied"
      checked: [database, WAL, alarms, free space, configuration, certificates, "etcd's log"]
    advice: {cause: data-unreadable}
    apply: allowed
    prints: |
      etcd on m1 cannot start: it cannot read or write its data directory.
      evidence  etcd runs as 65534, but the directory has owner 0 and mode 0700 (etcd
                logs "failed to list data directory")
      cluster   m1 is the only member
      next      chown -R 65534 /srv/m1/etcd && chmod -R u+rwX /srv/m1/etcd
  - diagnose: m1/7
    like: m1/6
    observed:
      data:
        size: 69632
        summary:
          term: 5
          last_term: 5
          last_index: 53
          commit: 52
          terms:
            - {term: 1, first: 1, last: 1}
            - {term: 2, first: 2, last: 44}
            - {term: 3, first: 45, last: 47}
            - {term: 4, first: 48, last: 50}
            - {term: 5, first: 51, last: 53}
          consistent_index: 53
          revision: 43
          samples: {4-12/4: 1, 14-28/2: 1, 29-43: 1}
      access:
        unusable: ""
        unfinished_apply:
          kind: 9
          code: unfinished-journal
          message: an earlier restore was interrupted and left member.new behind, but its undo journal is not in /srv/m1/etcd.etcd-rescue
          hint: run undo with the same --journal as the interrupted restore; if etcd has run since the restore, or the undo journal is lost, move member.new away (it holds either the old member or an incomplete new one)
          steps:
            - sentence: run undo with the same --journal as the interrupted restore; if etcd has run since the restore, or the undo journal is lost, move member.new away (it holds either the old member or an incomplete new one)
              action: undo
      log: {lines: [" is starting a new election at term 4"], last_fatal: ""}
      commands:
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - {command: etcdctl compact --physical 43 --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl defrag --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl alarm disarm, place: {kind: here}}
    advice: {cause: unfinished-repair, next: [undo]}
    apply: allowed
    prints: |
      An earlier apply on m1 was interrupted.
      evidence  an earlier restore was interrupted and left member.new behind, but its
                undo journal is not in /srv/m1/etcd.etcd-rescue
      cluster   m1 is the only member
      next      run undo with the same --journal as the interrupted restore; if etcd
                has run since the restore, or the undo journal is lost, move
                member.new away (it holds either the old member or an incomplete new
                one)
