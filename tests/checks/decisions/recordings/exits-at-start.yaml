about: Real etcd 3.7.5 shows unknown-flag, address-in-use, crash-loop.
scene: symptoms/exits-at-start
members:
  m1:
    id: 0xb71f75320dc06a6c
    name: m1
    peer_urls: [http://127.0.0.1:2380]
    client_urls: [http://127.0.0.1:2379]
commands:
  - diagnose: m1
    observed:
      self: {member: m1}
      data:
        state: present
        cluster_id: 0x1c45a069f3a1d796
        version: 3007
        oldest_version: 3007
        size: 53248
        has_current_members: true
        is_database_checked: true
        summary:
          label: /srv/m1/etcd
          cluster_id: 0x1c45a069f3a1d796
          member_id: 0xb71f75320dc06a6c
          member_name: m1
          cluster_version: 3.7.0
          server_version: 3.7.5
          has_log: true
          is_log_intact: true
          term: 2
          last_term: 2
          last_index: 44
          commit: 43
          terms: [{term: 1, first: 1, last: 1}, {term: 2, first: 2, last: 44}]
          has_backend: true
          consistent_index: 44
          revision: 41
          samples: {4-8/4: 1, 10-26/2: 1, 27-41: 1}
          alone: true
      process: {is_connected: no}
      configuration: {name: m1, file: /etc/systemd/system/etcd.service, version: 3007,
                      quota: 2147483648, lists_only_itself: true}
      log:
        command: tail -n 50 /srv/m1.log
        lines: [flag provided but not defined]
        last_fatal: "flag provided but not defined: -enable-v1"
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
      checked: [database, WAL, alarms, free space, configuration, certificates, "etcd's log"]
    advice: {cause: unknown-flag}
    apply: allowed
    prints: |
      etcd on m1 cannot start: this etcd has no flag --enable-v1.
      evidence  etcd logs "flag provided but not defined"
                an upgrade may have removed or renamed the flag
      cluster   m1 is the only member
      note      if that is already corrected, start etcd: systemctl start etcd
      next      remove or correct --enable-v1 in /etc/systemd/system/etcd.service, and
                run `systemctl daemon-reload`; then start etcd
  - diagnose: m1/2
    like: m1
    observed:
      log:
        lines: ["bind: address already in use"]
        last_fatal: "discovery failed: listen tcp 127.0.0.1:2379: bind: address already in use"
        keeps_restarting: true
    advice: {cause: address-in-use, next: [look]}
    apply: allowed
    prints: |
      etcd on m1 cannot start: another process uses its port 2379.
      evidence  etcd logs "bind: address already in use"
      cluster   m1 is the only member
      note      if that is already corrected, start etcd: systemctl start etcd
      next      # find that process in etcd's network, often another etcd, and stop
                # it:
                ss -ltnp 'sport = :2379'
  - diagnose: m1/3
    like: m1/2
    observed:
      data:
        summary:
          term: 5
          last_term: 5
          last_index: 50
          terms:
            - {term: 1, first: 1, last: 1}
            - {term: 2, first: 2, last: 44}
            - {term: 3, first: 45, last: 46}
            - {term: 4, first: 47, last: 48}
            - {term: 5, first: 49, last: 50}
          consistent_index: 50
      log: {lines: [" is starting a new election at term 4"], last_fatal: ""}
    advice: {cause: crash-loop, next: [look, start]}
    apply: allowed
    prints: |
      etcd on m1 keeps exiting without naming an error.
      it is restarted again and again, and ends within minutes
      cluster   m1 is the only member
      note      it may be killed for lack of memory or by a liveness probe, or its
                start script may fail
      next      tail -n 50 /srv/m1.log
                systemctl start etcd  # then start etcd
