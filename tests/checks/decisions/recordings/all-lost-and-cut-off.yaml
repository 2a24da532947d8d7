about: "All data is lost, and one node is cut off: the answer \"no\" needs a way on."
scene: outages/all-lost-and-cut-off
members:
  m3: {name: m3, peer_urls: [http://10.77.0.3:2380]}
  m1: {name: m1, peer_urls: [http://10.77.0.1:2380]}
  m2: {name: m2, peer_urls: [http://10.77.0.2:2380]}
  m1.2:
    id: 0xc566ff7b79e59cc1
    name: m1
    peer_urls: [http://10.77.0.1:2380]
    client_urls: [http://10.77.0.1:2379]
  m3.2:
    id: 0xb0c0368eb58b8064
    name: m3
    peer_urls: [http://10.77.0.3:2380]
    client_urls: [http://10.77.0.3:2379]
  m2.2:
    id: 0xd32213606f21fdcf
    name: m2
    peer_urls: [http://10.77.0.2:2380]
    client_urls: [http://10.77.0.2:2379]
commands:
  - diagnose: m3
    observed:
      self: {member: m3}
      others:
        - {member: m1, reach: down, reason: connection refused}
        - {member: m2, reach: unreachable, reason: unreachable from here}
      data: {state: empty}
      search: {addresses: [10.77.0.3]}
      process: {is_connected: no}
      configuration: {name: m3, file: /etc/systemd/system/etcd.service, version: 3006,
                      quota: 2147483648}
      log:
        command: tail -n 50 /var/log/etcd.log
        lines:
          - " is starting a new election at term 1"
          - " lost leader 69613aab7e17b22b at term 3"
          - prober detected unhealthy status
          - lost TCP streaming connection with remote peer
        supervisor_command: journalctl -n 50 -u etcd
      commands:
        target: /var/lib/etcd
        directory: /var/lib/etcd
        start:
          - {sentence: start etcd, command: systemctl start etcd, action: start, is_one_line: true}
        stop: [{sentence: stop etcd, command: systemctl stop etcd, action: stop, is_one_line: true}]
        confirm_stop:
          - {command: etcd-rescue diagnose /var/lib/etcd --expect stopped, action: confirm}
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
      checked: [free space, configuration, certificates, other members, "etcd's log"]
      unchecked: [database, WAL, alarms]
    advice: {cause: no-data, next: [look, look, compare]}
    apply: allowed
    prints: |
      etcd on m3 has no data.
      evidence  the data directory is empty or missing, and no other member responds
      cluster   m1: connection refused; m2: unreachable from here
      note      if m2 is lost for good, stop etcd on m1 and recover the best copy
      next      on m1: etcd-rescue diagnose --json > m1.json
                here:  etcd-rescue diagnose /var/lib/etcd --json > m3.json
                copy the files to this machine, then compare them:
                here:  etcd-rescue compare m1.json m3.json
  - diagnose: m3/2
    like: m3
    observed:
      others:
        - {member: m1, reach: down, reason: connection refused}
        - {member: m2, reach: down, reason: connection refused}
    advice: {cause: no-data, next: [look, look, look, compare]}
    apply: allowed
    prints: |
      etcd on m3 has no data.
      evidence  the data directory is empty or missing, and no other member responds
      cluster   m1 and m2: connection refused
      note      if quorum is lost for good, stop etcd on m1 and m2 and recover the
                best copy
      next      on m1: etcd-rescue diagnose --json > m1.json
                on m2: etcd-rescue diagnose --json > m2.json
                here:  etcd-rescue diagnose /var/lib/etcd --json > m3.json
                copy the files to this machine, then compare them:
                here:  etcd-rescue compare m1.json m2.json m3.json
  - diagnose: m1
    like: m3
    observed:
      self: {member: m1}
      others:
        - {member: m2, reach: down, reason: connection refused}
        - {member: m3, reach: down, reason: connection refused}
      search: {addresses: [10.77.0.1]}
      configuration: {name: m1}
      log:
        lines:
          - " is starting a new election at term 2"
          - " lost leader 69613aab7e17b22b at term 3"
          - prober detected unhealthy status
          - lost TCP streaming connection with remote peer
    advice: {cause: no-data, next: [look, look, look, compare]}
    apply: allowed
    prints: |
      etcd on m1 has no data.
      evidence  the data directory is empty or missing, and no other member responds
      cluster   m2 and m3: connection refused
      note      if quorum is lost for good, stop etcd on m2 and m3 and recover the
                best copy
      next      on m2: etcd-rescue diagnose --json > m2.json
                on m3: etcd-rescue diagnose --json > m3.json
                here:  etcd-rescue diagnose /var/lib/etcd --json > m1.json
                copy the files to this machine, then compare them:
                here:  etcd-rescue compare m2.json m3.json m1.json
  - diagnose: m2
    like: m3
    observed:
      self: {member: m2}
      others:
        - {member: m1, reach: down, reason: connection refused}
        - {member: m3, reach: down, reason: connection refused}
      search: {addresses: [10.77.0.2]}
      configuration: {name: m2}
      log:
        lines:
          - " lost leader 69d88a3f5ae88b6f at term 3"
          - prober detected unhealthy status
          - lost TCP streaming connection with remote peer
          - " is starting a new election at term 3"
    advice: {cause: no-data, next: [look, look, look, compare]}
    apply: allowed
    prints: |
      etcd on m2 has no data.
      evidence  the data directory is empty or missing, and no other member responds
      cluster   m1 and m3: connection refused
      note      if quorum is lost for good, stop etcd on m1 and m3 and recover the
                best copy
      next      on m1: etcd-rescue diagnose --json > m1.json
                on m3: etcd-rescue diagnose --json > m3.json
                here:  etcd-rescue diagnose /var/lib/etcd --json > m2.json
                copy the files to this machine, then compare them:
                here:  etcd-rescue compare m1.json m3.json m2.json
  - diagnose: m3/3
    like: m3/2
    advice: {cause: no-data, next: [look, look, look, compare]}
    apply: allowed
    prints: |
      etcd on m3 has no data.
      evidence  the data directory is empty or missing, and no other member responds
      cluster   m1 and m2: connection refused
      note      if quorum is lost for good, stop etcd on m1 and m2 and recover the
                best copy
      next      on m1: etcd-rescue diagnose --json > m1.json
                on m2: etcd-rescue diagnose --json > m2.json
                here:  etcd-rescue diagnose /var/lib/etcd --json > m3.json
                copy the files to this machine, then compare them:
                here:  etcd-rescue compare m1.json m2.json m3.json
  - compare: [m1, m2, m3/3]
    advice: {keep: nothing, next: [stop, confirm, stop, confirm, restore, diagnose]}
    prints: |
      No member has usable data, so a backup has to be restored. No report has a list
      of the members. If there are others, compare their reports first.
      next      1. stop the other members, and wait until etcd has exited:
                on m2: systemctl stop etcd
                on m2: etcd-rescue diagnose /var/lib/etcd --expect stopped
                on m3: systemctl stop etcd
                on m3: etcd-rescue diagnose /var/lib/etcd --expect stopped
                2. make it a single-member cluster, and follow the steps that apply
                prints:
                on m1: etcd-rescue apply /var/lib/etcd --from BACKUP
                3. check the result on any node:
                etcd-rescue diagnose
      later     bring the other members back, one at a time:
                on m2: etcd-rescue rejoin /var/lib/etcd
                on m3: etcd-rescue rejoin /var/lib/etcd
  - diagnose: m1/2
    like: m1
    observed:
      self:
        member: m1.2
        reach: has-leader
        cluster_id: 0xcb4fb72f3c062e0e
        members: [m3.2, m1.2, m2.2]
        is_leader: true
        reads: yes
        revision: 50
        hash: {revision: 50, hash: 2366009025}
      others:
        - member: m3.2
          reach: has-leader
          cluster_id: 0xcb4fb72f3c062e0e
          members: [m3.2, m1.2, m2.2]
          reads: yes
          revision: 50
          hash: {revision: 50, hash: 2366009025}
        - member: m2.2
          reach: has-leader
          cluster_id: 0xcb4fb72f3c062e0e
          members: [m3.2, m1.2, m2.2]
          reads: yes
          revision: 50
          hash: {revision: 50, hash: 2366009025}
      data:
        state: present
        cluster_id: 0xcb4fb72f3c062e0e
        version: 3006
        oldest_version: 3006
        size: 73728
        has_current_members: true
        is_database_checked: true
        confirmed_values: the WAL confirms only the values of 3 recent revisions
        summary:
          label: /var/lib/etcd
          cluster_id: 0xcb4fb72f3c062e0e
          member_id: 0xc566ff7b79e59cc1
          member_name: m1
          cluster_version: 3.6.0
          has_log: true
          is_log_intact: true
          term: 10004
          last_term: 10004
          last_index: 80
          commit: 79
          terms: [{term: 10004, first: 56, last: 80}]
          entry_samples: {57-58: 1, 60-64/4: 1, 65-66: 1, 68-72: 1, 74-77: 1, 79-80: 1}
          origin: restore
          replaced_cluster: 0
          has_logged_writes: true
          last_change: last change 2027-01-01 18:04 UTC (file time; copying can reset it)
          has_backend: true
          consistent_index: 80
          revision: 50
          samples: {4-20/4: 1, 22-34/2: 1, 35-50: 1}
          peer_urls: [http://10.77.0.1:2380]
          partner_urls: [http://10.77.0.3:2380, http://10.77.0.2:2380]
      search: {addresses: []}
      process: {is_running: true, age: 19, is_connected: yes}
      site:
        quota: 2147483648
        free_bytes: 437010432
        max_learners: 1
        advertised_peer_urls: [http://10.77.0.1:2380]
        listen_peer_urls: [http://10.77.0.1:2380]
        listens_on: {http://10.77.0.1:2380: yes}
      log: {lines: [" is starting a new election at term 10003"]}
      commands:
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - {command: etcdctl compact --physical 50 --command-timeout=10m, place: {kind: here}}
          - command: etcdctl defrag --endpoints=127.0.0.1:2379,http://10.77.0.3:2379,http://10.77.0.2:2379 --command-timeout=10m
            place: {kind: here}
          - {command: etcdctl alarm disarm, place: {kind: here}}
      checked: [database, WAL, alarms, free space, configuration, certificates, other members,
                reads, hashes, "etcd's log"]
      unchecked: []
    advice: {cause: healthy, next: [nothing]}
    apply: in-use
    prints: |
      etcd on m1 is healthy.
      cluster   m2 and m3 are running and have a leader
      checked   hash compared with m2 and m3; the WAL confirms only the values of 3
                recent revisions
      next      nothing to do
