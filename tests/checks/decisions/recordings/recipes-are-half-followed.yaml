about: Real etcd 3.7.5 shows better-copy, force-flag-left.
scene: symptoms/recipes-are-half-followed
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
        size: 24576
        has_current_members: true
        newer_history: member.bak has newer data (revision 41) than this member (revision 0). To use the newer data, swap the newer directory with member/ and plan again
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
          last_index: 4
          commit: 3
          terms: [{term: 1, first: 1, last: 1}, {term: 2, first: 2, last: 4}]
          has_backend: true
          consistent_index: 4
          revision: 1
          alone: true
          damage:
            - "newer-past: member.bak has newer data (revision 41) than this member (revision 0). To use the newer data, swap the newer directory with member/ and plan again"
      copies:
        - data:
            label: /srv/m1/etcd/member.bak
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
          path: /srv/m1/etcd/member.bak
          put_back:
            - {command: mv /srv/m1/etcd/member /srv/m1/etcd/member.replaced}
            - {command: mv -T /srv/m1/etcd/member.bak /srv/m1/etcd/member}
      process: {is_running: true, age: 0}
      configuration: {name: m1, file: /etc/systemd/system/etcd.service, version: 3007,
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
          - {command: etcdctl defrag --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl alarm disarm, place: {kind: here}}
      checked: [database, WAL, alarms, free space, configuration, certificates, reads, "etcd's log"]
    advice: {cause: better-copy, next: [stop, diagnose]}
    apply: better-copy
    prints: |
      m1 has better data in a directory that was set aside.
      evidence  /srv/m1/etcd/member.bak has 40 writes, and the current data has no
                writes
      cluster   m1 is the only member
      next      systemctl stop etcd  # stop etcd
                mv /srv/m1/etcd/member /srv/m1/etcd/member.replaced
                mv -T /srv/m1/etcd/member.bak /srv/m1/etcd/member
                etcd-rescue diagnose /srv/m1/etcd
  - diagnose: m1/2
    like: m1
    observed:
      data:
        size: 61440
        newer_history: ""
        summary:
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
          damage: []
      copies: []
      configuration:
        remove_force_flag:
          - {sentence: remove --force-new-cluster in /etc/systemd/system/etcd.service}
      log: {lines: [" is starting a new election at term 2"], keeps_restarting: true}
      commands:
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - {command: etcdctl compact --physical 42 --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl defrag --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl alarm disarm, place: {kind: here}}
    advice: {cause: force-flag-left}
    apply: allowed
    prints: |
      etcd on m1 will remove all other members at its next start.
      evidence  --force-new-cluster is still set, and it takes effect at every start
      cluster   m1 is the only member
      next      remove --force-new-cluster in /etc/systemd/system/etcd.service
  - diagnose: m1/3
    like: m1/2
    observed: {process: {age: 9}, configuration: {remove_force_flag: []}}
    advice: {cause: healthy, next: [nothing]}
    apply: allowed
    prints: |
      etcd on m1 is healthy.
      cluster   m1 is the only member
      next      nothing to do
