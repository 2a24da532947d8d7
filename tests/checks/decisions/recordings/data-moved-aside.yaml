about: The only copy of the newest writes has been renamed.
scene: outages/data-moved-aside
members:
  m1: {name: m1, peer_urls: [http://10.77.0.1:2380]}
  m2: {name: m2, peer_urls: [http://10.77.0.2:2380]}
  m3: {name: m3, peer_urls: [http://10.77.0.3:2380]}
  m1.2:
    id: 0x69d88a3f5ae88b6f
    name: m1
    peer_urls: [http://10.77.0.1:2380]
    client_urls: [http://10.77.0.1:2379]
  m3.2:
    id: 0x69613aab7e17b22b
    name: m3
    peer_urls: [http://10.77.0.3:2380]
    client_urls: [http://10.77.0.3:2379]
  m2.2:
    id: 0x79c4fb063b06262a
    name: m2
    peer_urls: [http://10.77.0.2:2380]
    client_urls: [http://10.77.0.2:2379]
  m3.3:
    id: 0xc8ba6e0659ad51e
    name: m3
    peer_urls: [http://10.77.0.3:2380]
    client_urls: [http://10.77.0.3:2379]
  m2.3:
    id: 0xf11cf3be534f7028
    name: m2
    peer_urls: [http://10.77.0.2:2380]
    client_urls: [http://10.77.0.2:2379]
commands:
  - diagnose: m1
    observed:
      self: {member: m1}
      others:
        - {member: m2, reach: unreachable, reason: unreachable from here}
        - {member: m3, reach: unreachable, reason: unreachable from here}
      data: {state: empty, is_database_checked: true}
      copies:
        - data:
            label: /var/lib/etcd/member.bak
            cluster_id: 0xfb2a1dda88565b
            member_id: 0x69d88a3f5ae88b6f
            member_name: m1
            cluster_version: 3.5.0
            has_log: true
            is_log_intact: true
            term: 2
            last_term: 2
            last_index: 69
            commit: 68
            terms: [{term: 1, first: 1, last: 3}, {term: 2, first: 4, last: 69}]
            has_backend: true
            consistent_index: 69
            revision: 62
            samples: {4-32/4: 1, 34-46/2: 1, 47-62: 1}
          path: /var/lib/etcd/member.bak
          put_back:
            - {command: mv /var/lib/etcd/member /var/lib/etcd/member.replaced}
            - {command: mv -T /var/lib/etcd/member.bak /var/lib/etcd/member}
      process: {is_connected: no}
      configuration: {name: m1, file: /etc/systemd/system/etcd.service, version: 3005,
                      quota: 2147483648}
      log:
        command: tail -n 50 /var/log/etcd.log
        last_fatal: "discovery failed: cannot fetch cluster info from peer urls: could not retrieve cluster information from the given URLs"
      commands:
        target: /var/lib/etcd
        directory: /var/lib/etcd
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
        rejoin: [{command: etcd-rescue rejoin /var/lib/etcd, action: rejoin}]
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - {command: etcdctl defrag --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl alarm disarm, place: {kind: here}}
      checked: [database, WAL, alarms, free space, configuration, certificates, other members,
                "etcd's log"]
    advice: {cause: better-copy, next: [stop, diagnose]}
    apply: allowed
    prints: |
      m1 has better data in a directory that was set aside.
      evidence  /var/lib/etcd/member.bak has 61 writes, and the current data has no
                writes; the last fatal log line: discovery failed: cannot fetch
                cluster info from peer urls: could not retrieve cluster information
                from the given URLs
      cluster   m2 and m3: unreachable from here
      also      etcd on m1 has no data.
      next      stop etcd: systemctl stop etcd
                mv /var/lib/etcd/member /var/lib/etcd/member.replaced
                mv -T /var/lib/etcd/member.bak /var/lib/etcd/member
                etcd-rescue diagnose /var/lib/etcd
  - diagnose: m1/2
    like: m1
    observed:
      self: {member: m1.2}
      others:
        - {member: m3.2, reach: unreachable, reason: no response within 2 s}
        - {member: m2.2, reach: unreachable, reason: no response within 2 s}
      data:
        state: present
        cluster_id: 0xfb2a1dda88565b
        version: 3005
        oldest_version: 3005
        size: 73728
        has_current_members: true
        summary:
          label: /var/lib/etcd
          cluster_id: 0xfb2a1dda88565b
          member_id: 0x69d88a3f5ae88b6f
          member_name: m1
          cluster_version: 3.5.0
          has_log: true
          is_log_intact: true
          term: 2
          last_term: 2
          last_index: 69
          commit: 68
          terms: [{term: 1, first: 1, last: 3}, {term: 2, first: 4, last: 69}]
          has_backend: true
          consistent_index: 69
          revision: 62
          samples: {4-32/4: 1, 34-46/2: 1, 47-62: 1}
          repair_loss: 0
        repair: {is_possible: yes}
      copies:
        - data:
            label: /var/lib/etcd/member.replaced
            has_backend: true
            revision: 1
            damage:
              - "log-missing: read the WAL: no WAL files (*.wal) found in member/wal"
              - "the database's \"key\" bucket, which holds all keys, is missing"
          path: /var/lib/etcd/member.replaced
          is_given_up: true
          put_back:
            - {command: mv /var/lib/etcd/member /var/lib/etcd/member.replaced-2}
            - {command: mv -T /var/lib/etcd/member.replaced /var/lib/etcd/member}
      log: {keeps_restarting: true}
      commands:
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - {command: etcdctl compact --physical 62 --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl defrag --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl alarm disarm, place: {kind: here}}
    advice: {cause: quorum-lost, next: [apply]}
    apply: allowed
    prints: |
      etcd on m1 is not running, and would have no quorum if it were started.
      evidence  1 of 3 voting members is available, and quorum requires 2; the last
                fatal log line: discovery failed: cannot fetch cluster info from peer
                urls: could not retrieve cluster information from the given URLs
      cluster   m2 and m3: no response within 2 s
      data      term 2, index 69; a repair would lose nothing on this disk
      note      if m2 and m3 can be started, do that instead; if they are running,
                check the network
      question  are m2 and m3 switched off, or lost for good?
      next      etcd-rescue apply /var/lib/etcd
  - diagnose: m3
    like: m1/2
    observed:
      self:
        member: m3.3
        reach: has-leader
        cluster_id: 0xfb2a1dda88565b
        members: [m3.3, m1.2, m2.3]
        reads: yes
        revision: 8693000000067
        hash: {revision: 8693000000067, compact_revision: 8693000000062, hash: 932001729}
      others:
        - member: m1.2
          reach: has-leader
          cluster_id: 0xfb2a1dda88565b
          members: [m3.3, m1.2, m2.3]
          is_leader: true
          reads: yes
          revision: 8693000000067
          hash: {revision: 8693000000067, compact_revision: 8693000000062, hash: 932001729}
        - member: m2.3
          reach: has-leader
          cluster_id: 0xfb2a1dda88565b
          members: [m3.3, m1.2, m2.3]
          reads: yes
          revision: 8693000000067
          hash: {revision: 8693000000067, compact_revision: 8693000000062, hash: 932001729}
      data:
        size: 77824
        summary:
          member_id: 0xc8ba6e0659ad51e
          member_name: m3
          term: 86930001
          last_term: 86930001
          last_index: 94
          commit: 93
          terms: [{term: 86930001, first: 81, last: 94}]
          consistent_index: 94
          revision: 8693000000067
          compact_revision: 8693000000062
          samples: {16-24/4: 1, 32-38/6: 1, 40-44/2: 1, 48-52/2: 1, 53-62: 1,
                    8693000000063-8693000000067: 1}
          bumps: [{from: 62, to: 8693000000062}]
          repair_loss: none
        repair: {is_possible: unknown}
      copies: []
      process: {is_running: true, age: 23, is_connected: yes}
      configuration: {name: m3}
      site:
        quota: 2147483648
        free_bytes: 437018624
        max_learners: 1
        advertised_peer_urls: [http://10.77.0.3:2380]
        listen_peer_urls: [http://10.77.0.3:2380]
        listens_on: {http://10.77.0.3:2380: yes}
      log: {lines: ["etcdserver: request timed out"], last_fatal: "", keeps_restarting: false}
      commands:
        etcdctl_of_leader: etcdctl
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - command: etcdctl compact --physical 8693000000067 --command-timeout=10m
            place: {kind: here}
          - command: etcdctl defrag --endpoints=127.0.0.1:2379,http://10.77.0.1:2379,http://10.77.0.2:2379 --command-timeout=10m
            place: {kind: here}
          - {command: etcdctl alarm disarm, place: {kind: here}}
      checked: [database, WAL, alarms, free space, configuration, certificates, other members,
                reads, hashes, "etcd's log"]
    advice: {cause: healthy, next: [nothing]}
    apply: in-use
    prints: |
      etcd on m3 is healthy.
      cluster   m1 and m2 are running and have a leader
      checked   database structure, WAL, alarms, free space, configuration,
                certificates, other members, reads, hashes, etcd's log
      next      nothing to do
