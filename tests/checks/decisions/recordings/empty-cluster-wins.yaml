about: The only member with data must not be told to join the empty cluster.
scene: outages/empty-cluster-wins
members:
  m3:
    id: 0x660514ee6649b194
    name: m3
    peer_urls: [https://10.77.0.3:2380]
    client_urls: [https://10.77.0.3:2379]
  m2:
    id: 0x1f720fab3968665e
    name: m2
    peer_urls: [https://10.77.0.2:2380]
    client_urls: [https://10.77.0.2:2379]
  m1:
    id: 0x86bf9d278edcf5b2
    name: m1
    peer_urls: [https://10.77.0.1:2380]
    client_urls: [https://10.77.0.1:2379]
  m2.2: {name: m2, peer_urls: [https://10.77.0.2:2380], client_urls: [https://10.77.0.2:2379]}
  m3.2: {name: m3, peer_urls: [https://10.77.0.3:2380], client_urls: [https://10.77.0.3:2379]}
  m2.3: {name: m2, peer_urls: [https://10.77.0.2:2380]}
  m1.2: {name: m1, peer_urls: [https://10.77.0.1:2380]}
  m2.4:
    id: 0xd64f4f4e3444edae
    name: m2
    peer_urls: [https://10.77.0.2:2380]
    client_urls: [https://10.77.0.2:2379]
commands:
  - diagnose: m3
    observed:
      self:
        member: m3
        reach: no-leader
        cluster_id: 0xd92129f9c59bea9a
        members: [m2, m3, m1]
        hash: {revision: 97, hash: 3333129822}
      others:
        - {member: m2, reach: down, reason: connection refused}
        - member: m1
          reach: has-leader
          cluster_id: 0xd92129f9c59bea9a
          members: [m1]
          is_leader: true
          reads: yes
          cluster: {alarms: [], db_size: 49152, version: 3006, needs_login: no}
          revision: 18
          data:
            cluster_id: 0xd92129f9c59bea9a
            member_id: 0x86bf9d278edcf5b2
            last_term: 2
            last_index: 21
            has_backend: true
            revision: 18
            keys: "{\"answers\":[[9109918695054178509,18,0,false,false],[9109918695054178509,10,0,false,false],[9109918695054178509,6,0,false,false],[9109918695054178509,4,0,false,false],[9109918695054178509,3,0,false,false],[9109918695054178509,2,0,false,false]],\"bumps\":[],\"checksum\":3019016905,\"compacted\":18,\"complete_shards\":256,\"corrupt\":false,\"gap\":\"\",\"groups\":[\"/\",\"//data/\"],\"heartbeats_after\":0,\"history_after\":18,\"names\":\"CwAvZGF0YS8wMDA3MgsAL2RhdGEvMDAwNzELAC9kYXRhLzAwMDYyCwAvZGF0YS8wMDA2OQsAL2RhdGEvMDAwNjgLAC9kYXRhLzAwMDY3CwAvZGF0YS8wMDA2NgsAL2RhdGEvMDAwNjMLAC9kYXRhLzAwMDY0CwAvZGF0YS8wMDA2MQsAL2RhdGEvMDAwMzgLAC9kYXRhLzAwMDU5CwAvZGF0YS8wMDA1OAsAL2RhdGEvMDAwNTcLAC9kYXRhLzAwMDU2\",\"objects_after\":0,\"revision\":18,\"writes\":\"wogb4i0Y6k0SAAAAAAAAABIAAAAAAAEAOuWOOwEAAACWQs1sDygqPhEAAAAAAAAAEQAAAAAAAQD0AsW1AQAAAKeCwu+0Gwx4EAAAAAAAAAAIAAAAAAABALBKih0CAAAAlsJUQxP6RLAPAAAAAAAAAA8AAAAAAAEANt/IMgEAAADtxQqq1n8abA4AAAAAAAAADgAAAAAAAQDbSPTeAQAAABBi6TXGMJxlDQAAAAAAAAANAAAAAAABAKtGyUMBAAAAzml67bj1T2EMAAAAAAAAAAwAAAAAAAEAk+F6CwEAAABoT1niID4JnQsAAAAAAAAACQAAAAAAAQC/HJwWAgAAAHMnHRf4bZnbCgAAAAAAAAAKAAAAAAABAPJabnwBAAAAgp9K6dSDqIoHAAAAAAAAAAcAAAAAAAEAMZ90bQEAAAAfGjiQYKf/bQYAAAAAAAAABgAAAAAAAQBNKGByAQAAAGZ00MosS9RwBQAAAAAAAAAFAAAAAAABAJDBl8sBAAAA+a/So1rt4yMEAAAAAAAAAAQAAAAAAAEABnqwFQEAAAAqTuzz5zxP7gMAAAAAAAAAAwAAAAAAAQCDHzbIAQAAABeU529d+8UIAgAAAAAAAAACAAAAAAABACEHB9kBAAAA\"}"
      data:
        state: present
        cluster_id: 0xd92129f9c59bea9a
        version: 3006
        oldest_version: 3006
        size: 77824
        has_current_members: true
        is_database_checked: true
        confirmed_values: the WAL confirms all values
        summary:
          label: /var/lib/etcd
          cluster_id: 0xd92129f9c59bea9a
          member_id: 0x660514ee6649b194
          member_name: m3
          cluster_version: 3.6.0
          has_log: true
          is_log_intact: true
          term: 2
          last_term: 2
          last_index: 106
          commit: 105
          terms: [{term: 1, first: 1, last: 1}, {term: 2, first: 2, last: 106}]
          entry_samples: {3-16/13: 1, 24-40/8: 1, 44-76/4: 1, 78-90/2: 1, 91-106: 1}
          origin: bootstrap
          has_logged_writes: true
          last_change: last change 2027-01-01 18:00 UTC (file time; copying can reset it)
          has_backend: true
          consistent_index: 106
          revision: 97
          keys: "{\"auth\":[1,false],\"bumps\":[],\"checksum\":338600699,\"compacted\":0,\"complete_shards\":256,\"corrupt\":false,\"gap\":\"\",\"groups\":[\"/\",\"//data/\",\"/probe\"],\"heartbeats_after\":0,\"history_after\":0,\"names\":\"CwAvZGF0YS8wMDAxNwsAL2RhdGEvMDAwNTQLAC9kYXRhLzAwMDUzCwAvZGF0YS8wMDA1MgsAL2RhdGEvMDAwNTELAC9kYXRhLzAwMDMyCwAvZGF0YS8wMDA0OQsAL2RhdGEvMDAwNDgLAC9kYXRhLzAwMDQ3CwAvZGF0YS8wMDA0NgsAL2RhdGEvMDAwMjQLAC9kYXRhLzAwMDQ0CwAvZGF0YS8wMDA0MwsAL2RhdGEvMDAwNDILAC9kYXRhLzAwMDQxBQBwcm9iZQsAL2RhdGEvMDAwMjYLAC9kYXRhLzAwMDM5CwAvZGF0YS8wMDAzOAsAL2RhdGEvMDAwMzcLAC9kYXRhLzAwMDM2CwAvZGF0YS8wMDAwOAsAL2RhdGEvMDAwMzQLAC9kYXRhLzAwMDMzCwAvZGF0YS8wMDAzMQsAL2RhdGEvMDAwMDYLAC9kYXRhLzAwMDI5CwAvZGF0YS8wMDAyOAsAL2RhdGEvMDAwMjcLAC9kYXRhLzAwMDIzCwAvZGF0YS8wMDAyMgsAL2RhdGEvMDAwMjELAC9kYXRhLzAwMDExCwAvZGF0YS8wMDAxOQsAL2RhdGEvMDAwMTgLAC9kYXRhLzAwMDE2CwAvZGF0YS8wMDAwNwsAL2RhdGEvMDAwMTQLAC9kYXRhLzAwMDEzCwAvZGF0YS8wMDAxMgsAL2RhdGEvMDAwMDkLAC9kYXRhLzAwMDA0CwAvZGF0YS8wMDAwMwsAL2RhdGEvMDAwMDILAC9kYXRhLzAwMDAx\",\"objects_after\":0,\"revision\":97,\"writes\":\"dxtsi3zlz4thAAAAAAAAADgAAAAAAAEACFo9RgIAAACtabEtRSM61GAAAAAAAAAAYAAAAAAAAQCGmd5eAQAAAP5TSSp4/8KhXwAAAAAAAABfAAAAAAABAE44VRIBAAAAnnBRO7NWePJeAAAAAAAAAF4AAAAAAAEAakaCcAEAAAB/z5/VpZCkdl0AAAAAAAAAXQAAAAAAAQAh+90uAQAAAD8FlSfqG6KtXAAAAAAAAABHAAAAAAABACaGSqMCAAAAu/U04DM63s5bAAAAAAAAAFsAAAAAAAEAWHXDzQEAAACsPnwVQ6UIkVoAAAAAAAAAWgAAAAAAAQDzglfIAQAAAFo0bWQgAsYPWQAAAAAAAABZAAAAAAABAEQHZyMBAAAAfsOqE9l1IR5YAAAAAAAAAFgAAAAAAAEAwHfQ5gEAAAB++bm2p2lc6FcAAAAAAAAAPwAAAAAAAQC7r8G2AgAAAK3BseoWl4rtVgAAAAAAAABWAAAAAAABALw+g8IBAAAAcsjilWzCebJVAAAAAAAAAFUAAAAAAAEAzFH2nwEAAACXVsv8EvC7FVQAAAAAAAAAVAAAAAAAAQBNDrTJAQAAAOtTGitn6eLPUwAAAAAAAABTAAAAAAABAEMCQusBAAAAzfhkZ8nubH5SAAAAAAAAAAIAAAAAAAIAAAAAACkAAADN+GRnye5sflEAAAAAAAAAAgAAAAAAAgAAAAAAKAAAAM34ZGfJ7mx+UAAAAAAAAAACAAAAAAACAAAAAAAnAAAANj5xnzzk1RBPAAAAAAAAAEEAAAAAAAEAGKd1/AIAAADH0bHStkQ+X04AAAAAAAAATgAAAAAAAQCofH3/AQAAAB8aOJBgp/9tTQAAAAAAAABNAAAAAAABALZSvtoBAAAAyNcj0eNiDR5MAAAAAAAAAEwAAAAAAAEAkIEFIQEAAAAoCWFbVA81D0sAAAAAAAAASwAAAAAAAQCynEQFAQAAAD8YtAdAqFaLSgAAAAAAAAAvAAAAAAABAN2Ok4YDAAAAnsk0pdwkCR1JAAAAAAAAAEkAAAAAAAEAoTNzeQEAAAA9okGYJbhL6kgAAAAAAAAASAAAAAAAAQDq28ygAQAAAD8FlSfqG6KtRwAAAAAAAABHAAAAAAABABqLtFIBAAAA30G+z3dfGrVGAAAAAAAAAEYAAAAAAAEAC0NAlQEAAADxWUlRwXboUEUAAAAAAAAALQAAAAAAAQC6MBgvAgAAAFZqaKkN5GRqRAAAAAAAAABEAAAAAAABAN9CnuABAAAAmPvUAbBK3elDAAAAAAAAAEMAAAAAAAEAwvVWvgEAAADGV32JQodJDkIAAAAAAAAAQgAAAAAAAQAFpl7fAQAAADY+cZ885NUQQQAAAAAAAABBAAAAAAABABKqwqMBAAAAzcuSZLTMufdAAAAAAAAAAD4AAAAAAAEAPtmW9gIAAAB++bm2p2lc6D8AAAAAAAAAPwAAAAAAAQAEx+XNAQAAAM3LkmS0zLn3PgAAAAAAAAA+AAAAAAABAJc+S2kBAAAAuN89jga6VS09AAAAAAAAAD0AAAAAAAEAfjsC6AEAAABnKf+p02u5yTwAAAAAAAAAPAAAAAAAAQCjpsuYAQAAAEQkZHMQsbIoOwAAAAAAAAAyAAAAAAABAGoDP8ICAAAAVap9E1z54g46AAAAAAAAADoAAAAAAAEABZFYlQEAAAAcEWERjcn+CTkAAAAAAAAAOQAAAAAAAQAGj7UJAQAAAHcbbIt85c+LOAAAAAAAAAA4AAAAAAABAKTC0eoBAAAAGNw1yoxLn7A3AAAAAAAAADcAAAAAAAEA/zv7cQEAAADuoMeftidJpjYAAAAAAAAALgAAAAAAAQCYQXA0AgAAAKxKGZNfj9mfNQAAAAAAAAA1AAAAAAABANMl4lQBAAAApbEO2+vgFhU0AAAAAAAAADQAAAAAAAEAU08QdwEAAAA5tYdPVzQe7jMAAAAAAAAAMwAAAAAAAQD0Y/S9AQAAAEQkZHMQsbIoMgAAAAAAAAAyAAAAAAABAN7VFsgBAAAAPxi0B0CoVosxAAAAAAAAAC8AAAAAAAEAgsrGHQIAAADD6gEgXWY+GDAAAAAAAAAAMAAAAAAAAQBd0wdLAQAAAD8YtAdAqFaLLwAAAAAAAAAvAAAAAAABAGBcd+cBAAAA7qDHn7YnSaYuAAAAAAAAAC4AAAAAAAEAuAdCXAEAAADxWUlRwXboUC0AAAAAAAAALQAAAAAAAQCK5S+qAQAAAKlI02vOMg8bLAAAAAAAAAArAAAAAAABAOtjLMYCAAAAqUjTa84yDxsrAAAAAAAAACsAAAAAAAEAojLWaQEAAAA11hrXSXZxeioAAAAAAAAAKgAAAAAAAQA3QNz6AQAAAMGZojxhuF7nKQAAAAAAAAApAAAAAAABAK6AfZkBAAAAdMaiadq7HAQoAAAAAAAAACgAAAAAAAEAKR7+QwEAAADN+GRnye5sficAAAAAAAAAAgAAAAAAAgAAAAAAJgAAAM34ZGfJ7mx+JgAAAAAAAAACAAAAAAACAAAAAAAlAAAAzfhkZ8nubH4lAAAAAAAAAAIAAAAAAAIAAAAAACQAAADN+GRnye5sfiQAAAAAAAAAAgAAAAAAAgAAAAAAIwAAAM34ZGfJ7mx+IwAAAAAAAAACAAAAAAACAAAAAAAiAAAAzfhkZ8nubH4iAAAAAAAAAAIAAAAAAAIAAAAAACEAAADN+GRnye5sfiEAAAAAAAAAAgAAAAAAAgAAAAAAIAAAAM34ZGfJ7mx+IAAAAAAAAAACAAAAAAACAAAAAAAfAAAAzfhkZ8nubH4fAAAAAAAAAAIAAAAAAAIAAAAAAB4AAADN+GRnye5sfh4AAAAAAAAAAgAAAAAAAgAAAAAAHQAAAM34ZGfJ7mx+HQAAAAAAAAACAAAAAAACAAAAAAAcAAAAzfhkZ8nubH4cAAAAAAAAAAIAAAAAAAIAAAAAABsAAADN+GRnye5sfhsAAAAAAAAAAgAAAAAAAgAAAAAAGgAAAM34ZGfJ7mx+GgAAAAAAAAACAAAAAAACAAAAAAAZAAAAzfhkZ8nubH4ZAAAAAAAAAAIAAAAAAAIAAAAAABgAAADN+GRnye5sfhgAAAAAAAAAAgAAAAAAAgAAAAAAFwAAAM34ZGfJ7mx+FwAAAAAAAAACAAAAAAACAAAAAAAWAAAAzfhkZ8nubH4WAAAAAAAAAAIAAAAAAAIAAAAAABUAAADN+GRnye5sfhUAAAAAAAAAAgAAAAAAAgAAAAAAFAAAAM34ZGfJ7mx+FAAAAAAAAAACAAAAAAACAAAAAAATAAAAzfhkZ8nubH4TAAAAAAAAAAIAAAAAAAIAAAAAABIAAADN+GRnye5sfhIAAAAAAAAAAgAAAAAAAgAAAAAAEQAAAM34ZGfJ7mx+EQAAAAAAAAACAAAAAAACAAAAAAAQAAAAzfhkZ8nubH4QAAAAAAAAAAIAAAAAAAIAAAAAAA8AAADN+GRnye5sfg8AAAAAAAAAAgAAAAAAAgAAAAAADgAAAM34ZGfJ7mx+DgAAAAAAAAACAAAAAAACAAAAAAANAAAAzfhkZ8nubH4NAAAAAAAAAAIAAAAAAAIAAAAAAAwAAADN+GRnye5sfgwAAAAAAAAAAgAAAAAAAgAAAAAACwAAAM34ZGfJ7mx+CwAAAAAAAAACAAAAAAACAAAAAAAKAAAAzfhkZ8nubH4KAAAAAAAAAAIAAAAAAAIAAAAAAAkAAADN+GRnye5sfgkAAAAAAAAAAgAAAAAAAgAAAAAACAAAAM34ZGfJ7mx+CAAAAAAAAAACAAAAAAACAAAAAAAHAAAAzfhkZ8nubH4HAAAAAAAAAAIAAAAAAAIAAAAAAAYAAADN+GRnye5sfgYAAAAAAAAAAgAAAAAAAgAAAAAABQAAAM34ZGfJ7mx+BQAAAAAAAAACAAAAAAACAAAAAAAEAAAAzfhkZ8nubH4EAAAAAAAAAAIAAAAAAAIAAAAAAAMAAADN+GRnye5sfgMAAAAAAAAAAgAAAAAAAgAAAAAAAgAAAM34ZGfJ7mx+AgAAAAAAAAACAAAAAAACAAAAAAABAAAA\"}"
          samples: {8-32/8: 1, 36-64/4: 1, 66-82/2: 1, 83-97: 1}
          repair_loss: 0
          peer_urls: [https://10.77.0.3:2380]
          partner_urls: [https://10.77.0.2:2380, https://10.77.0.1:2380]
        repair: {is_possible: yes}
      process: {is_running: true, age: 24, is_connected: yes}
      configuration: {name: m3, file: /etc/kubernetes/manifests/etcd.yaml, is_pod: true,
                      version: 3006, quota: 2147483648}
      site:
        quota: 2147483648
        free_bytes: 373014528
        max_learners: 1
        advertised_peer_urls: [https://10.77.0.3:2380]
        listen_peer_urls: [https://10.77.0.3:2380]
        listens_on: {https://10.77.0.3:2380: yes}
      log:
        command: tail -n 50 /var/log/pods/kube-system_etcd-m3_0/etcd/0.log
        lines:
          - " lost leader 86bf9d278edcf5b2 at term 2"
          - lost TCP streaming connection with remote peer
          - prober detected unhealthy status
          - " is starting a new election at term 2"
        supervisor_command: journalctl -n 50 -u kubelet
      commands:
        target: /var/lib/etcd
        directory: /var/lib/etcd
        start:
          - sentence: wait for etcd to be restarted automatically (kubelet takes up to 5 minutes)
            action: wait
        stop:
          - sentence: stop etcd
            command: mv /etc/kubernetes/manifests/etcd.yaml /root/
            action: stop
            is_one_line: true
        confirm_stop:
          - {command: etcd-rescue diagnose /var/lib/etcd --expect stopped, action: confirm}
        restart:
          - sentence: restart etcd on this node
            command: "crictl stop $(crictl ps -q --name '^etcd$')"
            action: restart
        etcdctl: "crictl exec $(crictl ps -q --name '^etcd$') etcdctl --endpoints=https://127.0.0.1:2379 --cacert=/etc/kubernetes/pki/etcd/ca.crt --cert=/etc/kubernetes/pki/etcd/server.crt --key=/etc/kubernetes/pki/etcd/server.key"
        etcdctl_of_others: "crictl exec $(crictl ps -q --name '^etcd$') etcdctl --endpoints=https://127.0.0.1:2379 --cacert=/etc/kubernetes/pki/etcd/ca.crt --cert=/etc/kubernetes/pki/etcd/server.crt --key=/etc/kubernetes/pki/etcd/server.key"
        etcdctl_of_leader: "crictl exec $(crictl ps -q --name '^etcd$') etcdctl --endpoints=https://127.0.0.1:2379 --cacert=/etc/kubernetes/pki/etcd/ca.crt --cert=/etc/kubernetes/pki/etcd/server.crt --key=/etc/kubernetes/pki/etcd/server.key"
        renew:
          - command: kubeadm certs renew all
            place: {kind: other, name: on each control plane node}
        rejoin: [{command: etcd-rescue rejoin /var/lib/etcd, action: rejoin}]
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - command: "etcdctl() { crictl exec $(crictl ps -q --name '^etcd$') etcdctl --endpoints=https://127.0.0.1:2379 --cacert=/etc/kubernetes/pki/etcd/ca.crt --cert=/etc/kubernetes/pki/etcd/server.crt --key=/etc/kubernetes/pki/etcd/server.key \"$@\"; }"
            place: {kind: here}
          - {command: etcdctl compact --physical 97 --command-timeout=10m, place: {kind: here}}
          - command: etcdctl defrag --endpoints=https://10.77.0.1:2379 --command-timeout=10m
            place: {kind: here}
          - {command: etcdctl alarm disarm, place: {kind: here}}
      checked: [database, WAL, alarms, free space, configuration, certificates, other members,
                "etcd's log"]
    advice: {cause: cluster-split, next: [look, look, look, compare]}
    apply: in-use
    prints: |
      m1 runs as a separate cluster, with the same cluster ID as m3.
      evidence  m1 lists only itself
                keeping this disk loses 14 keys under /data/; and changes to 1 key
                under /data/. Keeping m1 loses 44 keys: 43 under /data/ and 1 under
                probe; and changes to 1 key under /data/
      data      term 2, index 106; a repair would lose nothing on this disk
      also      etcd on m3 cannot start: this member was removed from its cluster.
      also      m3 has writes that its cluster lacks.
      note      only one history can be kept, so you have to choose
      next      on m1: etcd-rescue diagnose --json > m1.json
                on m2: etcd-rescue diagnose --json > m2.json
                here:  etcd-rescue diagnose /var/lib/etcd --json > m3.json
                copy the files to this machine, then compare them:
                here:  etcd-rescue compare m1.json m2.json m3.json
  - diagnose: m1
    like: m3
    observed:
      self: {member: m1, reach: has-leader, members: [m1], is_leader: true, reads: yes, hash: none}
      others:
        - {member: m2.2, reach: down, reason: connection refused}
        - member: m3.2
          reach: no-leader
          cluster_id: 0xd92129f9c59bea9a
          members: [m2, m3, m1]
          revision: 97
      data:
        size: 49152
        summary:
          member_id: 0x86bf9d278edcf5b2
          member_name: m1
          last_index: 21
          commit: 20
          terms: [{term: 1, first: 1, last: 1}, {term: 2, first: 2, last: 21}]
          entry_samples: {"3": 2, 4-6/2: 1, 7-15: 1, "16": 2, 17-21: 1}
          last_change: last change 2027-01-01 18:01 UTC (file time; copying can reset it)
          consistent_index: 21
          revision: 18
          keys: "{\"auth\":[1,false],\"bumps\":[],\"checksum\":3159080316,\"compacted\":0,\"complete_shards\":256,\"corrupt\":false,\"gap\":\"\",\"groups\":[\"/\",\"//data/\"],\"heartbeats_after\":0,\"history_after\":0,\"names\":\"CwAvZGF0YS8wMDA3MgsAL2RhdGEvMDAwNzELAC9kYXRhLzAwMDYyCwAvZGF0YS8wMDA2OQsAL2RhdGEvMDAwNjgLAC9kYXRhLzAwMDY3CwAvZGF0YS8wMDA2NgsAL2RhdGEvMDAwNjMLAC9kYXRhLzAwMDY0CwAvZGF0YS8wMDA2MQsAL2RhdGEvMDAwMzgLAC9kYXRhLzAwMDU5CwAvZGF0YS8wMDA1OAsAL2RhdGEvMDAwNTcLAC9kYXRhLzAwMDU2\",\"objects_after\":0,\"revision\":18,\"writes\":\"wogb4i0Y6k0SAAAAAAAAABIAAAAAAAEAOuWOOwEAAACWQs1sDygqPhEAAAAAAAAAEQAAAAAAAQD0AsW1AQAAAKeCwu+0Gwx4EAAAAAAAAAAIAAAAAAABALBKih0CAAAAlsJUQxP6RLAPAAAAAAAAAA8AAAAAAAEANt/IMgEAAADtxQqq1n8abA4AAAAAAAAADgAAAAAAAQDbSPTeAQAAABBi6TXGMJxlDQAAAAAAAAANAAAAAAABAKtGyUMBAAAAzml67bj1T2EMAAAAAAAAAAwAAAAAAAEAk+F6CwEAAABoT1niID4JnQsAAAAAAAAACQAAAAAAAQC/HJwWAgAAAHMnHRf4bZnbCgAAAAAAAAAKAAAAAAABAPJabnwBAAAAaE9Z4iA+CZ0JAAAAAAAAAAkAAAAAAAEAT/Nl8wEAAACngsLvtBsMeAgAAAAAAAAACAAAAAAAAQDjmar9AQAAAIKfSunUg6iKBwAAAAAAAAAHAAAAAAABADGfdG0BAAAAHxo4kGCn/20GAAAAAAAAAAYAAAAAAAEATShgcgEAAABmdNDKLEvUcAUAAAAAAAAABQAAAAAAAQCQwZfLAQAAAPmv0qNa7eMjBAAAAAAAAAAEAAAAAAABAAZ6sBUBAAAAKk7s8+c8T+4DAAAAAAAAAAMAAAAAAAEAgx82yAEAAAAXlOdvXfvFCAIAAAAAAAAAAgAAAAAAAQAhBwfZAQAAAA==\"}"
          samples: {2-7: 1, "8": 2, 9-15: 1, "16": 2, 17-18: 1}
          repair_loss: none
          alone: true
          peer_urls: [https://10.77.0.1:2380]
          partner_urls: []
        repair: {is_possible: unknown}
      process: {age: 26}
      configuration: {name: m1, lists_only_itself: true}
      site:
        quota: none
        free_bytes: none
        max_learners: none
        advertised_peer_urls: []
        listen_peer_urls: []
        listens_on: {}
      log:
        command: tail -n 50 /var/log/pods/kube-system_etcd-m1_0/etcd/0.log
        lines: [" is starting a new election at term 1"]
      commands:
        etcdctl_of_leader: ""
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - command: "etcdctl() { crictl exec $(crictl ps -q --name '^etcd$') etcdctl --endpoints=https://127.0.0.1:2379 --cacert=/etc/kubernetes/pki/etcd/ca.crt --cert=/etc/kubernetes/pki/etcd/server.crt --key=/etc/kubernetes/pki/etcd/server.key \"$@\"; }"
            place: {kind: here}
          - {command: etcdctl compact --physical 18 --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl defrag --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl alarm disarm, place: {kind: here}}
      checked: [database, WAL, alarms, free space, configuration, certificates, other members,
                reads, "etcd's log"]
    advice: {cause: healthy, next: [nothing]}
    apply: in-use
    prints: |
      etcd on m1 is healthy.
      cluster   m1 is the only member
      next      nothing to do
  - diagnose: m2
    like: m3
    observed:
      self: {member: m2.3, reach: not-probed, cluster_id: 0, members: [], hash: none}
      others:
        - member: m1.2
          reach: has-leader
          cluster_id: 0xd92129f9c59bea9a
          members: [m1]
          is_leader: true
          reads: yes
          cluster: {alarms: [], db_size: 49152, version: 3006, needs_login: no}
          revision: 18
      data:
        state: empty
        cluster_id: 0
        version: 0
        oldest_version: 0
        size: 0
        has_current_members: false
        confirmed_values: ""
        summary:
          label: ""
          cluster_id: 0
          member_id: 0
          member_name: ""
          cluster_version: ""
          has_log: false
          is_log_intact: false
          term: 0
          last_term: 0
          last_index: 0
          commit: 0
          terms: []
          entry_samples: {}
          origin: unknown
          has_logged_writes: false
          last_change: ""
          has_backend: false
          consistent_index: 0
          revision: 0
          keys: none
          samples: {}
          repair_loss: none
          peer_urls: []
          partner_urls: []
        repair: {is_possible: unknown}
      process: {is_running: false, age: none, is_connected: no}
      configuration: {name: m2}
      site:
        free_bytes: 484343808
        advertised_peer_urls: [https://10.77.0.2:2380]
        listen_peer_urls: [https://10.77.0.2:2380]
        listens_on: {https://10.77.0.2:2380: yes}
      log:
        command: tail -n 50 /var/log/pods/kube-system_etcd-m2_0/etcd/0.log
        lines: []
        last_fatal: "discovery failed: error validating peerURLs {ClusterID:d92129f9c59bea9a Members:[&{ID:86bf9d278edcf5b2 RaftAttributes:{PeerURLs:[https://10.77.0.1:2380] IsLearner:false} Attributes:{Name:m1 ClientURLs:[https://10.77.0.1:2379]}}] RemovedMemberIDs:[]}: member count is unequal"
        keeps_restarting: true
      commands:
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - command: "etcdctl() { crictl exec $(crictl ps -q --name '^etcd$') etcdctl --endpoints=https://127.0.0.1:2379 --cacert=/etc/kubernetes/pki/etcd/ca.crt --cert=/etc/kubernetes/pki/etcd/server.crt --key=/etc/kubernetes/pki/etcd/server.key \"$@\"; }"
            place: {kind: here}
          - {command: etcdctl defrag --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl alarm disarm, place: {kind: here}}
    advice: {cause: member-emptied, next: [rejoin]}
    apply: members-answer
    prints: |
      etcd on m2 cannot start: its data directory is empty.
      evidence  this member has no WAL and no keys, but it belongs to an existing
                cluster; the last fatal log line: discovery failed: error validating
                peerURLs {ClusterID:d92129f9c59bea9a Members:[&{ID:86bf9d278edcf5b2
                RaftAttributes:{PeerURLs:[https://10.77.0.1:2380] IsLearner:false}
                Attributes:{Name:m1 ClientURLs:[https://10.77.0.1:2379]}}]
                RemovedMemberIDs:[]}: member count is unequal
      cluster   m1 is running and has a leader, so no data is at risk
      next      etcd-rescue rejoin /var/lib/etcd
  - diagnose: m3/2
    like: m3
    observed: {process: {age: 34}}
    advice: {cause: cluster-split, next: [look, look, look, compare]}
    apply: in-use
    prints: |
      m1 runs as a separate cluster, with the same cluster ID as m3.
      evidence  m1 lists only itself
                keeping this disk loses 14 keys under /data/; and changes to 1 key
                under /data/. Keeping m1 loses 44 keys: 43 under /data/ and 1 under
                probe; and changes to 1 key under /data/
      data      term 2, index 106; a repair would lose nothing on this disk
      also      etcd on m3 cannot start: this member was removed from its cluster.
      also      m3 has writes that its cluster lacks.
      note      only one history can be kept, so you have to choose
      next      on m1: etcd-rescue diagnose --json > m1.json
                on m2: etcd-rescue diagnose --json > m2.json
                here:  etcd-rescue diagnose /var/lib/etcd --json > m3.json
                copy the files to this machine, then compare them:
                here:  etcd-rescue compare m1.json m2.json m3.json
  - compare: [m1, m2, m3/2]
    advice: {keep: m3, next: [compare, stop, confirm, stop, confirm, apply, diagnose]}
    prints: |
      Only one of these histories can be kept, and you have to choose.

      choice    m3
                last change 2027-01-01 18:00 UTC (file time; copying can reset it)
                keeping m3 loses 14 keys under /data/; and changes to 1 key under
                /data/ (-v lists them)

      choice    m1 (serving now)
                last change 2027-01-01 18:01 UTC (file time; copying can reset it)
                keeping m1 loses 44 keys: 43 under /data/ and 1 under probe; and
                changes to 1 key under /data/ (-v lists them)
  - diagnose: m2/3
    like: m3
    observed:
      self:
        member: m2.4
        reach: has-leader
        members: [m3, m2.4]
        reads: yes
        revision: 8778000000099
        hash: {revision: 8778000000099, compact_revision: 8778000000097, hash: 3272080177}
      others:
        - member: m3
          reach: has-leader
          cluster_id: 0xd92129f9c59bea9a
          members: [m3, m2.4]
          is_leader: true
          reads: yes
          revision: 8778000000099
          hash: {revision: 8778000000099, compact_revision: 8778000000097, hash: 3272080177}
        - {member: m1.2, reach: down, reason: connection refused}
      data:
        size: 90112
        confirmed_values: the WAL confirms only the values of 1 recent revision
        summary:
          member_id: 0xd64f4f4e3444edae
          member_name: m2
          term: 87780001
          last_term: 87780001
          last_index: 123
          commit: 122
          terms: [{term: 87780001, first: 118, last: 123}]
          entry_samples: {118-120: 1, 122-123: 1}
          origin: unknown
          last_change: last change 2027-01-01 18:01 UTC (file time; copying can reset it)
          consistent_index: 123
          revision: 8778000000099
          compact_revision: 8778000000097
          keys: "{\"auth\":[1,false],\"bumps\":[[97,8778000000097]],\"checksum\":1016655837,\"compacted\":8778000000097,\"complete_shards\":256,\"corrupt\":false,\"gap\":\"\",\"groups\":[\"/\",\"//data/\",\"/probe\"],\"heartbeats_after\":0,\"history_after\":8778000000097,\"names\":\"CwAvZGF0YS8wMDA3NAsAL2RhdGEvMDAwNzMLAC9kYXRhLzAwMDE3CwAvZGF0YS8wMDA1NAsAL2RhdGEvMDAwNTMLAC9kYXRhLzAwMDUyCwAvZGF0YS8wMDA1MQsAL2RhdGEvMDAwMzILAC9kYXRhLzAwMDQ5CwAvZGF0YS8wMDA0OAsAL2RhdGEvMDAwNDcLAC9kYXRhLzAwMDQ2CwAvZGF0YS8wMDAyNAsAL2RhdGEvMDAwNDQLAC9kYXRhLzAwMDQzCwAvZGF0YS8wMDA0MgsAL2RhdGEvMDAwNDEFAHByb2JlCwAvZGF0YS8wMDAyNgsAL2RhdGEvMDAwMzkLAC9kYXRhLzAwMDM4CwAvZGF0YS8wMDAzNwsAL2RhdGEvMDAwMzYLAC9kYXRhLzAwMDA4CwAvZGF0YS8wMDAzNAsAL2RhdGEvMDAwMzMLAC9kYXRhLzAwMDMxCwAvZGF0YS8wMDAwNgsAL2RhdGEvMDAwMjkLAC9kYXRhLzAwMDI4CwAvZGF0YS8wMDAyNwsAL2RhdGEvMDAwMjMLAC9kYXRhLzAwMDIyCwAvZGF0YS8wMDAyMQsAL2RhdGEvMDAwMTELAC9kYXRhLzAwMDE5CwAvZGF0YS8wMDAxOAsAL2RhdGEvMDAwMTYLAC9kYXRhLzAwMDA3CwAvZGF0YS8wMDAxNAsAL2RhdGEvMDAwMTMLAC9kYXRhLzAwMDEyCwAvZGF0YS8wMDAwOQsAL2RhdGEvMDAwMDQLAC9kYXRhLzAwMDAzCwAvZGF0YS8wMDAwMgsAL2RhdGEvMDAwMDE=\",\"objects_after\":0,\"revision\":8778000000099,\"writes\":\"y/OpoAJNkPljZJLJ+wcAAGNkksn7BwEAIG4jyAEAAAD8WzOV+VpbLGJkksn7BwAAYmSSyfsHAQApwYVgAQAAAHcbbIt85c+LYQAAAAAAAAA4AAAAAAABAAhaPUYCAAAArWmxLUUjOtRgAAAAAAAAAGAAAAAAAAEAhpneXgEAAAD+U0kqeP/CoV8AAAAAAAAAXwAAAAAAAQBOOFUSAQAAAJ5wUTuzVnjyXgAAAAAAAABeAAAAAAABAGpGgnABAAAAf8+f1aWQpHZdAAAAAAAAAF0AAAAAAAEAIfvdLgEAAAA/BZUn6huirVwAAAAAAAAARwAAAAAAAQAmhkqjAgAAALv1NOAzOt7OWwAAAAAAAABbAAAAAAABAFh1w80BAAAArD58FUOlCJFaAAAAAAAAAFoAAAAAAAEA84JXyAEAAABaNG1kIALGD1kAAAAAAAAAWQAAAAAAAQBEB2cjAQAAAH7DqhPZdSEeWAAAAAAAAABYAAAAAAABAMB30OYBAAAAfvm5tqdpXOhXAAAAAAAAAD8AAAAAAAEAu6/BtgIAAACtwbHqFpeK7VYAAAAAAAAAVgAAAAAAAQC8PoPCAQAAAHLI4pVswnmyVQAAAAAAAABVAAAAAAABAMxR9p8BAAAAl1bL/BLwuxVUAAAAAAAAAFQAAAAAAAEATQ60yQEAAADrUxorZ+niz1MAAAAAAAAAUwAAAAAAAQBDAkLrAQAAAM34ZGfJ7mx+UgAAAAAAAAACAAAAAAACAAAAAAApAAAANj5xnzzk1RBPAAAAAAAAAEEAAAAAAAEAGKd1/AIAAADH0bHStkQ+X04AAAAAAAAATgAAAAAAAQCofH3/AQAAAB8aOJBgp/9tTQAAAAAAAABNAAAAAAABALZSvtoBAAAAyNcj0eNiDR5MAAAAAAAAAEwAAAAAAAEAkIEFIQEAAAAoCWFbVA81D0sAAAAAAAAASwAAAAAAAQCynEQFAQAAAD8YtAdAqFaLSgAAAAAAAAAvAAAAAAABAN2Ok4YDAAAAnsk0pdwkCR1JAAAAAAAAAEkAAAAAAAEAoTNzeQEAAAA9okGYJbhL6kgAAAAAAAAASAAAAAAAAQDq28ygAQAAAN9Bvs93Xxq1RgAAAAAAAABGAAAAAAABAAtDQJUBAAAA8VlJUcF26FBFAAAAAAAAAC0AAAAAAAEAujAYLwIAAABWamipDeRkakQAAAAAAAAARAAAAAAAAQDfQp7gAQAAAJj71AGwSt3pQwAAAAAAAABDAAAAAAABAML1Vr4BAAAAxld9iUKHSQ5CAAAAAAAAAEIAAAAAAAEABaZe3wEAAADNy5JktMy590AAAAAAAAAAPgAAAAAAAQA+2Zb2AgAAALjfPY4GulUtPQAAAAAAAAA9AAAAAAABAH47AugBAAAAZyn/qdNruck8AAAAAAAAADwAAAAAAAEAo6bLmAEAAABEJGRzELGyKDsAAAAAAAAAMgAAAAAAAQBqAz/CAgAAAFWqfRNc+eIOOgAAAAAAAAA6AAAAAAABAAWRWJUBAAAAHBFhEY3J/gk5AAAAAAAAADkAAAAAAAEABo+1CQEAAAAY3DXKjEufsDcAAAAAAAAANwAAAAAAAQD/O/txAQAAAO6gx5+2J0mmNgAAAAAAAAAuAAAAAAABAJhBcDQCAAAArEoZk1+P2Z81AAAAAAAAADUAAAAAAAEA0yXiVAEAAAClsQ7b6+AWFTQAAAAAAAAANAAAAAAAAQBTTxB3AQAAADm1h09XNB7uMwAAAAAAAAAzAAAAAAABAPRj9L0BAAAAw+oBIF1mPhgwAAAAAAAAADAAAAAAAAEAXdMHSwEAAACpSNNrzjIPGywAAAAAAAAAKwAAAAAAAQDrYyzGAgAAADXWGtdJdnF6KgAAAAAAAAAqAAAAAAABADdA3PoBAAAAwZmiPGG4XucpAAAAAAAAACkAAAAAAAEAroB9mQEAAAB0xqJp2rscBCgAAAAAAAAAKAAAAAAAAQApHv5DAQAAAA==\"}"
          samples: {40-52/4: 1, 60-68/4: 1, 70-78/2: 1, 82-84/2: 1, 85-97: 1,
                    8778000000098-8778000000099: 1}
          bumps: [{from: 97, to: 8778000000097}]
          repair_loss: none
          peer_urls: [https://10.77.0.2:2380]
          partner_urls: [https://10.77.0.3:2380]
        repair: {is_possible: unknown}
      process: {age: 10}
      configuration: {name: m2}
      site:
        free_bytes: 420237312
        advertised_peer_urls: [https://10.77.0.2:2380]
        listen_peer_urls: [https://10.77.0.2:2380]
        listens_on: {https://10.77.0.2:2380: yes}
      log:
        command: tail -n 50 /var/log/pods/kube-system_etcd-m2_0/etcd/0.log
        lines: ["etcdserver: request timed out"]
        keeps_restarting: true
      commands:
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - command: "etcdctl() { crictl exec $(crictl ps -q --name '^etcd$') etcdctl --endpoints=https://127.0.0.1:2379 --cacert=/etc/kubernetes/pki/etcd/ca.crt --cert=/etc/kubernetes/pki/etcd/server.crt --key=/etc/kubernetes/pki/etcd/server.key \"$@\"; }"
            place: {kind: here}
          - command: etcdctl compact --physical 8778000000099 --command-timeout=10m
            place: {kind: here}
          - command: etcdctl defrag --endpoints=https://10.77.0.3:2379 --command-timeout=10m
            place: {kind: here}
          - {command: etcdctl alarm disarm, place: {kind: here}}
      checked: [database, WAL, alarms, free space, configuration, certificates, other members,
                reads, hashes, "etcd's log"]
    advice: {cause: healthy, next: [nothing]}
    apply: in-use
    prints: |
      etcd on m2 is healthy.
      cluster   m3 is running and has a leader
      checked   hash compared with m3; the WAL confirms only the values of 1 recent
                revision
      next      nothing to do
  - diagnose: m3/4
    like: m2/3
    observed:
      self: {member: m3, is_leader: true}
      others:
        - member: m2.4
          reach: has-leader
          cluster_id: 0xd92129f9c59bea9a
          members: [m3, m2.4]
          reads: yes
          revision: 8778000000099
          hash: {revision: 8778000000099, compact_revision: 8778000000097, hash: 3272080177}
        - {member: m1.2, reach: down, reason: connection refused}
      data:
        confirmed_values: the WAL confirms only the values of 47 recent revisions
        summary:
          member_id: 0x660514ee6649b194
          member_name: m3
          terms:
            - {term: 1, first: 1, last: 1}
            - {term: 2, first: 2, last: 106}
            - {term: 87780000, first: 107, last: 108, leads_alone: true, writes_since: 2}
            - {term: 87780001, first: 109, last: 123}
          entry_samples: {3-16/13: 1, 24-56/8: 1, 60-92/4: 1, 94-106/2: 1, 110-115: 1, 117-120: 1,
                          122-123: 1}
          origin: bootstrap
          peer_urls: [https://10.77.0.3:2380]
          partner_urls: [https://10.77.0.2:2380]
      process: {age: 15}
      configuration: {name: m3}
      site:
        free_bytes: 356286464
        advertised_peer_urls: [https://10.77.0.3:2380]
        listen_peer_urls: [https://10.77.0.3:2380]
        listens_on: {https://10.77.0.3:2380: yes}
      log:
        command: tail -n 50 /var/log/pods/kube-system_etcd-m3_0/etcd/0.log
        lines: [" is starting a new election at term 87780000"]
        keeps_restarting: false
      commands:
        etcdctl_of_leader: ""
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - command: "etcdctl() { crictl exec $(crictl ps -q --name '^etcd$') etcdctl --endpoints=https://127.0.0.1:2379 --cacert=/etc/kubernetes/pki/etcd/ca.crt --cert=/etc/kubernetes/pki/etcd/server.crt --key=/etc/kubernetes/pki/etcd/server.key \"$@\"; }"
            place: {kind: here}
          - command: etcdctl compact --physical 8778000000099 --command-timeout=10m
            place: {kind: here}
          - command: etcdctl defrag --endpoints=https://10.77.0.2:2379 --command-timeout=10m
            place: {kind: here}
          - {command: etcdctl alarm disarm, place: {kind: here}}
    advice: {cause: healthy, next: [nothing]}
    apply: in-use
    prints: |
      etcd on m3 is healthy.
      cluster   m2 is running and has a leader
      checked   hash compared with m2; the WAL confirms only the values of 47 recent
                revisions
      next      nothing to do
  - diagnose: m1/3
    like: m1
    observed:
      self: {reach: not-probed, cluster_id: 0, members: [], is_leader: false, reads: unknown}
      others:
        - member: m3.2
          reach: has-leader
          cluster_id: 0xd92129f9c59bea9a
          members: [m3, m2.4]
          is_leader: true
          reads: yes
          cluster: {alarms: [], db_size: 90112, version: 3006, needs_login: no}
          revision: 8778000000099
          hash: {revision: 8778000000099, compact_revision: 8778000000097, hash: 3272080177}
          data:
            cluster_id: 0xd92129f9c59bea9a
            member_id: 0x660514ee6649b194
            last_term: 87780001
            last_index: 123
            has_backend: true
            revision: 8778000000099
            keys: "{\"bumps\":[[97,8778000000097]],\"checksum\":1016655837,\"compacted\":8778000000099,\"complete_shards\":256,\"corrupt\":false,\"gap\":\"\",\"groups\":[\"/\",\"//data/\",\"/probe\"],\"heartbeats_after\":0,\"history_after\":8778000000099,\"names\":\"CwAvZGF0YS8wMDA3NAsAL2RhdGEvMDAwNzMLAC9kYXRhLzAwMDE3CwAvZGF0YS8wMDA1NAsAL2RhdGEvMDAwNTMLAC9kYXRhLzAwMDUyCwAvZGF0YS8wMDA1MQsAL2RhdGEvMDAwMzILAC9kYXRhLzAwMDQ5CwAvZGF0YS8wMDA0OAsAL2RhdGEvMDAwNDcLAC9kYXRhLzAwMDQ2CwAvZGF0YS8wMDAyNAsAL2RhdGEvMDAwNDQLAC9kYXRhLzAwMDQzCwAvZGF0YS8wMDA0MgsAL2RhdGEvMDAwNDEFAHByb2JlCwAvZGF0YS8wMDAyNgsAL2RhdGEvMDAwMzkLAC9kYXRhLzAwMDM4CwAvZGF0YS8wMDAzNwsAL2RhdGEvMDAwMzYLAC9kYXRhLzAwMDA4CwAvZGF0YS8wMDAzNAsAL2RhdGEvMDAwMzMLAC9kYXRhLzAwMDMxCwAvZGF0YS8wMDAwNgsAL2RhdGEvMDAwMjkLAC9kYXRhLzAwMDI4CwAvZGF0YS8wMDAyNwsAL2RhdGEvMDAwMjMLAC9kYXRhLzAwMDIyCwAvZGF0YS8wMDAyMQsAL2RhdGEvMDAwMTELAC9kYXRhLzAwMDE5CwAvZGF0YS8wMDAxOAsAL2RhdGEvMDAwMTYLAC9kYXRhLzAwMDA3CwAvZGF0YS8wMDAxNAsAL2RhdGEvMDAwMTMLAC9kYXRhLzAwMDEyCwAvZGF0YS8wMDAwOQsAL2RhdGEvMDAwMDQLAC9kYXRhLzAwMDAzCwAvZGF0YS8wMDAwMgsAL2RhdGEvMDAwMDE=\",\"objects_after\":0,\"revision\":8778000000099,\"writes\":\"y/OpoAJNkPljZJLJ+wcAAGNkksn7BwEAIG4jyAEAAAD8WzOV+VpbLGJkksn7BwAAYmSSyfsHAQApwYVgAQAAAHcbbIt85c+LYQAAAAAAAAA4AAAAAAABAAhaPUYCAAAArWmxLUUjOtRgAAAAAAAAAGAAAAAAAAEAhpneXgEAAAD+U0kqeP/CoV8AAAAAAAAAXwAAAAAAAQBOOFUSAQAAAJ5wUTuzVnjyXgAAAAAAAABeAAAAAAABAGpGgnABAAAAf8+f1aWQpHZdAAAAAAAAAF0AAAAAAAEAIfvdLgEAAAA/BZUn6huirVwAAAAAAAAARwAAAAAAAQAmhkqjAgAAALv1NOAzOt7OWwAAAAAAAABbAAAAAAABAFh1w80BAAAArD58FUOlCJFaAAAAAAAAAFoAAAAAAAEA84JXyAEAAABaNG1kIALGD1kAAAAAAAAAWQAAAAAAAQBEB2cjAQAAAH7DqhPZdSEeWAAAAAAAAABYAAAAAAABAMB30OYBAAAAfvm5tqdpXOhXAAAAAAAAAD8AAAAAAAEAu6/BtgIAAACtwbHqFpeK7VYAAAAAAAAAVgAAAAAAAQC8PoPCAQAAAHLI4pVswnmyVQAAAAAAAABVAAAAAAABAMxR9p8BAAAAl1bL/BLwuxVUAAAAAAAAAFQAAAAAAAEATQ60yQEAAADrUxorZ+niz1MAAAAAAAAAUwAAAAAAAQBDAkLrAQAAAM34ZGfJ7mx+UgAAAAAAAAACAAAAAAACAAAAAAApAAAANj5xnzzk1RBPAAAAAAAAAEEAAAAAAAEAGKd1/AIAAADH0bHStkQ+X04AAAAAAAAATgAAAAAAAQCofH3/AQAAAB8aOJBgp/9tTQAAAAAAAABNAAAAAAABALZSvtoBAAAAyNcj0eNiDR5MAAAAAAAAAEwAAAAAAAEAkIEFIQEAAAAoCWFbVA81D0sAAAAAAAAASwAAAAAAAQCynEQFAQAAAD8YtAdAqFaLSgAAAAAAAAAvAAAAAAABAN2Ok4YDAAAAnsk0pdwkCR1JAAAAAAAAAEkAAAAAAAEAoTNzeQEAAAA9okGYJbhL6kgAAAAAAAAASAAAAAAAAQDq28ygAQAAAN9Bvs93Xxq1RgAAAAAAAABGAAAAAAABAAtDQJUBAAAA8VlJUcF26FBFAAAAAAAAAC0AAAAAAAEAujAYLwIAAABWamipDeRkakQAAAAAAAAARAAAAAAAAQDfQp7gAQAAAJj71AGwSt3pQwAAAAAAAABDAAAAAAABAML1Vr4BAAAAxld9iUKHSQ5CAAAAAAAAAEIAAAAAAAEABaZe3wEAAADNy5JktMy590AAAAAAAAAAPgAAAAAAAQA+2Zb2AgAAALjfPY4GulUtPQAAAAAAAAA9AAAAAAABAH47AugBAAAAZyn/qdNruck8AAAAAAAAADwAAAAAAAEAo6bLmAEAAABEJGRzELGyKDsAAAAAAAAAMgAAAAAAAQBqAz/CAgAAAFWqfRNc+eIOOgAAAAAAAAA6AAAAAAABAAWRWJUBAAAAHBFhEY3J/gk5AAAAAAAAADkAAAAAAAEABo+1CQEAAAAY3DXKjEufsDcAAAAAAAAANwAAAAAAAQD/O/txAQAAAO6gx5+2J0mmNgAAAAAAAAAuAAAAAAABAJhBcDQCAAAArEoZk1+P2Z81AAAAAAAAADUAAAAAAAEA0yXiVAEAAAClsQ7b6+AWFTQAAAAAAAAANAAAAAAAAQBTTxB3AQAAADm1h09XNB7uMwAAAAAAAAAzAAAAAAABAPRj9L0BAAAAw+oBIF1mPhgwAAAAAAAAADAAAAAAAAEAXdMHSwEAAACpSNNrzjIPGywAAAAAAAAAKwAAAAAAAQDrYyzGAgAAADXWGtdJdnF6KgAAAAAAAAAqAAAAAAABADdA3PoBAAAAwZmiPGG4XucpAAAAAAAAACkAAAAAAAEAroB9mQEAAAB0xqJp2rscBCgAAAAAAAAAKAAAAAAAAQApHv5DAQAAAA==\"}"
        - member: m2.2
          reach: has-leader
          cluster_id: 0xd92129f9c59bea9a
          members: [m3, m2.4]
          reads: yes
          cluster: {alarms: [], db_size: 90112, version: 3006, needs_login: no}
          revision: 8778000000099
          hash: {revision: 8778000000099, compact_revision: 8778000000097, hash: 3272080177}
          data:
            cluster_id: 0xd92129f9c59bea9a
            member_id: 0x660514ee6649b194
            last_term: 87780001
            last_index: 123
            has_backend: true
            revision: 8778000000099
            keys: "{\"bumps\":[[97,8778000000097]],\"checksum\":1016655837,\"compacted\":8778000000099,\"complete_shards\":256,\"corrupt\":false,\"gap\":\"\",\"groups\":[\"/\",\"//data/\",\"/probe\"],\"heartbeats_after\":0,\"history_after\":8778000000099,\"names\":\"CwAvZGF0YS8wMDA3NAsAL2RhdGEvMDAwNzMLAC9kYXRhLzAwMDE3CwAvZGF0YS8wMDA1NAsAL2RhdGEvMDAwNTMLAC9kYXRhLzAwMDUyCwAvZGF0YS8wMDA1MQsAL2RhdGEvMDAwMzILAC9kYXRhLzAwMDQ5CwAvZGF0YS8wMDA0OAsAL2RhdGEvMDAwNDcLAC9kYXRhLzAwMDQ2CwAvZGF0YS8wMDAyNAsAL2RhdGEvMDAwNDQLAC9kYXRhLzAwMDQzCwAvZGF0YS8wMDA0MgsAL2RhdGEvMDAwNDEFAHByb2JlCwAvZGF0YS8wMDAyNgsAL2RhdGEvMDAwMzkLAC9kYXRhLzAwMDM4CwAvZGF0YS8wMDAzNwsAL2RhdGEvMDAwMzYLAC9kYXRhLzAwMDA4CwAvZGF0YS8wMDAzNAsAL2RhdGEvMDAwMzMLAC9kYXRhLzAwMDMxCwAvZGF0YS8wMDAwNgsAL2RhdGEvMDAwMjkLAC9kYXRhLzAwMDI4CwAvZGF0YS8wMDAyNwsAL2RhdGEvMDAwMjMLAC9kYXRhLzAwMDIyCwAvZGF0YS8wMDAyMQsAL2RhdGEvMDAwMTELAC9kYXRhLzAwMDE5CwAvZGF0YS8wMDAxOAsAL2RhdGEvMDAwMTYLAC9kYXRhLzAwMDA3CwAvZGF0YS8wMDAxNAsAL2RhdGEvMDAwMTMLAC9kYXRhLzAwMDEyCwAvZGF0YS8wMDAwOQsAL2RhdGEvMDAwMDQLAC9kYXRhLzAwMDAzCwAvZGF0YS8wMDAwMgsAL2RhdGEvMDAwMDE=\",\"objects_after\":0,\"revision\":8778000000099,\"writes\":\"y/OpoAJNkPljZJLJ+wcAAGNkksn7BwEAIG4jyAEAAAD8WzOV+VpbLGJkksn7BwAAYmSSyfsHAQApwYVgAQAAAHcbbIt85c+LYQAAAAAAAAA4AAAAAAABAAhaPUYCAAAArWmxLUUjOtRgAAAAAAAAAGAAAAAAAAEAhpneXgEAAAD+U0kqeP/CoV8AAAAAAAAAXwAAAAAAAQBOOFUSAQAAAJ5wUTuzVnjyXgAAAAAAAABeAAAAAAABAGpGgnABAAAAf8+f1aWQpHZdAAAAAAAAAF0AAAAAAAEAIfvdLgEAAAA/BZUn6huirVwAAAAAAAAARwAAAAAAAQAmhkqjAgAAALv1NOAzOt7OWwAAAAAAAABbAAAAAAABAFh1w80BAAAArD58FUOlCJFaAAAAAAAAAFoAAAAAAAEA84JXyAEAAABaNG1kIALGD1kAAAAAAAAAWQAAAAAAAQBEB2cjAQAAAH7DqhPZdSEeWAAAAAAAAABYAAAAAAABAMB30OYBAAAAfvm5tqdpXOhXAAAAAAAAAD8AAAAAAAEAu6/BtgIAAACtwbHqFpeK7VYAAAAAAAAAVgAAAAAAAQC8PoPCAQAAAHLI4pVswnmyVQAAAAAAAABVAAAAAAABAMxR9p8BAAAAl1bL/BLwuxVUAAAAAAAAAFQAAAAAAAEATQ60yQEAAADrUxorZ+niz1MAAAAAAAAAUwAAAAAAAQBDAkLrAQAAAM34ZGfJ7mx+UgAAAAAAAAACAAAAAAACAAAAAAApAAAANj5xnzzk1RBPAAAAAAAAAEEAAAAAAAEAGKd1/AIAAADH0bHStkQ+X04AAAAAAAAATgAAAAAAAQCofH3/AQAAAB8aOJBgp/9tTQAAAAAAAABNAAAAAAABALZSvtoBAAAAyNcj0eNiDR5MAAAAAAAAAEwAAAAAAAEAkIEFIQEAAAAoCWFbVA81D0sAAAAAAAAASwAAAAAAAQCynEQFAQAAAD8YtAdAqFaLSgAAAAAAAAAvAAAAAAABAN2Ok4YDAAAAnsk0pdwkCR1JAAAAAAAAAEkAAAAAAAEAoTNzeQEAAAA9okGYJbhL6kgAAAAAAAAASAAAAAAAAQDq28ygAQAAAN9Bvs93Xxq1RgAAAAAAAABGAAAAAAABAAtDQJUBAAAA8VlJUcF26FBFAAAAAAAAAC0AAAAAAAEAujAYLwIAAABWamipDeRkakQAAAAAAAAARAAAAAAAAQDfQp7gAQAAAJj71AGwSt3pQwAAAAAAAABDAAAAAAABAML1Vr4BAAAAxld9iUKHSQ5CAAAAAAAAAEIAAAAAAAEABaZe3wEAAADNy5JktMy590AAAAAAAAAAPgAAAAAAAQA+2Zb2AgAAALjfPY4GulUtPQAAAAAAAAA9AAAAAAABAH47AugBAAAAZyn/qdNruck8AAAAAAAAADwAAAAAAAEAo6bLmAEAAABEJGRzELGyKDsAAAAAAAAAMgAAAAAAAQBqAz/CAgAAAFWqfRNc+eIOOgAAAAAAAAA6AAAAAAABAAWRWJUBAAAAHBFhEY3J/gk5AAAAAAAAADkAAAAAAAEABo+1CQEAAAAY3DXKjEufsDcAAAAAAAAANwAAAAAAAQD/O/txAQAAAO6gx5+2J0mmNgAAAAAAAAAuAAAAAAABAJhBcDQCAAAArEoZk1+P2Z81AAAAAAAAADUAAAAAAAEA0yXiVAEAAAClsQ7b6+AWFTQAAAAAAAAANAAAAAAAAQBTTxB3AQAAADm1h09XNB7uMwAAAAAAAAAzAAAAAAABAPRj9L0BAAAAw+oBIF1mPhgwAAAAAAAAADAAAAAAAAEAXdMHSwEAAACpSNNrzjIPGywAAAAAAAAAKwAAAAAAAQDrYyzGAgAAADXWGtdJdnF6KgAAAAAAAAAqAAAAAAABADdA3PoBAAAAwZmiPGG4XucpAAAAAAAAACkAAAAAAAEAroB9mQEAAAB0xqJp2rscBCgAAAAAAAAAKAAAAAAAAQApHv5DAQAAAA==\"}"
      data:
        summary: {server_version: 3.6.18, commit: 21, repair_loss: 0}
        repair: {is_possible: yes}
      process: {is_running: false, age: none, is_connected: no}
      configuration: {file: /root/etcd.yaml}
      site:
        quota: 2147483648
        free_bytes: 437080064
        max_learners: 1
        advertised_peer_urls: [https://10.77.0.1:2380]
        listen_peer_urls: [https://10.77.0.1:2380]
        listens_on: {https://10.77.0.1:2380: yes}
      log: {was_signalled: true}
      commands:
        start:
          - sentence: start etcd
            command: mv /root/etcd.yaml /etc/kubernetes/manifests/
            action: start
            is_one_line: true
        stop: []
        confirm_stop: []
        access: [{name: "--endpoints=", value: https://10.77.0.3:2379}]
        etcdctl_of_leader: "crictl exec $(crictl ps -q --name '^etcd$') etcdctl --endpoints=https://127.0.0.1:2379 --cacert=/etc/kubernetes/pki/etcd/ca.crt --cert=/etc/kubernetes/pki/etcd/server.crt --key=/etc/kubernetes/pki/etcd/server.key"
        rejoin:
          - command: etcd-rescue rejoin /var/lib/etcd --endpoints=https://10.77.0.3:2379
            action: rejoin
      checked: [database, WAL, alarms, free space, configuration, certificates, other members,
                "etcd's log"]
    advice: {cause: cluster-split, next: [look, look, look, compare]}
    apply: members-answer
    prints: |
      etcd on m1 has a cluster of its own, with the same cluster ID as m2 and m3.
      evidence  m3 lists m2 and m3
                keeping this disk loses 46 keys: 45 under /data/ and 1 under probe;
                and changes to 1 key under /data/. Keeping m3 loses 14 keys under
                /data/; and changes to 1 key under /data/
      data      term 2, index 21; a repair would lose nothing on this disk
      note      only one history can be kept, so you have to choose
      next      on m2: etcd-rescue diagnose --json > m2.json
                on m3: etcd-rescue diagnose --json > m3.json
                here:  etcd-rescue diagnose /var/lib/etcd --endpoints=https://10.77.0.3:2379 --json > m1.json
                copy the files to this machine, then compare them:
                here:  etcd-rescue compare m2.json m3.json m1.json
  - compare: [m2/3, m3/4, m1/3]
    advice: {keep: m2, next: [compare, rejoin, diagnose]}
    prints: |
      Only one of these histories can be kept, and you have to choose.

      choice    m2 and m3 (serving now)
                last change 2027-01-01 18:01 UTC (file time; copying can reset it)
                keeping m2 loses 14 keys under /data/; and changes to 1 key under
                /data/ (-v lists them)

      choice    m1
                last change 2027-01-01 18:01 UTC (file time; copying can reset it)
                keeping m1 loses 46 keys: 45 under /data/ and 1 under probe; and
                changes to 1 key under /data/ (-v lists them)
