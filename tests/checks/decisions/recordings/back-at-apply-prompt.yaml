about: Quorum returns while apply waits at its prompt.
scene: outages/back-at-apply-prompt
members:
  m1:
    id: 0x69d88a3f5ae88b6f
    name: m1
    peer_urls: [http://10.77.0.1:2380]
    client_urls: [http://10.77.0.1:2379]
  m3:
    id: 0x69613aab7e17b22b
    name: m3
    peer_urls: [http://10.77.0.3:2380]
    client_urls: [http://10.77.0.3:2379]
  m2:
    id: 0x79c4fb063b06262a
    name: m2
    peer_urls: [http://10.77.0.2:2380]
    client_urls: [http://10.77.0.2:2379]
commands:
  - diagnose: m1
    observed:
      self: {member: m1, reach: no-leader, cluster_id: 0xfb2a1dda88565b, members: [m3, m1, m2]}
      others:
        - {member: m3, reach: unreachable, reason: no response within 2 s}
        - {member: m2, reach: unreachable, reason: no response within 2 s}
      data:
        state: present
        cluster_id: 0xfb2a1dda88565b
        version: 3005
        oldest_version: 3005
        size: 73728
        has_current_members: true
        is_database_checked: true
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
          last_index: 70
          commit: 69
          terms: [{term: 1, first: 1, last: 3}, {term: 2, first: 4, last: 70}]
          has_backend: true
          consistent_index: 69
          revision: 62
          samples: {4-32/4: 1, 34-46/2: 1, 47-62: 1}
          unapplied_writes: 1
          repair_loss: 0
        repair: {is_possible: yes}
      process: {is_running: true, age: 9}
      configuration: {name: m1, file: /etc/systemd/system/etcd.service, version: 3005,
                      quota: 2147483648}
      log:
        command: tail -n 50 /var/log/etcd.log
        lines:
          - lost TCP streaming connection with remote peer
          - prober detected unhealthy status
          - " lost leader 69d88a3f5ae88b6f at term 2"
          - " is starting a new election at term 2"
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
          - {command: etcdctl compact --physical 62 --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl defrag --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl alarm disarm, place: {kind: here}}
      checked: [database, WAL, alarms, free space, configuration, certificates, other members,
                "etcd's log"]
    advice: {cause: quorum-lost, next: [apply]}
    apply: allowed
    prints: |
      etcd on m1 has lost quorum.
      evidence  1 of 3 voting members is available, and quorum requires 2 (etcd logs
                "is starting a new election at term 2")
      cluster   m2 and m3: no response within 2 s
      data      term 2, index 70; a repair would lose nothing on this disk
      note      if m2 and m3 can be started, do that instead; if they are running,
                check the network
      question  are m2 and m3 switched off, or lost for good?
      next      etcd-rescue apply /var/lib/etcd
  - diagnose: m1/2
    like: m1
    observed:
      self:
        reach: has-leader
        is_leader: true
        reads: yes
        revision: 80
        hash: {revision: 80, hash: 2306009287}
      others:
        - member: m3
          reach: has-leader
          cluster_id: 0xfb2a1dda88565b
          members: [m3, m1, m2]
          reads: yes
          revision: 80
          hash: {revision: 80, hash: 2306009287}
        - member: m2
          reach: has-leader
          cluster_id: 0xfb2a1dda88565b
          members: [m3, m1, m2]
          reads: yes
          revision: 80
          hash: {revision: 80, hash: 2306009287}
      data:
        size: 81920
        summary:
          term: 3
          last_term: 3
          last_index: 90
          commit: 89
          terms:
            - {term: 1, first: 1, last: 3}
            - {term: 2, first: 4, last: 70}
            - {term: 3, first: 71, last: 90}
          consistent_index: 90
          revision: 80
          samples: {8-16/8: 1, 20-48/4: 1, 50-64/2: 1, 65-80: 1}
          unapplied_writes: 0
          repair_loss: none
        repair: {is_possible: unknown}
      process: {age: 30, is_connected: yes}
      site:
        quota: 2147483648
        free_bytes: 373014528
        max_learners: 1
        advertised_peer_urls: [http://10.77.0.1:2380]
        listen_peer_urls: [http://10.77.0.1:2380]
        listens_on: {http://10.77.0.1:2380: yes}
      log:
        lines:
          - lost TCP streaming connection with remote peer
          - " lost leader 69d88a3f5ae88b6f at term 2"
          - " is starting a new election at term 2"
          - prober detected unhealthy status
      commands:
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - {command: etcdctl compact --physical 80 --command-timeout=10m, place: {kind: here}}
          - command: etcdctl defrag --endpoints=127.0.0.1:2379,http://10.77.0.3:2379,http://10.77.0.2:2379 --command-timeout=10m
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
