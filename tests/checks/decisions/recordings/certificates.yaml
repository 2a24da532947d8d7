about: Real etcd 3.7.5 shows certificate-missing, certificate-expired, certificate-mismatch.
scene: symptoms/certificates
members:
  m1:
    id: 0xa874c87fd42044f
    name: m1
    peer_urls: [https://127.0.0.1:2380]
    client_urls: [http://127.0.0.1:2379]
  m2:
    id: 0xe5cc86d5aefb1852
    name: m2
    peer_urls: [https://127.0.0.2:2380]
    client_urls: [http://127.0.0.2:2379]
commands:
  - diagnose: m1
    observed:
      self:
        member: m1
        reach: has-leader
        cluster_id: 0x2ab7536f8945fcbe
        members: [m1, m2]
        reads: yes
        revision: 41
        hash: {revision: 41, hash: 2253503402}
      others:
        - member: m2
          reach: has-leader
          cluster_id: 0x2ab7536f8945fcbe
          members: [m1, m2]
          is_leader: true
          reads: yes
          revision: 41
          hash: {revision: 41, hash: 2253503402}
      data:
        state: present
        cluster_id: 0x2ab7536f8945fcbe
        version: 3007
        oldest_version: 3007
        size: 69632
        has_current_members: true
        is_database_checked: true
        summary:
          label: /srv/m1/etcd
          cluster_id: 0x2ab7536f8945fcbe
          member_id: 0xa874c87fd42044f
          member_name: m1
          cluster_version: 3.7.0
          has_log: true
          is_log_intact: true
          term: 3
          last_term: 3
          last_index: 47
          commit: 46
          terms:
            - {term: 1, first: 1, last: 2}
            - {term: 2, first: 3, last: 6}
            - {term: 3, first: 7, last: 47}
          has_backend: true
          consistent_index: 47
          revision: 41
          samples: {4-8/4: 1, 10-26/2: 1, 27-41: 1}
      process: {is_running: true, age: 2, is_connected: yes}
      configuration: {name: m1, file: /etc/systemd/system/etcd.service, version: 3007,
                      quota: 2147483648}
      site:
        quota: 2147483648
        free_bytes: 12251148288
        max_learners: 1
        advertised_peer_urls: [https://127.0.0.1:2380]
        listen_peer_urls: [https://127.0.0.1:2380]
        listens_on: {https://127.0.0.1:2380: yes}
      log:
        command: tail -n 50 /srv/m1.log
        lines: [" is starting a new election at term 1", " lost leader a874c87fd42044f at term 3"]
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
          - command: etcdctl defrag --endpoints=127.0.0.1:2379,http://127.0.0.2:2379 --command-timeout=10m
            place: {kind: here}
          - {command: etcdctl alarm disarm, place: {kind: here}}
      checked: [database, WAL, alarms, free space, configuration, certificates, other members,
                reads, hashes, "etcd's log"]
    advice: {cause: healthy, next: [nothing]}
    apply: in-use
    prints: |
      etcd on m1 is healthy.
      cluster   m2 is running and has a leader
      checked   hash compared with m2
      next      nothing to do
  - diagnose: m1/2
    like: m1
    observed:
      others:
        - member: m2
          reach: has-leader
          cluster_id: 0x2ab7536f8945fcbe
          members: [m1, m2]
          is_leader: true
          reads: yes
          cluster: {alarms: [], db_size: 73728, version: 3007, needs_login: no}
          revision: 41
          hash: {revision: 41, hash: 2253503402}
      process: {age: 11}
      certificates:
        - kind: missing
          is_for_peers: true
          text: /srv/pki/ca.crt (--peer-trusted-ca-file) does not exist
      site:
        free_bytes: 12251119616
        cannot_start:
          reason: etcd's --peer-trusted-ca-file /srv/pki/ca.crt does not exist
          cure: [{sentence: restore or create /srv/pki/ca.crt}]
    advice: {cause: certificate-missing}
    apply: in-use
    prints: |
      etcd on m1 rejects new TLS connections: a certificate file is missing.
      evidence  /srv/pki/ca.crt (--peer-trusted-ca-file) does not exist
      cluster   m2 is running and has a leader
      next      restore or reissue the missing file, or correct its path in
                /etc/systemd/system/etcd.service, and run `systemctl daemon-reload`
  - diagnose: m1/4
    like: m1
    observed:
      self:
        reach: not-probed
        cluster_id: 0
        members: []
        reads: unknown
        revision: none
        hash: none
      others:
        - member: m2
          reach: alive
          reason: the member rejects this node's peer certificate, or no certificate was found
      data: {summary: {server_version: 3.7.5, repair_loss: 0}, repair: {is_possible: yes}}
      process: {is_running: false, age: none, is_connected: no}
      certificates:
        - kind: wrong-key
          is_for_peers: true
          text: /srv/pki/peer.crt does not match the key /srv/pki/other.key
      site:
        quota: none
        free_bytes: none
        max_learners: none
        advertised_peer_urls: []
        listen_peer_urls: []
        listens_on: {}
      log:
        lines: ["tls: private key does not match public key"]
        last_fatal: "discovery failed: tls: private key does not match public key"
        keeps_restarting: true
      commands:
        etcdctl_of_leader: ""
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - {command: etcdctl compact --physical 41 --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl defrag --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl alarm disarm, place: {kind: here}}
      checked: [database, WAL, alarms, free space, configuration, certificates, other members,
                "etcd's log"]
    advice: {cause: certificate-mismatch}
    apply: members-answer
    prints: |
      etcd on m1 cannot start: a certificate and its key do not match.
      evidence  /srv/pki/peer.crt does not match the key /srv/pki/other.key (etcd logs
                "tls: private key does not match public key")
      cluster   m2: running, but the member rejects this node's peer certificate, or
                no certificate was found
      data      term 3, index 47; a repair would lose nothing on this disk
      next      restore the matching pair of files, or reissue both; then start etcd
  - diagnose: m1/5
    like: m1/4
    observed:
      self:
        reach: alive
        reason: the member rejects this node's peer certificate, or no certificate was found
      data: {summary: {server_version: ""}}
      process: {is_running: true, age: 5, is_connected: unknown}
      configuration: {version: 0}
      certificates:
        - is_for_peers: true
          text: the peer certificate /srv/pki/expired.crt expired on 2021-01-01
    advice: {cause: certificate-expired}
    apply: certificates-ended
    prints: |
      The members cannot reach each other: a certificate has expired.
      evidence  the peer certificate /srv/pki/expired.crt expired on 2021-01-01
      cluster   m2: running, but the member rejects this node's peer certificate, or
                no certificate was found
      data      term 3, index 47; a repair would lose nothing on this disk
      next      renew the certificates:
                renew the certificates on every member, with the tool that issued them
