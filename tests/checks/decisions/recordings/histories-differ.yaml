about: Real etcd 3.7.5 shows members-diverged, cloned-member, cluster-split.
scene: symptoms/histories-differ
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
  m1.2:
    id: 0xe69ba79db628609e
    name: m1
    peer_urls: [http://127.0.0.1:2380]
    client_urls: [http://127.0.0.1:2379]
  m1.3:
    id: 0x2dd290f51a80e315
    name: m1
    peer_urls: [http://127.0.0.1:2380]
    client_urls: [http://127.0.0.1:2379]
  m2.2: {name: m2, peer_urls: [http://127.0.0.2:2380]}
  m3.2: {name: m3, peer_urls: [http://127.0.0.3:2380]}
  m2.3: {name: m2, peer_urls: [http://127.0.0.2:2380], client_urls: [http://127.0.0.2:2379]}
  m3.3: {name: m3, peer_urls: [http://127.0.0.3:2380], client_urls: [http://127.0.0.3:2379]}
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
        hash: {revision: 41, hash: 1568681827}
      others:
        - member: m2
          reach: has-leader
          cluster_id: 0x6d05ff0701ee2767
          members: [m2, m1, m3]
          is_leader: true
          reads: yes
          cluster: {alarms: [], db_size: 69632, version: 3007, needs_login: no}
          revision: 41
          hash: {revision: 41, hash: 2138922565}
        - member: m3
          reach: has-leader
          cluster_id: 0x6d05ff0701ee2767
          members: [m2, m1, m3]
          reads: yes
          cluster: {alarms: [], db_size: 69632, version: 3007, needs_login: no}
          revision: 41
          hash: {revision: 41, hash: 2138922565}
      data:
        state: present
        cluster_id: 0x6d05ff0701ee2767
        version: 3007
        oldest_version: 3007
        size: 57344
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
          term: 2
          last_term: 2
          last_index: 49
          commit: 48
          terms: [{term: 1, first: 1, last: 3}, {term: 2, first: 4, last: 49}]
          has_backend: true
          consistent_index: 49
          revision: 41
          samples: {4-8/4: 1, 10-26/2: 1, 27-41: 1}
      process: {is_running: true, age: 0, is_connected: yes}
      configuration: {name: m1, file: /etc/systemd/system/etcd.service, version: 3007,
                      quota: 2147483648}
      site:
        quota: 2147483648
        free_bytes: 12106338304
        max_learners: 1
        advertised_peer_urls: [http://127.0.0.1:2380]
        listen_peer_urls: [http://127.0.0.1:2380]
        listens_on: {http://127.0.0.1:2380: yes}
      log: {command: tail -n 50 /srv/m1.log}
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
    advice: {cause: members-diverged, next: [rejoin]}
    apply: in-use
    prints: |
      The data of m1 has diverged from that of m2 and m3.
      evidence  their hashes differ at revision 41, so each may have writes that the
                other lacks
      cluster   m2 and m3 are running and have a leader
      next      etcd-rescue rejoin /srv/m1/etcd
  - diagnose: m1/2
    like: m1
    observed:
      self:
        member: m3
        reach: not-probed
        cluster_id: 0
        members: []
        reads: unknown
        revision: none
        hash: {revision: 44, hash: 2759181123}
      others:
        - member: m2
          reach: has-leader
          cluster_id: 0x6d05ff0701ee2767
          members: [m2, m3, m1.2]
          is_leader: true
          reads: yes
          cluster: {alarms: [], db_size: 69632, version: 3007, needs_login: no}
          revision: 44
          hash: {revision: 44, hash: 2759181123}
        - member: m3
          reach: has-leader
          cluster_id: 0x6d05ff0701ee2767
          members: [m2, m3, m1.2]
          reads: yes
          cluster: {alarms: [], db_size: 69632, version: 3007, needs_login: no}
          revision: 44
          hash: {revision: 44, hash: 2759181123}
      data:
        size: 69632
        summary:
          member_id: 0xcc4a03f30001902d
          member_name: m3
          server_version: 3.7.5
          last_index: 60
          commit: 59
          terms: [{term: 1, first: 1, last: 3}, {term: 2, first: 4, last: 60}]
          consistent_index: 60
          revision: 44
          samples: {4-12/4: 1, 14-28/2: 1, 29-44: 1}
      process: {is_running: false, age: none, is_connected: no}
      site:
        free_bytes: 12234223616
        listens_on: {http://127.0.0.1:2380: yes, http://127.0.0.3:2380: unknown}
      log: {keeps_restarting: true}
      commands:
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - {command: etcdctl compact --physical 44 --command-timeout=10m, place: {kind: here}}
          - command: etcdctl defrag --endpoints=127.0.0.1:2379,http://127.0.0.2:2379,http://127.0.0.3:2379 --command-timeout=10m
            place: {kind: here}
          - {command: etcdctl alarm disarm, place: {kind: here}}
      checked: [database, WAL, alarms, free space, configuration, certificates, other members,
                "etcd's log"]
    advice: {cause: cloned-member, next: [rejoin]}
    apply: members-answer
    prints: |
      This data belongs to m3, and must not be started here.
      evidence  its WAL has the ID cc4a03f30001902d of the member at
                http://127.0.0.3:2380
      cluster   m2 and m3 are running and have a leader, so no data is at risk
      next      etcd-rescue rejoin /srv/m1/etcd
  - diagnose: m1/3
    like: m1/2
    observed:
      self: {member: m1.3, hash: {revision: 47, hash: 2124962954}}
      others:
        - member: m2.2
          reach: has-leader
          cluster_id: 0x6d05ff0701ee2767
          members: [m2, m1.3, m3]
          is_leader: true
          reads: yes
          cluster: {alarms: [], db_size: 69632, version: 3007, needs_login: no}
          revision: 47
          hash: {revision: 47, hash: 2124962954}
        - member: m3.2
          reach: has-leader
          cluster_id: 0x6d05ff0701ee2767
          members: [m2, m1.3, m3]
          reads: yes
          cluster: {alarms: [], db_size: 69632, version: 3007, needs_login: no}
          revision: 47
          hash: {revision: 47, hash: 2124962954}
      data:
        size: 61440
        summary:
          member_id: 0x2dd290f51a80e315
          member_name: m1
          term: 10002
          last_term: 10002
          last_index: 74
          commit: 74
          terms:
            - {term: 1, first: 1, last: 3}
            - {term: 2, first: 4, last: 72}
            - {term: 10002, first: 73, last: 74, leads_alone: true, writes_since: 0}
          consistent_index: 72
          revision: 47
          samples: {4-16/4: 1, 18-32/2: 1, 33-47: 1}
          alone: true
        can_undo: true
        removed_by_rescue: [m2.3, m3.3]
      copies:
        - data:
            label: /srv/m1/etcd/before-rejoin-1/member
            cluster_id: 0x6d05ff0701ee2767
            member_id: 0xcc4a03f30001902d
            member_name: m3
            cluster_version: 3.7.0
            has_log: true
            is_log_intact: true
            term: 2
            last_term: 2
            last_index: 60
            commit: 59
            terms: [{term: 1, first: 1, last: 3}, {term: 2, first: 4, last: 60}]
            has_backend: true
            consistent_index: 60
            revision: 44
            samples: {4-12/4: 1, 14-28/2: 1, 29-44: 1}
          path: /srv/m1/etcd/before-rejoin-1/member
          is_from_rejoin: true
          is_given_up: true
          put_back:
            - {command: mv /srv/m1/etcd/member /srv/m1/etcd/member.replaced}
            - {command: mv -T /srv/m1/etcd/before-rejoin-1/member /srv/m1/etcd/member}
      site: {free_bytes: 12170018816, listens_on: {http://127.0.0.1:2380: yes}}
      commands:
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - {command: etcdctl compact --physical 47 --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl defrag --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl alarm disarm, place: {kind: here}}
    advice: {cause: cluster-split, next: [rejoin]}
    apply: members-answer
    prints: |
      etcd on m1 has a cluster of its own, with the same cluster ID as m2 and m3.
      evidence  m2 lists m1, m2 and m3
                keeping this disk loses nothing. Keeping m2 loses nothing
      cluster   m2 and m3 run as a separate cluster
      note      this data must not be started: it can make the other members exit
      next      etcd-rescue rejoin /srv/m1/etcd --endpoints=http://127.0.0.2:2379
