about: Real etcd 3.5.16 shows revived-members.
scene: symptoms/members-left-by-a-restore
members:
  m1:
    id: 0x10ceaa7fa5a2e7de
    name: m1
    peer_urls: [http://127.0.0.1:2380]
    client_urls: [http://127.0.0.1:2379]
  m1.2:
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
        cluster_id: 0x5ef4ad735de5a0dd
        members: [m1]
        is_leader: true
        reads: yes
      data:
        state: present
        cluster_id: 0x5ef4ad735de5a0dd
        version: 3005
        oldest_version: 3005
        size: 49152
        has_current_members: true
        is_database_checked: true
        upgrade: {revived: [m1.2]}
        summary:
          label: /srv/m1/etcd
          cluster_id: 0x5ef4ad735de5a0dd
          member_id: 0x10ceaa7fa5a2e7de
          member_name: m1
          cluster_version: 3.5.0
          has_log: true
          is_log_intact: true
          term: 2
          last_term: 2
          last_index: 4
          commit: 4
          terms: [{term: 1, first: 1, last: 1}, {term: 2, first: 2, last: 4}]
          has_backend: true
          consistent_index: 4
          revision: 41
          samples: {4-8/4: 1, 10-26/2: 1, 27-41: 1}
          alone: true
      process: {is_running: true, age: 1}
      configuration: {name: m1, file: /etc/systemd/system/etcd.service, version: 3005,
                      quota: 2147483648, lists_only_itself: true}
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
          - {command: etcdctl compact --physical 41 --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl defrag --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl alarm disarm, place: {kind: here}}
      checked: [database, WAL, alarms, free space, configuration, certificates, reads, "etcd's log"]
    advice: {cause: healthy, next: [nothing]}
    apply: allowed
    prints: |
      etcd on m1 is healthy.
      cluster   m1 is the only member
      note      An upgrade of m1 to etcd 3.6 would fail: removed members would come
                back. `etcd-rescue check` shows the fix.
      next      nothing to do
  - diagnose: m1/2
    like: m1
    observed:
      data:
        upgrade: {revived: []}
        summary:
          term: 3
          last_term: 3
          last_index: 6
          commit: 6
          terms:
            - {term: 1, first: 1, last: 1}
            - {term: 2, first: 2, last: 4}
            - {term: 3, first: 5, last: 6}
          consistent_index: 6
      process: {age: 0}
      log: {lines: [" is starting a new election at term 2"], keeps_restarting: true}
    advice: {cause: healthy, next: [nothing]}
    apply: allowed
    prints: |
      etcd on m1 is healthy.
      cluster   m1 is the only member
      next      nothing to do
  - diagnose: m1/3
    like: m1/2
    observed:
      self: {members: [m1, m1.2]}
      data:
        version: 3006
        oldest_version: 3006
        size: 53248
        upgrade: {revived: [m1.2]}
        summary:
          cluster_version: 3.6.0
          last_index: 7
          terms:
            - {term: 1, first: 1, last: 1}
            - {term: 2, first: 2, last: 4}
            - {term: 3, first: 5, last: 7}
          consistent_index: 7
          alone: false
      process: {age: 2}
      configuration: {version: 3006}
    advice: {cause: healthy, next: [nothing]}
    apply: allowed
    prints: |
      etcd on m1 is healthy.
      cluster   m1 is the only member
      note      etcd on m1 lists members that were removed before its upgrade.
                `etcd-rescue check` shows the fix.
      next      nothing to do
