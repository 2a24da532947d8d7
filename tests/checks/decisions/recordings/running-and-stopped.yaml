about: Real etcd 3.7.5 shows healthy, no-answer, files-deleted, stopped, undetermined, other-directory, no-data.
scene: symptoms/running-and-stopped
members:
  m1:
    id: 0xb71f75320dc06a6c
    name: m1
    peer_urls: [http://127.0.0.1:2380]
    client_urls: [http://127.0.0.1:2379]
  m1.2: {name: m1, peer_urls: [http://127.0.0.1:2380]}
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
        size: 65536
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
          - {command: etcdctl compact --physical 41 --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl defrag --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl alarm disarm, place: {kind: here}}
      checked: [database, WAL, alarms, free space, configuration, certificates, reads, "etcd's log"]
    advice: {cause: healthy, next: [nothing]}
    apply: allowed
    prints: |
      etcd on m1 is healthy.
      cluster   m1 is the only member
      next      nothing to do
  - diagnose: m1/2
    like: m1
    observed:
      self:
        reach: no-answer
        reason: no response within 2 s
        cluster_id: 0
        members: []
        is_leader: false
        reads: unknown
      process: {age: 14, is_connected: no}
      checked: [database, WAL, alarms, free space, configuration, certificates, "etcd's log"]
    advice: {cause: no-answer}
    apply: allowed
    prints: |
      etcd on m1 is running, but does not respond.
      evidence  its peer port: no response within 2 s
      cluster   m1 is the only member
      note      etcd may be replaying its WAL, or be stalled by its disk or by a lack
                of CPU
      next      check the disk and the load; if etcd still does not respond, restart
                it
  - diagnose: m1/3
    like: m1/2
    observed:
      self: {reach: not-probed, reason: ""}
      data: {summary: {server_version: 3.7.5}}
      process: {is_running: false, age: none}
      log: {lines: []}
    advice: {cause: stopped, next: [start]}
    apply: allowed
    prints: |
      etcd on m1 is not running.
      evidence  no problem was found that would prevent etcd from starting
      cluster   m1 is the only member
      checked   database structure, WAL, alarms, free space, configuration,
                certificates, etcd's log
      next      systemctl start etcd  # start etcd
  - diagnose: m1/4
    like: m1/3
    observed:
      data: {summary: {label: /srv/m1/etcd-old, server_version: ""}}
      copies:
        - data:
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
          path: /srv/m1/etcd/member
          is_other_member: true
      access:
        refusals:
          - kind: 7
            code: other-directory
            message: "cannot rescue /srv/m1/etcd-old: this node's etcd uses /srv/m1/etcd"
            hint: "etcd-rescue plan /srv/m1/etcd; to make the node use the directory that you specified, first run: systemctl stop etcd; mv -T /srv/m1/etcd /srv/m1/etcd.replaced && mv -T /srv/m1/etcd-old /srv/m1/etcd; or, to rescue the specified directory anyway, add --accept other-directory"
            retry: [{name: "--accept", value: other-directory}]
        other_directory: /srv/m1/etcd
      configuration: {name: "", file: "", version: 0, quota: none, lists_only_itself: false}
      log: {command: ""}
      commands:
        target: /srv/m1/etcd-old
        directory: /srv/m1/etcd-old
        rejoin: [{command: etcd-rescue rejoin /srv/m1/etcd-old, action: rejoin}]
      checked: [database, WAL, alarms, free space]
      unchecked: [configuration, certificates, "etcd's log"]
    advice: {cause: other-directory, next: [diagnose]}
    apply: other-directory
    prints: |
      etcd on this node does not use this data directory.
      evidence  it uses /srv/m1/etcd
      cluster   m1 is the only member
      next      etcd-rescue diagnose /srv/m1/etcd
  - diagnose: m1/5
    like: m1/2
    observed:
      self:
        reach: not-probed
        reason: etcd's peer port cannot be probed from where etcd-rescue runs
      data:
        summary:
          term: 3
          last_term: 3
          last_index: 46
          terms:
            - {term: 1, first: 1, last: 1}
            - {term: 2, first: 2, last: 44}
            - {term: 3, first: 45, last: 46}
          consistent_index: 46
      copies:
        - data:
            label: /srv/m1/etcd-old/member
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
          path: /srv/m1/etcd-old/member
          put_back:
            - {command: mv /srv/m1/etcd/member /srv/m1/etcd/member.replaced}
            - {command: mv -T /srv/m1/etcd-old/member /srv/m1/etcd/member}
      process: {age: 0, is_connected: unknown}
      log: {lines: [" is starting a new election at term 2"]}
    advice: {cause: undetermined, next: [look]}
    apply: allowed
    prints: |
      etcd on m1 is running; whether it has a leader is unknown.
      evidence  etcd's peer port cannot be probed from where etcd-rescue runs
      cluster   m1 is the only member
      checked   database structure, WAL, alarms, free space, configuration,
                certificates, etcd's log
      next      etcdctl endpoint health
  - diagnose: m1/6
    like: m1/5
    observed:
      self: {member: m1.2, reason: ""}
      data:
        state: unknown
        cluster_id: 0
        version: 0
        oldest_version: 0
        size: 0
        has_current_members: false
        is_database_checked: false
        summary:
          label: ""
          cluster_id: 0
          member_id: 0
          member_name: ""
          cluster_version: ""
          has_log: false
          is_log_intact: false
          term: 0
          last_term: 0
          last_index: 0
          commit: 0
          terms: []
          has_backend: false
          consistent_index: 0
          revision: 0
          samples: {}
          alone: false
      access:
        deleted_files:
          kind: 7
          code: deleted-files
          message: "cannot open /srv/m1/etcd: member/snap/db was deleted, and the only remaining copy is held open by process 109 (etcd): do not stop that process"
          hint: "copy the open files back, then let etcd restart: kill -STOP 109 && mkdir -p /srv/m1/etcd/member/snap && cp --preserve=all /proc/109/fd/9 /srv/m1/etcd/member/snap/db && kill -9 109"
          steps:
            - sentence: copy the open files back, then let etcd restart
              command: "kill -STOP 109 && mkdir -p /srv/m1/etcd/member/snap && cp --preserve=all /proc/109/fd/9 /srv/m1/etcd/member/snap/db && kill -9 109"
              action: restart
      process: {is_running: false, age: none, is_connected: no}
      log: {lines: [" is starting a new election at term 3"], keeps_restarting: true}
      commands:
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - {command: etcdctl defrag --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl alarm disarm, place: {kind: here}}
      checked: [configuration, certificates, "etcd's log"]
      unchecked: [database, WAL, alarms, free space]
    advice: {cause: files-deleted, next: [restart]}
    apply: allowed
    prints: |
      The database of m1 was deleted while etcd is running.
      evidence  cannot open /srv/m1/etcd: member/snap/db was deleted, and the only
                remaining copy is held open by process 109 (etcd): do not stop that
                process
      next      # copy the open files back, then let etcd restart:
                kill -STOP 109 && mkdir -p /srv/m1/etcd/member/snap && cp --preserve=all /proc/109/fd/9 /srv/m1/etcd/member/snap/db && kill -9 109
  - diagnose: m1/7
    like: m1/6
    observed:
      data: {state: empty}
      copies:
        - data:
            label: /srv/m1/etcd-old/member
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
          path: /srv/m1/etcd-old/member
          put_back: [{command: mv -T /srv/m1/etcd-old /srv/m1/etcd}]
      access: {deleted_files: none}
    advice: {cause: better-copy, next: [stop, diagnose]}
    apply: allowed
    prints: |
      m1 has better data in a directory that was set aside.
      evidence  /srv/m1/etcd-old/member has 40 writes, and the current data has no
                writes
      also      etcd on m1 has no data.
      next      systemctl stop etcd  # stop etcd
                mv -T /srv/m1/etcd-old /srv/m1/etcd
                etcd-rescue diagnose /srv/m1/etcd
  - diagnose: m1/8
    like: m1/7
    observed: {copies: []}
    advice: {cause: no-data, next: [diagnose], if_yes: [restore]}
    apply: allowed
    prints: |
      etcd on m1 has no data.
      evidence  the data directory is empty or missing, and no other member could be
                asked
      note      only if diagnose says that another member works, add its client URL:
                etcd-rescue diagnose /srv/m1/etcd --endpoints=URL
                if another member still has its data, recover that member instead
      question  is this the only member, or are all others lost or empty?
      if yes    etcd-rescue apply /srv/m1/etcd --from BACKUP
      next      on another member, if there is one: etcd-rescue diagnose
