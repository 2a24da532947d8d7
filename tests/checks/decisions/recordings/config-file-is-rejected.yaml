about: Real etcd 3.7.5 shows configuration-invalid.
scene: symptoms/config-file-is-rejected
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
        size: 315392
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
          last_index: 10297
          commit: 10296
          terms: [{term: 2, first: 8455, last: 10297}]
          entry_samples: {8455-8576/121: 1, 8704-9216/128: 1, 9280-9792/64: 1, 9824-10048/32: 1,
                          10064-10176/16: 1, 10184-10232/8: 1, 10236-10264/4: 1, 10266-10282/2: 1,
                          10283-10297: 1}
          has_backend: true
          consistent_index: 10297
          revision: 6341
          compact_revision: 5851
          samples: {5856-6080/32: 1, 6096-6208/16: 1, 6216-6280/8: 1, 6284-6308/4: 1,
                    6310-6326/2: 1, 6327-6341: 1}
          alone: true
      process: {is_connected: no}
      configuration:
        name: m1
        file: /etc/systemd/system/etcd.service
        version: 3007
        lists_only_itself: true
        faults:
          - file: /etc/etcd/etcd.conf.yml
            line: 4
            reason: "expected NAME: VALUE, indented with spaces (not tabs) like the lines around it"
        settings_file: /etc/etcd/etcd.conf.yml
      log:
        command: tail -n 50 /srv/m1.log
        lines: [failed to verify flags]
        last_fatal: "failed to verify flags: error converting YAML to JSON: yaml: line 4: mapping values are not allowed in this context"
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
        renew:
          - {sentence: "renew the certificates on every member, with the tool that issued them"}
        rejoin: [{command: etcd-rescue rejoin /srv/m1/etcd, action: rejoin}]
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - {command: "etcdctl() { /usr/lib/etcd/3.7.5/etcdctl \"$@\"; }", place: {kind: here}}
          - {command: etcdctl compact --physical 6341 --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl defrag --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl alarm disarm, place: {kind: here}}
      checked: [database, WAL, alarms, free space, configuration, certificates, "etcd's log"]
    advice: {cause: configuration-invalid}
    apply: allowed
    prints: |
      etcd on m1 cannot start: its configuration has an error.
      evidence  line 4 of /etc/etcd/etcd.conf.yml: expected NAME: VALUE, indented with
                spaces (not tabs) like the lines around it (etcd logs "failed to
                verify flags")
      cluster   m1 is the only member
      next      correct line 4 of /etc/etcd/etcd.conf.yml; then run this command again
