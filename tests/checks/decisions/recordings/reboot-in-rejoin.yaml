about: The power fails while rejoin waits for etcd. Later, that member is the only survivor.
scene: outages/reboot-in-rejoin
members:
  m2:
    id: 0x79c4fb063b06262a
    name: m2
    peer_urls: [http://10.77.0.2:2380]
    client_urls: [http://10.77.0.2:2379]
  m3:
    id: 0x69613aab7e17b22b
    name: m3
    peer_urls: [http://10.77.0.3:2380]
    client_urls: [http://10.77.0.3:2379]
  m1:
    id: 0x69d88a3f5ae88b6f
    name: m1
    peer_urls: [http://10.77.0.1:2380]
    client_urls: [http://10.77.0.1:2379]
  m2.2:
    id: 0xaa184c9021b4da8a
    name: m2
    peer_urls: [http://10.77.0.2:2380]
    client_urls: [http://10.77.0.2:2379]
    is_learner: true
  m2.3:
    id: 0xaa184c9021b4da8a
    name: m2
    peer_urls: [http://10.77.0.2:2380]
    client_urls: [http://10.77.0.2:2379]
commands:
  - diagnose: m2
    observed:
      self: {member: m2}
      others:
        - member: m3
          reach: has-leader
          cluster_id: 0xfb2a1dda88565b
          members: [m3, m1, m2]
          reads: yes
          cluster: {alarms: [], db_size: 77824, version: 3007, needs_login: no}
          revision: 78
          hash: {revision: 62, hash: 2971739519}
        - member: m1
          reach: has-leader
          cluster_id: 0xfb2a1dda88565b
          members: [m3, m1, m2]
          is_leader: true
          reads: yes
          cluster: {alarms: [], db_size: 81920, version: 3007, needs_login: no}
          revision: 78
          hash: {revision: 62, hash: 2971739519}
      data:
        state: present
        cluster_id: 0xfb2a1dda88565b
        version: 3007
        oldest_version: 3007
        size: 86016
        has_current_members: true
        is_database_checked: true
        corruption: {database: "page 5: the page has the wrong page ID 0 in its header"}
        summary:
          label: /var/lib/etcd
          cluster_id: 0xfb2a1dda88565b
          member_id: 0x79c4fb063b06262a
          member_name: m2
          cluster_version: 3.7.0
          server_version: 3.7.5
          has_log: true
          is_log_intact: true
          term: 3
          last_term: 3
          last_index: 70
          commit: 69
          terms:
            - {term: 1, first: 1, last: 3}
            - {term: 2, first: 4, last: 11}
            - {term: 3, first: 12, last: 70}
          has_backend: true
          consistent_index: 70
          revision: 62
          samples: {4-32/4: 1, 34-46/2: 1, 47-62: 1}
          damage: ["backend-damaged: the database is corrupt: page 5 is corrupt"]
      process: {is_connected: no}
      configuration: {name: m2, file: /etc/systemd/system/etcd.service, version: 3007,
                      quota: 2147483648}
      site:
        quota: 2147483648
        free_bytes: 356343808
        max_learners: 1
        advertised_peer_urls: [http://10.77.0.2:2380]
        listen_peer_urls: [http://10.77.0.2:2380]
        listens_on: {http://10.77.0.2:2380: yes}
      log:
        command: tail -n 50 /var/log/etcd.log
        lines: ["assertion failed: Page expected to be: 5, but self identifies as 0"]
        last_fatal: "panic: assertion failed: Page expected to be: 5, but self identifies as 0"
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
        etcdctl_of_leader: etcdctl
        renew:
          - {sentence: "renew the certificates on every member, with the tool that issued them"}
        rejoin: [{command: etcd-rescue rejoin /var/lib/etcd, action: rejoin}]
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - {command: etcdctl compact --physical 62 --command-timeout=10m, place: {kind: here}}
          - command: etcdctl defrag --endpoints=127.0.0.1:2379,http://10.77.0.3:2379,http://10.77.0.1:2379 --command-timeout=10m
            place: {kind: here}
          - {command: etcdctl alarm disarm, place: {kind: here}}
      checked: [database, WAL, alarms, free space, configuration, certificates, other members,
                "etcd's log"]
    advice: {cause: database-corrupt, next: [rejoin]}
    apply: members-answer
    prints: |
      etcd on m2 cannot start: its database is corrupt.
      evidence  page 5: the page has the wrong page ID 0 in its header (etcd logs
                "assertion failed: Page expected to be: 5, but self identifies as 0")
      cluster   m1 and m3 are running and have a leader
      next      etcd-rescue rejoin /var/lib/etcd
  - diagnose: m2/2
    like: m2
    observed:
      self:
        member: m2.2
        reach: has-leader
        cluster_id: 0xfb2a1dda88565b
        members: [m3, m1, m2.2]
        reads: yes
        revision: 95
        hash: {revision: 95, hash: 3122160769}
      others:
        - member: m3
          reach: has-leader
          cluster_id: 0xfb2a1dda88565b
          members: [m3, m1, m2.2]
          reads: yes
          cluster: {alarms: [], db_size: 86016, version: 3007, needs_login: no}
          revision: 95
          hash: {revision: 95, hash: 3122160769}
        - member: m1
          reach: has-leader
          cluster_id: 0xfb2a1dda88565b
          members: [m3, m1, m2.2]
          is_leader: true
          reads: yes
          cluster: {alarms: [], db_size: 86016, version: 3007, needs_login: no}
          revision: 95
          hash: {revision: 95, hash: 3122160769}
      data:
        corruption: {database: ""}
        summary:
          member_id: 0xaa184c9021b4da8a
          server_version: ""
          last_index: 109
          commit: 109
          terms:
            - {term: 1, first: 1, last: 3}
            - {term: 2, first: 4, last: 11}
            - {term: 3, first: 12, last: 109}
          consistent_index: 109
          revision: 95
          samples: {8-32/8: 1, 36-64/4: 1, 66-80/2: 1, 81-95: 1}
          learner: true
          damage: []
      access: {rejoin_markers: [/var/lib/etcd/before-rejoin-1/unfinished]}
      process: {is_running: true, age: 1, is_connected: yes}
      site: {free_bytes: 292175872}
      log: {keeps_restarting: true}
      commands:
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - {command: etcdctl compact --physical 95 --command-timeout=10m, place: {kind: here}}
          - command: etcdctl defrag --endpoints=127.0.0.1:2379,http://10.77.0.3:2379,http://10.77.0.1:2379 --command-timeout=10m
            place: {kind: here}
          - {command: etcdctl alarm disarm, place: {kind: here}}
      checked: [database, WAL, alarms, free space, configuration, certificates, other members,
                reads, hashes, "etcd's log"]
    advice: {cause: unfinished-repair, next: [rejoin]}
    apply: in-use
    prints: |
      An earlier rejoin of m2 has not finished.
      evidence  the new member is still a learner
      cluster   m1 and m3 are running and have a leader, so no data is at risk
      next      etcd-rescue rejoin /var/lib/etcd
  - diagnose: m3
    like: m2/2
    observed:
      self:
        member: m3
        members: [m3, m1, m2.3]
        revision: 96
        hash: {revision: 96, hash: 3063372146}
      others:
        - member: m1
          reach: has-leader
          cluster_id: 0xfb2a1dda88565b
          members: [m3, m1, m2.3]
          is_leader: true
          reads: yes
          revision: 96
          hash: {revision: 96, hash: 3063372146}
        - member: m2.3
          reach: has-leader
          cluster_id: 0xfb2a1dda88565b
          members: [m3, m1, m2.3]
          reads: yes
          revision: 96
          hash: {revision: 96, hash: 3063372146}
      data:
        summary:
          member_id: 0x69613aab7e17b22b
          member_name: m3
          last_index: 113
          commit: 112
          terms:
            - {term: 1, first: 1, last: 3}
            - {term: 2, first: 4, last: 11}
            - {term: 3, first: 12, last: 113}
          consistent_index: 113
          revision: 96
          samples: {8-32/8: 1, 36-64/4: 1, 66-80/2: 1, 81-96: 1}
          learner: false
      access: {rejoin_markers: []}
      process: {age: 11}
      configuration: {name: m3}
      site:
        free_bytes: 373014528
        advertised_peer_urls: [http://10.77.0.3:2380]
        listen_peer_urls: [http://10.77.0.3:2380]
        listens_on: {http://10.77.0.3:2380: yes}
      log:
        lines:
          - " lost leader 79c4fb063b06262a at term 3"
          - lost TCP streaming connection with remote peer
          - prober detected unhealthy status
        last_fatal: ""
        keeps_restarting: false
      commands:
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - {command: etcdctl compact --physical 96 --command-timeout=10m, place: {kind: here}}
          - command: etcdctl defrag --endpoints=127.0.0.1:2379,http://10.77.0.1:2379,http://10.77.0.2:2379 --command-timeout=10m
            place: {kind: here}
          - {command: etcdctl alarm disarm, place: {kind: here}}
    advice: {cause: healthy, next: [nothing]}
    apply: in-use
    prints: |
      etcd on m3 is healthy.
      cluster   m1 and m2 are running and have a leader
      checked   hash compared with m1 and m2
      next      nothing to do
  - diagnose: m2/4
    like: m2
    observed:
      self: {member: m2.3, reach: no-leader, cluster_id: 0xfb2a1dda88565b, members: [m3, m1, m2.3]}
      others:
        - {member: m3, reach: unreachable, reason: no response within 2 s}
        - {member: m1, reach: unreachable, reason: no response within 2 s}
      data:
        size: 90112
        corruption: {database: ""}
        summary:
          member_id: 0xaa184c9021b4da8a
          server_version: ""
          term: 4
          last_term: 4
          last_index: 138
          commit: 137
          terms:
            - {term: 1, first: 1, last: 3}
            - {term: 2, first: 4, last: 11}
            - {term: 3, first: 12, last: 116}
            - {term: 4, first: 117, last: 138}
          consistent_index: 138
          revision: 117
          samples: {8-56/8: 1, 60-84/4: 1, 86-102/2: 1, 103-117: 1}
          repair_loss: 0
          damage: []
        repair: {is_possible: yes}
      copies:
        - data:
            label: /var/lib/etcd/before-rejoin-1/member
            cluster_id: 0xfb2a1dda88565b
            member_id: 0x79c4fb063b06262a
            member_name: m2
            cluster_version: 3.7.0
            has_log: true
            is_log_intact: true
            term: 3
            last_term: 3
            last_index: 70
            commit: 69
            terms:
              - {term: 1, first: 1, last: 3}
              - {term: 2, first: 4, last: 11}
              - {term: 3, first: 12, last: 70}
            has_backend: true
            consistent_index: 70
            revision: 62
            samples: {4-12/4: 1, 28-32/4: 1, 34-46/2: 1, 47-62: 1}
          path: /var/lib/etcd/before-rejoin-1/member
          is_from_rejoin: true
          is_given_up: true
          put_back:
            - {command: mv /var/lib/etcd/member /var/lib/etcd/member.replaced}
            - {command: mv -T /var/lib/etcd/before-rejoin-1/member /var/lib/etcd/member}
      process: {is_running: true, age: 5, is_connected: unknown}
      site:
        quota: none
        free_bytes: none
        max_learners: none
        advertised_peer_urls: []
        listen_peer_urls: []
        listens_on: {}
      log:
        lines:
          - " lost leader 69d88a3f5ae88b6f at term 4"
          - " is starting a new election at term 4"
          - lost TCP streaming connection with remote peer
        last_fatal: ""
        keeps_restarting: true
      commands:
        etcdctl_of_leader: ""
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - {command: etcdctl compact --physical 117 --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl defrag --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl alarm disarm, place: {kind: here}}
    advice: {cause: quorum-lost, next: [apply]}
    apply: allowed
    prints: |
      etcd on m2 has lost quorum.
      evidence  1 of 3 voting members is available, and quorum requires 2 (etcd logs
                "is starting a new election at term 4")
      cluster   m1 and m3: no response within 2 s
      data      term 4, index 138; a repair would lose nothing on this disk
      note      if m1 and m3 can be started, do that instead; if they are running,
                check the network
      question  are m1 and m3 switched off, or lost for good?
      next      etcd-rescue apply /var/lib/etcd
