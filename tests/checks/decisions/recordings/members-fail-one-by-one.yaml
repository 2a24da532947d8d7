about: Real etcd 3.7.5 shows healthy, member-down, no-leader, quorum-lost.
scene: symptoms/members-fail-one-by-one
members:
  m1:
    id: 0xb71f75320dc06a6c
    name: m1
    peer_urls: [http://127.0.0.1:2380]
    client_urls: [http://127.0.0.1:2379]
  m2:
    id: 0x23284278a2d8a0e6
    name: m2
    peer_urls: [http://127.0.0.2:2380]
    client_urls: [http://127.0.0.2:2379]
  m3:
    id: 0xcc4a03f30001902d
    name: m3
    peer_urls: [http://127.0.0.3:2380]
    client_urls: [http://127.0.0.3:2379]
commands:
  - diagnose: m1
    observed:
      self:
        member: m1
        reach: has-leader
        cluster_id: 0x6d05ff0701ee2767
        members: [m2, m1, m3]
        reads: yes
        revision: 41
        hash: {revision: 41, hash: 1368543661}
      others:
        - member: m2
          reach: has-leader
          cluster_id: 0x6d05ff0701ee2767
          members: [m2, m1, m3]
          is_leader: true
          reads: yes
          revision: 41
          hash: {revision: 41, hash: 1368543661}
        - member: m3
          reach: has-leader
          cluster_id: 0x6d05ff0701ee2767
          members: [m2, m1, m3]
          reads: yes
          revision: 41
          hash: {revision: 41, hash: 1368543661}
      data:
        state: present
        cluster_id: 0x6d05ff0701ee2767
        version: 3007
        oldest_version: 3007
        size: 69632
        has_current_members: true
        is_database_checked: true
        summary:
          label: /srv/m1/etcd
          cluster_id: 0x6d05ff0701ee2767
          member_id: 0xb71f75320dc06a6c
          member_name: m1
          cluster_version: 3.7.0
          has_log: true
          is_log_intact: true
          term: 3
          last_term: 3
          last_index: 49
          commit: 48
          terms:
            - {term: 1, first: 1, last: 3}
            - {term: 2, first: 4, last: 8}
            - {term: 3, first: 9, last: 49}
          has_backend: true
          consistent_index: 49
          revision: 41
          samples: {4-8/4: 1, 10-26/2: 1, 27-41: 1}
      process: {is_running: true, age: 1, is_connected: yes}
      configuration: {name: m1, file: /etc/systemd/system/etcd.service, version: 3007,
                      quota: 2147483648}
      site:
        quota: 2147483648
        free_bytes: 12123095040
        max_learners: 1
        advertised_peer_urls: [http://127.0.0.1:2380]
        listen_peer_urls: [http://127.0.0.1:2380]
        listens_on: {http://127.0.0.1:2380: yes}
      log:
        command: tail -n 50 /srv/m1.log
        lines: [" is starting a new election at term 1", " lost leader b71f75320dc06a6c at term 3"]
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
          - {command: etcdctl compact --physical 41 --command-timeout=10m, place: {kind: here}}
          - command: etcdctl defrag --endpoints=127.0.0.1:2379,http://127.0.0.2:2379,http://127.0.0.3:2379 --command-timeout=10m
            place: {kind: here}
          - {command: etcdctl alarm disarm, place: {kind: here}}
      checked: [database, WAL, alarms, free space, configuration, certificates, other members,
                reads, hashes, "etcd's log"]
    advice: {cause: healthy, next: [nothing]}
    apply: in-use
    prints: |
      etcd on m1 is healthy.
      cluster   m2 and m3 are running and have a leader
      checked   hash compared with m2 and m3
      next      nothing to do
  - diagnose: m1/2
    like: m1
    observed:
      others:
        - member: m2
          reach: has-leader
          cluster_id: 0x6d05ff0701ee2767
          members: [m2, m1, m3]
          is_leader: true
          reads: yes
          cluster: {alarms: [], db_size: 69632, version: 3007, needs_login: no}
          revision: 41
          hash: {revision: 41, hash: 1368543661}
        - {member: m3, reach: down, reason: connection refused, is_on_this_machine: true}
      process: {age: 15}
      site: {free_bytes: 12123066368}
      log:
        lines:
          - " is starting a new election at term 1"
          - " lost leader b71f75320dc06a6c at term 3"
          - lost TCP streaming connection with remote peer
      commands:
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - {command: etcdctl compact --physical 41 --command-timeout=10m, place: {kind: here}}
          - command: etcdctl defrag --endpoints=127.0.0.1:2379,http://127.0.0.2:2379 --command-timeout=10m
            place: {kind: here}
          - {command: etcdctl alarm disarm, place: {kind: here}}
      checked: [database, WAL, alarms, free space, configuration, certificates, other members,
                reads, "etcd's log"]
      unchecked: [hashes]
    advice: {cause: member-down, next: [diagnose]}
    apply: in-use
    prints: |
      etcd on m1 works, but its cluster has lost redundancy: m3 is down.
      evidence  2 of 3 voting members are available, and quorum requires 2 (etcd logs
                "lost TCP streaming connection with remote peer")
      cluster   m2 is running and has a leader; m3: connection refused
      checked   hash compared with m2, but not with m3
      next      on m3: etcd-rescue diagnose
  - diagnose: m1/3
    like: m1
    observed:
      self: {reach: no-leader, reads: unknown, revision: none, hash: none}
      others:
        - {member: m2, reach: down, reason: connection refused, is_on_this_machine: true}
        - {member: m3, reach: no-leader, cluster_id: 0x6d05ff0701ee2767, members: [m2, m1, m3]}
      data:
        summary:
          last_index: 51
          commit: 50
          terms:
            - {term: 1, first: 1, last: 3}
            - {term: 2, first: 4, last: 8}
            - {term: 3, first: 9, last: 51}
          consistent_index: 51
          revision: 42
          samples: {4-12/4: 1, 14-26/2: 1, 27-42: 1}
          repair_loss: 0
        repair: {is_possible: yes}
      process: {age: 37}
      site:
        quota: none
        free_bytes: none
        max_learners: none
        advertised_peer_urls: []
        listen_peer_urls: []
        listens_on: {}
      log:
        lines:
          - prober detected unhealthy status
          - lost TCP streaming connection with remote peer
          - " is starting a new election at term 3"
          - " lost leader 23284278a2d8a0e6 at term 3"
      commands:
        etcdctl_of_leader: ""
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - {command: etcdctl compact --physical 42 --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl defrag --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl alarm disarm, place: {kind: here}}
      checked: [database, WAL, alarms, free space, configuration, certificates, other members,
                "etcd's log"]
    advice: {cause: no-leader, next: [wait]}
    apply: in-use
    prints: |
      etcd on m1 has no leader.
      evidence  enough members for quorum are running, but they have not elected a
                leader (etcd logs "lost leader 23284278a2d8a0e6 at term 3")
      cluster   m3 is running without a leader; m2: connection refused
      data      term 3, index 51; a repair would lose nothing on this disk
      note      diagnose on m3 may show a cause that cannot be seen from here
      next      wait a minute; if there is still no leader, check the disks of all
                members and the network between them
  - diagnose: m1/4
    like: m1/3
    observed:
      others:
        - {member: m2, reach: down, reason: connection refused, is_on_this_machine: true}
        - {member: m3, reach: no-answer, reason: no response within 2 s}
      process: {age: 81}
      log:
        lines:
          - " lost leader 23284278a2d8a0e6 at term 3"
          - lost TCP streaming connection with remote peer
          - prober detected unhealthy status
          - " is starting a new election at term 3"
    advice: {cause: quorum-lost, next: [diagnose]}
    apply: in-use
    prints: |
      etcd on m1 has lost quorum.
      evidence  1 of 3 voting members is available, and quorum requires 2 (etcd logs
                "is starting a new election at term 3")
      cluster   m2: connection refused; m3: no response within 2 s
      data      term 3, index 51; a repair would lose nothing on this disk
      note      a hung member may have newer data; restart etcd on m3, or power it off
                if it is lost
      next      on m3: etcd-rescue diagnose
  - diagnose: m1/5
    like: m1/4
    observed:
      others:
        - {member: m2, reach: down, reason: connection refused, is_on_this_machine: true}
        - {member: m3, reach: down, reason: connection refused, is_on_this_machine: true}
      process: {age: 121, is_connected: no}
    advice: {cause: quorum-lost, next: [apply]}
    apply: allowed
    prints: |
      etcd on m1 has lost quorum.
      evidence  1 of 3 voting members is available, and quorum requires 2 (etcd logs
                "is starting a new election at term 3")
      cluster   m2 and m3: connection refused
      data      term 3, index 51; a repair would lose nothing on this disk
      note      if m2 and m3 can be started, do that instead; if they are running,
                check the network
      question  are m2 and m3 switched off, or lost for good?
      next      etcd-rescue apply /srv/m1/etcd
