about: Real etcd 3.5.30 shows peers-unresolved.
scene: symptoms/name-is-gone
members:
  m1:
    id: 0xb71f75320dc06a6c
    name: m1
    peer_urls: [http://127.0.0.1:2380]
    client_urls: [http://127.0.0.1:2379]
  m2:
    id: 0x1a78fbd2808ab75
    name: m2
    peer_urls: [http://m2.example.test:2380]
    client_urls: [http://127.0.0.2:2379]
commands:
  - diagnose: m1
    observed:
      self:
        member: m1
        reach: has-leader
        cluster_id: 0xee72d971c751e840
        members: [m2, m1]
        reads: yes
      others: [{member: m2, reach: unresolved, reason: host name does not resolve}]
      data:
        state: present
        cluster_id: 0xee72d971c751e840
        version: 3005
        oldest_version: 3005
        size: 57344
        has_current_members: true
        is_database_checked: true
        summary:
          label: /srv/m1/etcd
          cluster_id: 0xee72d971c751e840
          member_id: 0xb71f75320dc06a6c
          member_name: m1
          cluster_version: 3.5.0
          has_log: true
          is_log_intact: true
          term: 3
          last_term: 3
          last_index: 48
          commit: 47
          terms:
            - {term: 1, first: 1, last: 2}
            - {term: 2, first: 3, last: 6}
            - {term: 3, first: 7, last: 48}
          has_backend: true
          consistent_index: 48
          revision: 41
          samples: {4-8/4: 1, 10-26/2: 1, 27-41: 1}
      process: {is_running: true, age: 1, is_connected: yes}
      configuration: {name: m1, file: /etc/systemd/system/etcd.service, version: 3005,
                      quota: 2147483648}
      log: {command: tail -n 50 /srv/m1.log, lines: ["dial tcp: lookup "]}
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
      unchecked: [other members, hashes]
    advice: {cause: peers-unresolved}
    apply: in-use
    prints: |
      etcd on m1 works, but cannot resolve the host name of m2.
      evidence  http://m2.example.test:2380 does not resolve (etcd logs "dial tcp:
                lookup")
      cluster   m2: not checked, host name does not resolve
      next      correct DNS or /etc/hosts for etcd on this node; if a name exists only
                while its member runs, start that member
