about: Real etcd 3.7.5 shows learner.
scene: symptoms/learner-is-never-promoted
members:
  m1:
    id: 0xffede12a1bf24232
    name: m1
    peer_urls: [http://127.0.0.1:2380]
    client_urls: [http://127.0.0.1:2379]
    is_learner: true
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
        members: [m2, m3, m1]
        reads: yes
        revision: 6342
        hash: {revision: 6342, compact_revision: 5851, hash: 3302612486}
      others:
        - member: m2
          reach: has-leader
          cluster_id: 0x6d05ff0701ee2767
          members: [m2, m3, m1]
          is_leader: true
          reads: yes
          cluster: {alarms: [], db_size: 327680, version: 3007, needs_login: no}
          revision: 6342
          hash: {revision: 6342, compact_revision: 5851, hash: 3302612486}
        - member: m3
          reach: has-leader
          cluster_id: 0x6d05ff0701ee2767
          members: [m2, m3, m1]
          reads: yes
          cluster: {alarms: [], db_size: 315392, version: 3007, needs_login: no}
          revision: 6342
          hash: {revision: 6342, compact_revision: 5851, hash: 3302612486}
      data:
        state: present
        cluster_id: 0x6d05ff0701ee2767
        version: 3007
        oldest_version: 3007
        size: 327680
        has_current_members: true
        is_database_checked: true
        confirmed_values: the WAL confirms only the values of 1 recent revision
        summary:
          label: /srv/m1/etcd
          cluster_id: 0x6d05ff0701ee2767
          member_id: 0xffede12a1bf24232
          member_name: m1
          cluster_version: 3.7.0
          has_log: true
          is_log_intact: true
          term: 3
          last_term: 3
          last_index: 10307
          commit: 10306
          terms: [{term: 3, first: 10306, last: 10307}]
          entry_samples: {10306-10307: 1}
          has_logged_writes: true
          last_change: last change 2027-01-04 17:29 UTC (file time; copying can reset it)
          has_backend: true
          consistent_index: 10307
          revision: 6342
          compact_revision: 5851
          samples: {5856-6080/32: 1, 6096-6208/16: 1, 6216-6280/8: 1, 6284-6312/4: 1,
                    6314-6326/2: 1, 6327-6342: 1}
          learner: true
          peer_urls: [http://127.0.0.1:2380]
          partner_urls: [http://127.0.0.2:2380, http://127.0.0.3:2380]
        keys: 63
      process: {is_running: true, age: 7, is_connected: yes}
      configuration:
        name: m1
        file: /etc/systemd/system/etcd.service
        version: 3007
        quota: 2147483648
        places: {"--advertise-client-urls": /etc/systemd/system/etcd.service,
                 "--data-dir": /etc/systemd/system/etcd.service,
                 "--initial-advertise-peer-urls": /etc/systemd/system/etcd.service,
                 "--initial-cluster": /etc/systemd/system/etcd.service,
                 "--initial-cluster-state": /etc/systemd/system/etcd.service,
                 "--listen-client-urls": /etc/systemd/system/etcd.service,
                 "--listen-peer-urls": /etc/systemd/system/etcd.service,
                 "--name": /etc/systemd/system/etcd.service,
                 "--snapshot-count": /etc/systemd/system/etcd.service,
                 ExecStart: /etc/systemd/system/etcd.service}
      site:
        quota: 2147483648
        free_bytes: 12120817664
        max_learners: 1
        advertised_peer_urls: [http://127.0.0.1:2380]
        listen_peer_urls: [http://127.0.0.1:2380]
        listens_on: {http://127.0.0.1:2380: yes}
      log:
        command: tail -n 50 /srv/m1.log
        lines: [lost TCP streaming connection with remote peer, "etcdserver: request timed out"]
        supervisor_command: journalctl -n 50 -u etcd
      commands:
        target: /srv/m1/etcd
        directory: /srv/m1/etcd
        start:
          - {sentence: start etcd, command: systemctl start etcd, action: start, is_one_line: true}
        stop: [{sentence: stop etcd, command: systemctl stop etcd, action: stop, is_one_line: true}]
        confirm_stop:
          - {command: etcd-rescue diagnose /srv/m1/etcd --expect stopped, action: confirm}
        restart:
          - sentence: restart etcd on this node
            command: systemctl stop etcd; systemctl start etcd
            action: restart
        etcdctl: /usr/lib/etcd/3.7.5/etcdctl
        etcdctl_of_others: /usr/lib/etcd/3.7.5/etcdctl
        etcdctl_of_leader: /usr/lib/etcd/3.7.5/etcdctl
        renew:
          - {sentence: "renew the certificates on every member, with the tool that issued them"}
        rejoin: [{command: etcd-rescue rejoin /srv/m1/etcd, action: rejoin}]
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - {command: "etcdctl() { /usr/lib/etcd/3.7.5/etcdctl \"$@\"; }", place: {kind: here}}
          - {command: etcdctl compact --physical 6342 --command-timeout=10m, place: {kind: here}}
          - command: etcdctl defrag --endpoints=127.0.0.1:2379,http://127.0.0.2:2379,http://127.0.0.3:2379 --command-timeout=10m
            place: {kind: here}
          - {command: etcdctl alarm disarm, place: {kind: here}}
      checked: [database, WAL, alarms, free space, configuration, other members, reads, hashes,
                "etcd's log"]
    advice: {cause: learner, next: [rejoin]}
    apply: in-use
    prints: |
      etcd on m1 is a learner, so it rejects its clients.
      evidence  it has not been promoted, so the cluster has 2 voters
      cluster   m2 and m3 are running and have a leader, so no data is at risk
      note      ignore this if it is joining right now, or is meant to stay a learner
      next      etcd-rescue rejoin /srv/m1/etcd
