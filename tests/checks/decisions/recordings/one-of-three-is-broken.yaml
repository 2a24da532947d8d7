about: Real etcd 3.7.5 shows member-rolled-back, member-emptied, member-removed, cluster-id-mismatch, database-corrupt.
scene: symptoms/one-of-three-is-broken
members:
  m1: {name: m1, peer_urls: [http://127.0.0.1:2380]}
  m2: {name: m2, peer_urls: [http://127.0.0.2:2380]}
  m2.2:
    id: 0x23284278a2d8a0e6
    name: m2
    peer_urls: [http://127.0.0.2:2380]
    client_urls: [http://127.0.0.2:2379]
  m1.2:
    id: 0xb71f75320dc06a6c
    name: m1
    peer_urls: [http://127.0.0.1:2380]
    client_urls: [http://127.0.0.1:2379]
  m3:
    id: 0xcc4a03f30001902d
    name: m3
    peer_urls: [http://127.0.0.3:2380]
    client_urls: [http://127.0.0.3:2379]
  m3.2: {name: m3, peer_urls: [http://127.0.0.3:2380]}
  m1.3:
    id: 0x7778e501497402e8
    name: m1
    peer_urls: [http://127.0.0.1:2380]
    client_urls: [http://127.0.0.1:2379]
  m1.4:
    id: 0xe0d8c3d76f5797ab
    name: m1
    peer_urls: [http://127.0.0.1:2380]
    client_urls: [http://127.0.0.1:2379]
  m1.5:
    id: 0x86e91c0f693f47f9
    name: m1
    peer_urls: [http://127.0.0.1:2380]
    client_urls: [http://127.0.0.1:2379]
  m1.6:
    id: 0xc151579e862369d6
    name: m1
    peer_urls: [http://127.0.0.1:2380]
    client_urls: [http://127.0.0.1:2379]
commands:
  - diagnose: m1
    observed:
      self: {member: m1}
      others:
        - member: m2
          reach: has-leader
          cluster_id: 0x6d05ff0701ee2767
          members: [m2.2, m1.2, m3]
          is_leader: true
          reads: yes
          cluster: {alarms: [], db_size: 57344, version: 3007, needs_login: no}
          revision: 41
        - member: m3.2
          reach: has-leader
          cluster_id: 0x6d05ff0701ee2767
          members: [m2.2, m1.2, m3]
          reads: yes
          cluster: {alarms: [], db_size: 57344, version: 3007, needs_login: no}
      data: {state: empty, is_database_checked: true}
      process: {is_connected: no}
      configuration: {name: m1, file: /etc/systemd/system/etcd.service, version: 3007,
                      quota: 2147483648}
      site:
        quota: 2147483648
        free_bytes: 12251160576
        max_learners: 1
        advertised_peer_urls: [http://127.0.0.1:2380]
        listen_peer_urls: [http://127.0.0.1:2380]
        listens_on: {http://127.0.0.1:2380: yes}
      log:
        command: tail -n 50 /srv/m1.log
        lines: [member b71f75320dc06a6c has already been bootstrapped]
        last_fatal: "discovery failed: member b71f75320dc06a6c has already been bootstrapped"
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
        etcdctl_of_leader: etcdctl
        renew:
          - {sentence: "renew the certificates on every member, with the tool that issued them"}
        rejoin: [{command: etcd-rescue rejoin /srv/m1/etcd, action: rejoin}]
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - {command: etcdctl defrag --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl alarm disarm, place: {kind: here}}
      checked: [database, WAL, alarms, free space, configuration, certificates, other members,
                "etcd's log"]
    advice: {cause: member-emptied, next: [rejoin]}
    apply: members-answer
    prints: |
      etcd on m1 cannot start: its data directory is empty.
      evidence  this member has no WAL and no keys, but it belongs to an existing
                cluster (etcd logs "member b71f75320dc06a6c has already been
                bootstrapped")
      cluster   m2 and m3 are running and have a leader, so no data is at risk
      next      etcd-rescue rejoin /srv/m1/etcd
  - diagnose: m1/2
    like: m1
    observed:
      self: {member: m1.3, hash: {revision: 44, hash: 2744107514}}
      others:
        - member: m2.2
          reach: has-leader
          cluster_id: 0x6d05ff0701ee2767
          members: [m2.2, m1.3, m3]
          is_leader: true
          reads: yes
          cluster: {alarms: [], db_size: 81920, version: 3007, needs_login: no}
          revision: 54
          hash: {revision: 44, hash: 2744107514}
        - member: m3
          reach: has-leader
          cluster_id: 0x6d05ff0701ee2767
          members: [m2.2, m1.3, m3]
          reads: yes
          cluster: {alarms: [], db_size: 81920, version: 3007, needs_login: no}
          revision: 54
          hash: {revision: 44, hash: 2744107514}
      data:
        state: present
        cluster_id: 0x6d05ff0701ee2767
        version: 3007
        oldest_version: 3007
        size: 61440
        has_current_members: true
        summary:
          label: /srv/m1/etcd
          cluster_id: 0x6d05ff0701ee2767
          member_id: 0x7778e501497402e8
          member_name: m1
          cluster_version: 3.7.0
          server_version: 3.7.5
          has_log: true
          is_log_intact: true
          term: 3
          last_term: 3
          last_index: 60
          commit: 59
          terms:
            - {term: 1, first: 1, last: 3}
            - {term: 2, first: 4, last: 8}
            - {term: 3, first: 9, last: 60}
          has_backend: true
          consistent_index: 60
          revision: 44
          samples: {4-12/4: 1, 14-28/2: 1, 29-44: 1}
      site: {free_bytes: 12234153984}
      log:
        lines:
          - "tocommit(71) is out of range [lastIndex(60)]. Was the raft log corrupted, truncated, or lost?"
        last_fatal: "tocommit(71) is out of range [lastIndex(60)]. Was the raft log corrupted, truncated, or lost?"
        keeps_restarting: true
      commands:
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - {command: etcdctl compact --physical 44 --command-timeout=10m, place: {kind: here}}
          - command: etcdctl defrag --endpoints=127.0.0.1:2379,http://127.0.0.2:2379,http://127.0.0.3:2379 --command-timeout=10m
            place: {kind: here}
          - {command: etcdctl alarm disarm, place: {kind: here}}
    advice: {cause: member-rolled-back, next: [rejoin]}
    apply: members-answer
    prints: |
      The data of m1 was rolled back to an older state.
      evidence  this member's WAL lacks entries that the member had acknowledged to
                the leader (etcd logs "tocommit(71) is out of range [lastIndex(60)].
                Was the raft log corrupted, truncated, or lost?")
      cluster   m2 and m3 are running and have a leader, so no data is at risk
      next      etcd-rescue rejoin /srv/m1/etcd
  - diagnose: m1/3
    like: m1/2
    observed:
      self: {member: m1.4, hash: none}
      others:
        - member: m2.2
          reach: has-leader
          cluster_id: 0x6d05ff0701ee2767
          members: [m2.2, m3, m1.4]
          is_leader: true
          reads: yes
          cluster: {alarms: [], db_size: 81920, version: 3007, needs_login: no}
          revision: 57
          hash: {revision: 57, hash: 148539534}
        - member: m3
          reach: has-leader
          cluster_id: 0x6d05ff0701ee2767
          members: [m2.2, m3, m1.4]
          reads: yes
          cluster: {alarms: [], db_size: 81920, version: 3007, needs_login: no}
          revision: 57
          hash: {revision: 57, hash: 148539534}
      data:
        size: 86016
        corruption: {database: "page 8: the page has the wrong page ID 0 in its header"}
        summary:
          member_id: 0xe0d8c3d76f5797ab
          last_index: 82
          commit: 81
          terms:
            - {term: 1, first: 1, last: 3}
            - {term: 2, first: 4, last: 8}
            - {term: 3, first: 9, last: 82}
          consistent_index: 82
          revision: 57
          samples: {4-24/4: 1, 26-42/2: 1, 43-57: 1}
          repair_loss: 0
          damage: ["backend-damaged: the database is corrupt: page 8 is corrupt"]
        repair: {is_possible: yes}
      copies:
        - data:
            label: /srv/m1/etcd/before-rejoin-2/member
            cluster_id: 0x6d05ff0701ee2767
            member_id: 0x7778e501497402e8
            member_name: m1
            cluster_version: 3.7.0
            has_log: true
            is_log_intact: true
            term: 3
            last_term: 3
            last_index: 60
            commit: 59
            terms:
              - {term: 1, first: 1, last: 3}
              - {term: 2, first: 4, last: 8}
              - {term: 3, first: 9, last: 60}
            has_backend: true
            consistent_index: 60
            revision: 44
            samples: {4-12/4: 1, 14-28/2: 1, 29-44: 1}
          path: /srv/m1/etcd/before-rejoin-2/member
          is_from_rejoin: true
          is_given_up: true
          put_back:
            - {command: mv /srv/m1/etcd/member /srv/m1/etcd/member.replaced}
            - {command: mv -T /srv/m1/etcd/before-rejoin-2/member /srv/m1/etcd/member}
      site: {free_bytes: 12153221120}
      log:
        lines: ["assertion failed: Page expected to be: 8, but self identifies as 0"]
        last_fatal: "panic: assertion failed: Page expected to be: 8, but self identifies as 0"
      commands:
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - {command: etcdctl compact --physical 57 --command-timeout=10m, place: {kind: here}}
          - command: etcdctl defrag --endpoints=127.0.0.1:2379,http://127.0.0.2:2379,http://127.0.0.3:2379 --command-timeout=10m
            place: {kind: here}
          - {command: etcdctl alarm disarm, place: {kind: here}}
    advice: {cause: database-corrupt, next: [rejoin]}
    apply: members-answer
    prints: |
      etcd on m1 cannot start: its database is corrupt.
      evidence  page 8: the page has the wrong page ID 0 in its header (etcd logs
                "assertion failed: Page expected to be: 8, but self identifies as 0")
      cluster   m2 and m3 are running and have a leader
      next      etcd-rescue rejoin /srv/m1/etcd
  - diagnose: m1/4
    like: m1
    observed:
      self:
        member: m1.2
        reach: has-leader
        cluster_id: 0x1c45a069f3a1d796
        members: [m1.2]
        is_leader: true
        reads: yes
      others:
        - member: m2
          reach: has-leader
          cluster_id: 0x6d05ff0701ee2767
          members: [m2.2, m1.5, m3]
          is_leader: true
          reads: yes
          cluster: {alarms: [], db_size: 81920, version: 3007, needs_login: no}
          revision: 60
        - member: m3.2
          reach: has-leader
          cluster_id: 0x6d05ff0701ee2767
          members: [m2.2, m1.5, m3]
          reads: yes
          cluster: {alarms: [], db_size: 81920, version: 3007, needs_login: no}
          revision: 60
      data:
        state: present
        cluster_id: 0x1c45a069f3a1d796
        version: 3007
        oldest_version: 3007
        size: 32768
        has_current_members: true
        summary:
          label: /srv/m1/etcd
          cluster_id: 0x1c45a069f3a1d796
          member_id: 0xb71f75320dc06a6c
          member_name: m1
          cluster_version: 3.7.0
          has_log: true
          is_log_intact: true
          term: 3
          last_term: 3
          last_index: 6
          commit: 5
          terms:
            - {term: 1, first: 1, last: 1}
            - {term: 2, first: 2, last: 4}
            - {term: 3, first: 5, last: 6}
          has_backend: true
          consistent_index: 6
          revision: 1
          alone: true
      process: {is_running: true, age: 1, is_connected: yes}
      site: {free_bytes: 12105842688}
      log:
        lines: [" is starting a new election at term 2", cluster ID mismatch,
                request cluster ID mismatch]
        last_fatal: ""
        keeps_restarting: true
      checked: [database, WAL, alarms, free space, configuration, certificates, other members,
                reads, "etcd's log"]
    advice: {cause: cluster-id-mismatch, next: [rejoin]}
    apply: in-use
    prints: |
      etcd on m1 is in a different cluster than m2 and m3.
      evidence  cluster ID mismatch: m1 has 1c45a069f3a1d796, and m2 has
                6d05ff0701ee2767 (etcd logs "request cluster ID mismatch")
                this disk has no writes, and m2 has 59 writes
      cluster   m2 and m3 belong to another cluster
      next      etcd-rescue rejoin /srv/m1/etcd --endpoints=http://127.0.0.2:2379
  - diagnose: m1/5
    like: m1/2
    observed:
      self: {member: m1.6, hash: {revision: 63, hash: 3008620030}}
      others:
        - member: m2.2
          reach: has-leader
          cluster_id: 0x6d05ff0701ee2767
          members: [m2.2, m3]
          is_leader: true
          reads: yes
          cluster: {alarms: [], db_size: 81920, version: 3007, needs_login: no}
          revision: 63
          hash: {revision: 63, hash: 3008620030}
        - member: m3
          reach: has-leader
          cluster_id: 0x6d05ff0701ee2767
          members: [m2.2, m3]
          reads: yes
          cluster: {alarms: [], db_size: 81920, version: 3007, needs_login: no}
          revision: 63
          hash: {revision: 63, hash: 3008620030}
      data:
        size: 86016
        summary:
          member_id: 0xc151579e862369d6
          last_index: 104
          commit: 103
          terms:
            - {term: 1, first: 1, last: 3}
            - {term: 2, first: 4, last: 8}
            - {term: 3, first: 9, last: 104}
          consistent_index: 104
          revision: 63
          samples: {4-32/4: 1, 34-48/2: 1, 49-63: 1}
      copies:
        - data:
            label: /srv/m1/etcd/before-rejoin-1/member
            cluster_id: 0x1c45a069f3a1d796
            member_id: 0xb71f75320dc06a6c
            member_name: m1
            cluster_version: 3.7.0
            has_log: true
            is_log_intact: true
            term: 3
            last_term: 3
            last_index: 6
            commit: 5
            terms:
              - {term: 1, first: 1, last: 1}
              - {term: 2, first: 2, last: 4}
              - {term: 3, first: 5, last: 6}
            has_backend: true
            consistent_index: 6
            revision: 1
            alone: true
          path: /srv/m1/etcd/before-rejoin-1/member
          is_from_rejoin: true
          is_given_up: true
          put_back:
            - {command: mv /srv/m1/etcd/member /srv/m1/etcd/member.replaced}
            - {command: mv -T /srv/m1/etcd/before-rejoin-1/member /srv/m1/etcd/member}
      site: {free_bytes: 12087824384}
      log:
        lines: [the member has been permanently removed from the cluster]
        last_fatal: "listener failed: server is stopping"
        keeps_restarting: false
      commands:
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - {command: etcdctl compact --physical 63 --command-timeout=10m, place: {kind: here}}
          - command: etcdctl defrag --endpoints=127.0.0.1:2379,http://127.0.0.2:2379,http://127.0.0.3:2379 --command-timeout=10m
            place: {kind: here}
          - {command: etcdctl alarm disarm, place: {kind: here}}
    advice: {cause: member-removed, next: [rejoin]}
    apply: members-answer
    prints: |
      etcd on m1 cannot start: this member was removed from its cluster.
      evidence  member c151579e862369d6 is no longer in the member list (etcd logs
                "the member has been permanently removed from the cluster")
      cluster   m2 and m3 are running and have a leader, so no data is at risk
      next      etcd-rescue rejoin /srv/m1/etcd
