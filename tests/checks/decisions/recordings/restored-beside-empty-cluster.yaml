about: Two emptied nodes found an empty cluster beside the restored one.
scene: outages/restored-beside-empty-cluster
members:
  m1: {name: m1, peer_urls: [http://10.77.0.1:2380]}
  m2: {name: m2, peer_urls: [http://10.77.0.2:2380]}
  m3: {name: m3, peer_urls: [http://10.77.0.3:2380]}
  m2.2:
    id: 0x79c4fb063b06262a
    name: m2
    peer_urls: [http://10.77.0.2:2380]
    client_urls: [http://10.77.0.2:2379]
  m3.2:
    id: 0x69613aab7e17b22b
    name: m3
    peer_urls: [http://10.77.0.3:2380]
    client_urls: [http://10.77.0.3:2379]
  m1.2: {id: 0x69d88a3f5ae88b6f, name: m1, peer_urls: [http://10.77.0.1:2380]}
  m1.3:
    id: 0xa989e0a5f8c7e501
    name: m1
    peer_urls: [http://10.77.0.1:2380]
    client_urls: [http://10.77.0.1:2379]
  m2.3:
    id: 0x6b4ad555a705e54c
    name: m2
    peer_urls: [http://10.77.0.2:2380]
    client_urls: [http://10.77.0.2:2379]
  m3.3:
    id: 0x4e1d2f5928e086e1
    name: m3
    peer_urls: [http://10.77.0.3:2380]
    client_urls: [http://10.77.0.3:2379]
commands:
  - diagnose: m1
    observed:
      self: {member: m1}
      others:
        - {member: m2, reach: unreachable, reason: no response within 2 s}
        - {member: m3, reach: unreachable, reason: no response within 2 s}
      data: {state: empty}
      search: {addresses: [10.77.0.1]}
      process: {is_connected: no}
      configuration: {name: m1, file: /etc/systemd/system/etcd.service, version: 3005,
                      quota: 2147483648}
      log:
        command: tail -n 50 /var/log/etcd.log
        lines: [" is starting a new election at term 1"]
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
    advice: {cause: no-data, next: [restore]}
    apply: allowed
    prints: |
      etcd on m1 has no data.
      evidence  the data directory is empty or missing, and no other member responds
      cluster   m2 and m3: no response within 2 s
      note      if another member still has its data, recover that member instead; if
                m2 and m3 are running, check the network
      question  are m2 and m3 switched off, or lost for good?
      next      etcd-rescue apply /var/lib/etcd --from BACKUP
  - diagnose: m2
    like: m1
    observed:
      self:
        member: m2.2
        reach: has-leader
        cluster_id: 0xfb2a1dda88565b
        members: [m3.2, m1.2, m2.2]
        reads: yes
        revision: 17
        hash: {revision: 17, hash: 3182022346}
      others:
        - member: m3.2
          reach: has-leader
          cluster_id: 0xfb2a1dda88565b
          members: [m3.2, m1.2, m2.2]
          is_leader: true
          reads: yes
          cluster: {alarms: [], db_size: 49152, version: 3005, needs_login: no}
          revision: 17
          hash: {revision: 17, hash: 3182022346}
        - member: m1.2
          reach: has-leader
          cluster_id: 0x685188eebfc35d60
          members: [m1.3]
          is_leader: true
          reads: yes
          cluster: {alarms: [], db_size: 77824, version: 3005, needs_login: no}
          revision: 8781000000064
          data:
            cluster_id: 0x685188eebfc35d60
            member_id: 0xa989e0a5f8c7e501
            last_term: 87810001
            last_index: 75
            followers: [{id: 0xa989e0a5f8c7e501, match: 75, next: 76}]
            has_backend: true
            revision: 8781000000064
            keys: "{\"bumps\":[[47,8781000000047]],\"checksum\":2862476176,\"compacted\":8781000000064,\"complete_shards\":256,\"corrupt\":false,\"gap\":\"\",\"groups\":[\"/\",\"//data/\",\"/probe\"],\"heartbeats_after\":0,\"history_after\":8781000000064,\"names\":\"CwAvZGF0YS8wMDA4NwsAL2RhdGEvMDAwMDkLAC9kYXRhLzAwMDcwCwAvZGF0YS8wMDA2OQsAL2RhdGEvMDAwNjgLAC9kYXRhLzAwMDY3CwAvZGF0YS8wMDAzMwsAL2RhdGEvMDAwNjULAC9kYXRhLzAwMDY0CwAvZGF0YS8wMDA2MwsAL2RhdGEvMDAwNjILAC9kYXRhLzAwMDM5CwAvZGF0YS8wMDA2MAsAL2RhdGEvMDAwNTkLAC9kYXRhLzAwMDU4CwAvZGF0YS8wMDA1NwsAL2RhdGEvMDAwNTYFAHByb2JlCwAvZGF0YS8wMDAyNgsAL2RhdGEvMDAwMzgLAC9kYXRhLzAwMDM3CwAvZGF0YS8wMDAzNgsAL2RhdGEvMDAwMDgLAC9kYXRhLzAwMDM0CwAvZGF0YS8wMDAzMgsAL2RhdGEvMDAwMzELAC9kYXRhLzAwMDA2CwAvZGF0YS8wMDAyOQsAL2RhdGEvMDAwMjgLAC9kYXRhLzAwMDI3CwAvZGF0YS8wMDAyMwsAL2RhdGEvMDAwMjQLAC9kYXRhLzAwMDIyCwAvZGF0YS8wMDAyMQsAL2RhdGEvMDAwMTELAC9kYXRhLzAwMDE5CwAvZGF0YS8wMDAxOAsAL2RhdGEvMDAwMTcLAC9kYXRhLzAwMDE2CwAvZGF0YS8wMDAwNwsAL2RhdGEvMDAwMTQLAC9kYXRhLzAwMDEzCwAvZGF0YS8wMDAxMgsAL2RhdGEvMDAwMDQLAC9kYXRhLzAwMDAzCwAvZGF0YS8wMDAwMgsAL2RhdGEvMDAwMDE=\",\"objects_after\":0,\"revision\":8781000000064,\"writes\":\"99rnVkGxT1lAwmJ8/AcAAEDCYnz8BwEAeVPH0QEAAADD6gEgXWY+GD/CYnz8BwAADQAAAAAAAQDrhOmqAgAAAPN4uIzqOKBgPsJifPwHAAA+wmJ8/AcBAEEsrCIBAAAAlsJUQxP6RLA9wmJ8/AcAAD3CYnz8BwEANHpLBgEAAADtxQqq1n8abDzCYnz8BwAAPMJifPwHAQB05OPQAQAAABBi6TXGMJxlO8JifPwHAAA7wmJ8/AcBAPvIqhsBAAAAPaJBmCW4S+o6wmJ8/AcAACUAAAAAAAEAeQ/fvwIAAAAzEsePxehnsTnCYnz8BwAAOcJifPwHAQDqT7sWAQAAAHMnHRf4bZnbOMJifPwHAAA4wmJ8/AcBAISLpKMBAAAAaE9Z4iA+CZ03wmJ8/AcAADfCYnz8BwEA9NXO/wEAAACngsLvtBsMeDbCYnz8BwAANsJifPwHAQD471klAQAAAMfRsdK2RD5fNcJifPwHAAArAAAAAAABAN722a0CAAAAiyL6VbzxdVk0wmJ8/AcAADTCYnz8BwEALPD6cQEAAABmdNDKLEvUcDPCYnz8BwAAM8JifPwHAQBr0YOpAQAAAPmv0qNa7eMjMsJifPwHAAAywmJ8/AcBAM3VfdoBAAAAKk7s8+c8T+4xwmJ8/AcAADHCYnz8BwEABawwsAEAAAAXlOdvXfvFCDDCYnz8BwAAMMJifPwHAQAoDQM2AQAAAM34ZGfJ7mx+LwAAAAAAAAACAAAAAAACAAAAAAAGAAAANj5xnzzk1RAsAAAAAAAAAB4AAAAAAAEAGKd1/AIAAAAfGjiQYKf/bSoAAAAAAAAAKgAAAAAAAQC2Ur7aAQAAAMjXI9HjYg0eKQAAAAAAAAApAAAAAAABAJCBBSEBAAAAKAlhW1QPNQ8oAAAAAAAAACgAAAAAAAEAspxEBQEAAAA/GLQHQKhWiycAAAAAAAAADAAAAAAAAQDdjpOGAwAAAJ7JNKXcJAkdJgAAAAAAAAAmAAAAAAABAKEzc3kBAAAAPwWVJ+oboq0kAAAAAAAAACQAAAAAAAEAGou0UgEAAADfQb7Pd18atSMAAAAAAAAAIwAAAAAAAQALQ0CVAQAAAPFZSVHBduhQIgAAAAAAAAAKAAAAAAABALowGC8CAAAAVmpoqQ3kZGohAAAAAAAAACEAAAAAAAEA30Ke4AEAAACY+9QBsErd6SAAAAAAAAAAIAAAAAAAAQDC9Va+AQAAAMZXfYlCh0kOHwAAAAAAAAAfAAAAAAABAAWmXt8BAAAAzcuSZLTMufcdAAAAAAAAABsAAAAAAAEAPtmW9gIAAAB++bm2p2lc6BwAAAAAAAAAHAAAAAAAAQAEx+XNAQAAALjfPY4GulUtGgAAAAAAAAAaAAAAAAABAH47AugBAAAAZyn/qdNruckZAAAAAAAAABkAAAAAAAEAo6bLmAEAAABEJGRzELGyKBgAAAAAAAAADwAAAAAAAQBqAz/CAgAAAFWqfRNc+eIOFwAAAAAAAAAXAAAAAAABAAWRWJUBAAAAHBFhEY3J/gkWAAAAAAAAABYAAAAAAAEABo+1CQEAAAB3G2yLfOXPixUAAAAAAAAAFQAAAAAAAQCkwtHqAQAAABjcNcqMS5+wFAAAAAAAAAAUAAAAAAABAP87+3EBAAAA7qDHn7YnSaYTAAAAAAAAAAsAAAAAAAEAmEFwNAIAAACsShmTX4/ZnxIAAAAAAAAAEgAAAAAAAQDTJeJUAQAAAKWxDtvr4BYVEQAAAAAAAAARAAAAAAABAFNPEHcBAAAAObWHT1c0Hu4QAAAAAAAAABAAAAAAAAEA9GP0vQEAAACpSNNrzjIPGwkAAAAAAAAACAAAAAAAAQDrYyzGAgAAADXWGtdJdnF6BwAAAAAAAAAHAAAAAAABADdA3PoBAAAAwZmiPGG4XucGAAAAAAAAAAYAAAAAAAEAroB9mQEAAAB0xqJp2rscBAUAAAAAAAAABQAAAAAAAQApHv5DAQAAAA==\"}"
      data:
        state: present
        cluster_id: 0xfb2a1dda88565b
        version: 3005
        oldest_version: 3005
        size: 49152
        has_current_members: true
        is_database_checked: true
        confirmed_values: the WAL confirms all values
        summary:
          label: /var/lib/etcd
          cluster_id: 0xfb2a1dda88565b
          member_id: 0x79c4fb063b06262a
          member_name: m2
          cluster_version: 3.5.0
          has_log: true
          is_log_intact: true
          term: 2
          last_term: 2
          last_index: 23
          commit: 22
          terms: [{term: 1, first: 1, last: 3}, {term: 2, first: 4, last: 23}]
          entry_samples: {5-6: 1, 8-23: 1}
          origin: bootstrap
          has_logged_writes: true
          last_change: last change 2027-01-01 18:04 UTC (file time; copying can reset it)
          has_backend: true
          consistent_index: 23
          revision: 17
          keys: "{\"auth\":[1,false],\"bumps\":[],\"checksum\":3716575049,\"compacted\":0,\"complete_shards\":256,\"corrupt\":false,\"gap\":\"\",\"groups\":[\"/\",\"//data/\"],\"heartbeats_after\":0,\"history_after\":0,\"names\":\"CwAvZGF0YS8wMDA4OAsAL2RhdGEvMDAwMzYLAC9kYXRhLzAwMDg1CwAvZGF0YS8wMDA4NAsAL2RhdGEvMDAwODMLAC9kYXRhLzAwMDgyCwAvZGF0YS8wMDAyNAsAL2RhdGEvMDAwODALAC9kYXRhLzAwMDc5CwAvZGF0YS8wMDA3OAsAL2RhdGEvMDAwNzcLAC9kYXRhLzAwMDAxCwAvZGF0YS8wMDA3NQsAL2RhdGEvMDAwNzQLAC9kYXRhLzAwMDczCwAvZGF0YS8wMDA3Mg==\",\"objects_after\":0,\"revision\":17,\"writes\":\"4mSKosYDy1QRAAAAAAAAABEAAAAAAAEAn7JehgEAAAAoCWFbVA81DxAAAAAAAAAAEAAAAAAAAQBWTeSjAQAAAJ3aKv3hN8PnDwAAAAAAAAAPAAAAAAABAAAROZ4BAAAAj1ocPRl/jvYOAAAAAAAAAA4AAAAAAAEARpgqiAEAAAD48qoOERAxFQ0AAAAAAAAADQAAAAAAAQDp7YPUAQAAAKi8aw6ySTQwDAAAAAAAAAAMAAAAAAABAEYkN+8BAAAAfvm5tqdpXOgLAAAAAAAAAAsAAAAAAAEAeoxqrgEAAAApjOqmWB4mwQoAAAAAAAAACgAAAAAAAQAnJpbyAQAAANXVJKziAC1ZCQAAAAAAAAAJAAAAAAABAI7lK4UBAAAAMU1tJYWFKGwIAAAAAAAAAAgAAAAAAAEA60/rbwEAAADsZzHlo2qmzQcAAAAAAAAABwAAAAAAAQCbDPLqAQAAAHTGomnauxwEBgAAAAAAAAAGAAAAAAABADikCq8BAAAATfDkGlRixfYFAAAAAAAAAAUAAAAAAAEAsQGFFAEAAADL86mgAk2Q+QQAAAAAAAAABAAAAAAAAQAeurQMAQAAAPxbM5X5WlssAwAAAAAAAAADAAAAAAABANzhvhQBAAAAwogb4i0Y6k0CAAAAAAAAAAIAAAAAAAEAkBViwQEAAAA=\"}"
          samples: {2-17: 1}
          repair_loss: 0
          peer_urls: [http://10.77.0.2:2380]
          partner_urls: [http://10.77.0.3:2380]
        repair: {is_possible: yes}
      search: {addresses: []}
      process: {is_running: true, age: 3, is_connected: yes}
      configuration: {name: m2}
      site:
        quota: 2147483648
        free_bytes: 373080064
        max_learners: 1
        advertised_peer_urls: [http://10.77.0.2:2380]
        listen_peer_urls: [http://10.77.0.2:2380]
        listens_on: {http://10.77.0.2:2380: yes}
      log: {lines: [cluster ID mismatch]}
      commands:
        etcdctl_of_leader: etcdctl
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - {command: etcdctl compact --physical 17 --command-timeout=10m, place: {kind: here}}
          - command: etcdctl defrag --endpoints=127.0.0.1:2379,http://10.77.0.3:2379 --command-timeout=10m
            place: {kind: here}
          - {sentence: run the same defrag, place: {kind: member, name: m1}}
          - {command: etcdctl alarm disarm, place: {kind: here}}
      checked: [database, WAL, alarms, free space, configuration, certificates, other members,
                reads, "etcd's log"]
      unchecked: [hashes]
    advice: {cause: cluster-id-mismatch, next: [look, look, look, compare]}
    apply: in-use
    prints: |
      etcd on m2 is in a different cluster than m1.
      evidence  cluster ID mismatch: m2 has fb2a1dda88565b, and m1 has
                685188eebfc35d60 (etcd logs "cluster ID mismatch")
                keeping this disk loses 44 keys: 43 under /data/ and 1 under probe;
                and changes to 3 keys under /data/. Keeping m1 loses 13 keys under
                /data/; and changes to 3 keys under /data/
      cluster   m3 is running and has a leader; m1 belongs to another cluster
      data      term 2, index 23; a repair would lose nothing on this disk
      next      on m1: etcd-rescue diagnose --json > m1.json
                on m3: etcd-rescue diagnose --json > m3.json
                here:  etcd-rescue diagnose /var/lib/etcd --json > m2.json
                copy the files to this machine, then compare them:
                here:  etcd-rescue compare m1.json m3.json m2.json
  - diagnose: m1/2
    like: m2
    observed:
      self:
        member: m1.3
        cluster_id: 0x685188eebfc35d60
        members: [m1.3]
        is_leader: true
        revision: none
        hash: none
      others:
        - member: m2
          reach: has-leader
          cluster_id: 0xfb2a1dda88565b
          members: [m3.2, m1.2, m2.2]
          reads: yes
          cluster: {alarms: [], db_size: 49152, version: 3005, needs_login: no}
          revision: 17
          data:
            cluster_id: 0xfb2a1dda88565b
            member_id: 0x69613aab7e17b22b
            last_term: 2
            last_index: 23
            followers:
              - {id: 0x69613aab7e17b22b, match: 23, next: 24}
              - {id: 0x69d88a3f5ae88b6f, next: 4}
              - {id: 0x79c4fb063b06262a, match: 23, next: 24}
            has_backend: true
            revision: 17
            keys: "{\"answers\":[[1519649227881230757,17,1997557587,false,false],[1949833025828374697,9,3324797931,false,false],[16671965598340782529,6,2575138990,false,false],[296318222249150068,5,1140727337,false,false]],\"bumps\":[],\"checksum\":3716575049,\"compacted\":17,\"complete_shards\":256,\"corrupt\":false,\"gap\":\"\",\"groups\":[\"/\",\"//data/\"],\"heartbeats_after\":0,\"history_after\":17,\"names\":\"CwAvZGF0YS8wMDA4OAsAL2RhdGEvMDAwMzYLAC9kYXRhLzAwMDg1CwAvZGF0YS8wMDA4NAsAL2RhdGEvMDAwODMLAC9kYXRhLzAwMDgyCwAvZGF0YS8wMDAyNAsAL2RhdGEvMDAwODALAC9kYXRhLzAwMDc5CwAvZGF0YS8wMDA3OAsAL2RhdGEvMDAwNzcLAC9kYXRhLzAwMDAxCwAvZGF0YS8wMDA3NQsAL2RhdGEvMDAwNzQLAC9kYXRhLzAwMDczCwAvZGF0YS8wMDA3Mg==\",\"objects_after\":0,\"revision\":17,\"writes\":\"4mSKosYDy1QRAAAAAAAAABEAAAAAAAEAn7JehgEAAAAoCWFbVA81DxAAAAAAAAAAEAAAAAAAAQBWTeSjAQAAAJ3aKv3hN8PnDwAAAAAAAAAPAAAAAAABAAAROZ4BAAAAj1ocPRl/jvYOAAAAAAAAAA4AAAAAAAEARpgqiAEAAAD48qoOERAxFQ0AAAAAAAAADQAAAAAAAQDp7YPUAQAAAKi8aw6ySTQwDAAAAAAAAAAMAAAAAAABAEYkN+8BAAAAfvm5tqdpXOgLAAAAAAAAAAsAAAAAAAEAeoxqrgEAAAApjOqmWB4mwQoAAAAAAAAACgAAAAAAAQAnJpbyAQAAANXVJKziAC1ZCQAAAAAAAAAJAAAAAAABAI7lK4UBAAAAMU1tJYWFKGwIAAAAAAAAAAgAAAAAAAEA60/rbwEAAADsZzHlo2qmzQcAAAAAAAAABwAAAAAAAQCbDPLqAQAAAHTGomnauxwEBgAAAAAAAAAGAAAAAAABADikCq8BAAAATfDkGlRixfYFAAAAAAAAAAUAAAAAAAEAsQGFFAEAAADL86mgAk2Q+QQAAAAAAAAABAAAAAAAAQAeurQMAQAAAPxbM5X5WlssAwAAAAAAAAADAAAAAAABANzhvhQBAAAAwogb4i0Y6k0CAAAAAAAAAAIAAAAAAAEAkBViwQEAAAA=\"}"
        - member: m3
          reach: has-leader
          cluster_id: 0xfb2a1dda88565b
          members: [m3.2, m1.2, m2.2]
          is_leader: true
          reads: yes
          cluster: {alarms: [], db_size: 49152, version: 3005, needs_login: no}
          revision: 17
          data:
            cluster_id: 0xfb2a1dda88565b
            member_id: 0x69613aab7e17b22b
            last_term: 2
            last_index: 23
            followers:
              - {id: 0x69613aab7e17b22b, match: 23, next: 24}
              - {id: 0x69d88a3f5ae88b6f, next: 4}
              - {id: 0x79c4fb063b06262a, match: 23, next: 24}
            has_backend: true
            revision: 17
            keys: "{\"answers\":[[1519649227881230757,17,1997557587,false,false],[1949833025828374697,9,3324797931,false,false],[16671965598340782529,6,2575138990,false,false],[296318222249150068,5,1140727337,false,false]],\"bumps\":[],\"checksum\":3716575049,\"compacted\":17,\"complete_shards\":256,\"corrupt\":false,\"gap\":\"\",\"groups\":[\"/\",\"//data/\"],\"heartbeats_after\":0,\"history_after\":17,\"names\":\"CwAvZGF0YS8wMDA4OAsAL2RhdGEvMDAwMzYLAC9kYXRhLzAwMDg1CwAvZGF0YS8wMDA4NAsAL2RhdGEvMDAwODMLAC9kYXRhLzAwMDgyCwAvZGF0YS8wMDAyNAsAL2RhdGEvMDAwODALAC9kYXRhLzAwMDc5CwAvZGF0YS8wMDA3OAsAL2RhdGEvMDAwNzcLAC9kYXRhLzAwMDAxCwAvZGF0YS8wMDA3NQsAL2RhdGEvMDAwNzQLAC9kYXRhLzAwMDczCwAvZGF0YS8wMDA3Mg==\",\"objects_after\":0,\"revision\":17,\"writes\":\"4mSKosYDy1QRAAAAAAAAABEAAAAAAAEAn7JehgEAAAAoCWFbVA81DxAAAAAAAAAAEAAAAAAAAQBWTeSjAQAAAJ3aKv3hN8PnDwAAAAAAAAAPAAAAAAABAAAROZ4BAAAAj1ocPRl/jvYOAAAAAAAAAA4AAAAAAAEARpgqiAEAAAD48qoOERAxFQ0AAAAAAAAADQAAAAAAAQDp7YPUAQAAAKi8aw6ySTQwDAAAAAAAAAAMAAAAAAABAEYkN+8BAAAAfvm5tqdpXOgLAAAAAAAAAAsAAAAAAAEAeoxqrgEAAAApjOqmWB4mwQoAAAAAAAAACgAAAAAAAQAnJpbyAQAAANXVJKziAC1ZCQAAAAAAAAAJAAAAAAABAI7lK4UBAAAAMU1tJYWFKGwIAAAAAAAAAAgAAAAAAAEA60/rbwEAAADsZzHlo2qmzQcAAAAAAAAABwAAAAAAAQCbDPLqAQAAAHTGomnauxwEBgAAAAAAAAAGAAAAAAABADikCq8BAAAATfDkGlRixfYFAAAAAAAAAAUAAAAAAAEAsQGFFAEAAADL86mgAk2Q+QQAAAAAAAAABAAAAAAAAQAeurQMAQAAAPxbM5X5WlssAwAAAAAAAAADAAAAAAABANzhvhQBAAAAwogb4i0Y6k0CAAAAAAAAAAIAAAAAAAEAkBViwQEAAAA=\"}"
      data:
        cluster_id: 0x685188eebfc35d60
        size: 77824
        confirmed_values: the WAL confirms only the values of 17 recent revisions
        summary:
          cluster_id: 0x685188eebfc35d60
          member_id: 0xa989e0a5f8c7e501
          member_name: m1
          term: 87810001
          last_term: 87810001
          last_index: 75
          commit: 75
          terms: [{term: 87810001, first: 55, last: 75}]
          entry_samples: {56-60/2: 1, 61-75: 1}
          origin: restore
          replaced_cluster: 0
          consistent_index: 74
          revision: 8781000000064
          compact_revision: 8781000000047
          keys: "{\"auth\":[1,false],\"bumps\":[[47,8781000000047]],\"checksum\":3969485033,\"compacted\":8781000000047,\"complete_shards\":256,\"corrupt\":false,\"gap\":\"\",\"groups\":[\"/\",\"//data/\",\"/probe\"],\"heartbeats_after\":0,\"history_after\":8781000000047,\"names\":\"CwAvZGF0YS8wMDA4NwsAL2RhdGEvMDAwMDkLAC9kYXRhLzAwMDcwCwAvZGF0YS8wMDA2OQsAL2RhdGEvMDAwNjgLAC9kYXRhLzAwMDY3CwAvZGF0YS8wMDAzMwsAL2RhdGEvMDAwNjULAC9kYXRhLzAwMDY0CwAvZGF0YS8wMDA2MwsAL2RhdGEvMDAwNjILAC9kYXRhLzAwMDM5CwAvZGF0YS8wMDA2MAsAL2RhdGEvMDAwNTkLAC9kYXRhLzAwMDU4CwAvZGF0YS8wMDA1NwsAL2RhdGEvMDAwNTYFAHByb2JlCwAvZGF0YS8wMDAyNgsAL2RhdGEvMDAwMzgLAC9kYXRhLzAwMDM3CwAvZGF0YS8wMDAzNgsAL2RhdGEvMDAwMDgLAC9kYXRhLzAwMDM0CwAvZGF0YS8wMDAzMgsAL2RhdGEvMDAwMzELAC9kYXRhLzAwMDA2CwAvZGF0YS8wMDAyOQsAL2RhdGEvMDAwMjgLAC9kYXRhLzAwMDI3CwAvZGF0YS8wMDAyMwsAL2RhdGEvMDAwMjQLAC9kYXRhLzAwMDIyCwAvZGF0YS8wMDAyMQsAL2RhdGEvMDAwMTELAC9kYXRhLzAwMDE5CwAvZGF0YS8wMDAxOAsAL2RhdGEvMDAwMTcLAC9kYXRhLzAwMDE2CwAvZGF0YS8wMDAwNwsAL2RhdGEvMDAwMTQLAC9kYXRhLzAwMDEzCwAvZGF0YS8wMDAxMgsAL2RhdGEvMDAwMDQLAC9kYXRhLzAwMDAzCwAvZGF0YS8wMDAwMgsAL2RhdGEvMDAwMDE=\",\"objects_after\":0,\"revision\":8781000000064,\"writes\":\"99rnVkGxT1lAwmJ8/AcAAEDCYnz8BwEAeVPH0QEAAADD6gEgXWY+GD/CYnz8BwAADQAAAAAAAQDrhOmqAgAAAPN4uIzqOKBgPsJifPwHAAA+wmJ8/AcBAEEsrCIBAAAAlsJUQxP6RLA9wmJ8/AcAAD3CYnz8BwEANHpLBgEAAADtxQqq1n8abDzCYnz8BwAAPMJifPwHAQB05OPQAQAAABBi6TXGMJxlO8JifPwHAAA7wmJ8/AcBAPvIqhsBAAAAPaJBmCW4S+o6wmJ8/AcAACUAAAAAAAEAeQ/fvwIAAAAzEsePxehnsTnCYnz8BwAAOcJifPwHAQDqT7sWAQAAAHMnHRf4bZnbOMJifPwHAAA4wmJ8/AcBAISLpKMBAAAAaE9Z4iA+CZ03wmJ8/AcAADfCYnz8BwEA9NXO/wEAAACngsLvtBsMeDbCYnz8BwAANsJifPwHAQD471klAQAAAMfRsdK2RD5fNcJifPwHAAArAAAAAAABAN722a0CAAAAiyL6VbzxdVk0wmJ8/AcAADTCYnz8BwEALPD6cQEAAABmdNDKLEvUcDPCYnz8BwAAM8JifPwHAQBr0YOpAQAAAPmv0qNa7eMjMsJifPwHAAAywmJ8/AcBAM3VfdoBAAAAKk7s8+c8T+4xwmJ8/AcAADHCYnz8BwEABawwsAEAAAAXlOdvXfvFCDDCYnz8BwAAMMJifPwHAQAoDQM2AQAAAM34ZGfJ7mx+LwAAAAAAAAACAAAAAAACAAAAAAAGAAAANj5xnzzk1RAsAAAAAAAAAB4AAAAAAAEAGKd1/AIAAADH0bHStkQ+XysAAAAAAAAAKwAAAAAAAQCofH3/AQAAAB8aOJBgp/9tKgAAAAAAAAAqAAAAAAABALZSvtoBAAAAyNcj0eNiDR4pAAAAAAAAACkAAAAAAAEAkIEFIQEAAAAoCWFbVA81DygAAAAAAAAAKAAAAAAAAQCynEQFAQAAAD8YtAdAqFaLJwAAAAAAAAAMAAAAAAABAN2Ok4YDAAAAnsk0pdwkCR0mAAAAAAAAACYAAAAAAAEAoTNzeQEAAAA9okGYJbhL6iUAAAAAAAAAJQAAAAAAAQDq28ygAQAAAD8FlSfqG6KtJAAAAAAAAAAkAAAAAAABABqLtFIBAAAA30G+z3dfGrUjAAAAAAAAACMAAAAAAAEAC0NAlQEAAADxWUlRwXboUCIAAAAAAAAACgAAAAAAAQC6MBgvAgAAAFZqaKkN5GRqIQAAAAAAAAAhAAAAAAABAN9CnuABAAAAmPvUAbBK3ekgAAAAAAAAACAAAAAAAAEAwvVWvgEAAADGV32JQodJDh8AAAAAAAAAHwAAAAAAAQAFpl7fAQAAAM3LkmS0zLn3HQAAAAAAAAAbAAAAAAABAD7ZlvYCAAAAfvm5tqdpXOgcAAAAAAAAABwAAAAAAAEABMflzQEAAAC43z2OBrpVLRoAAAAAAAAAGgAAAAAAAQB+OwLoAQAAAGcp/6nTa7nJGQAAAAAAAAAZAAAAAAABAKOmy5gBAAAARCRkcxCxsigYAAAAAAAAAA8AAAAAAAEAagM/wgIAAABVqn0TXPniDhcAAAAAAAAAFwAAAAAAAQAFkViVAQAAABwRYRGNyf4JFgAAAAAAAAAWAAAAAAABAAaPtQkBAAAAdxtsi3zlz4sVAAAAAAAAABUAAAAAAAEApMLR6gEAAAAY3DXKjEufsBQAAAAAAAAAFAAAAAAAAQD/O/txAQAAAO6gx5+2J0mmEwAAAAAAAAALAAAAAAABAJhBcDQCAAAArEoZk1+P2Z8SAAAAAAAAABIAAAAAAAEA0yXiVAEAAAClsQ7b6+AWFREAAAAAAAAAEQAAAAAAAQBTTxB3AQAAADm1h09XNB7uEAAAAAAAAAAQAAAAAAABAPRj9L0BAAAAw+oBIF1mPhgNAAAAAAAAAA0AAAAAAAEAXdMHSwEAAACpSNNrzjIPGwkAAAAAAAAACAAAAAAAAQDrYyzGAgAAADXWGtdJdnF6BwAAAAAAAAAHAAAAAAABADdA3PoBAAAAwZmiPGG4XucGAAAAAAAAAAYAAAAAAAEAroB9mQEAAAB0xqJp2rscBAUAAAAAAAAABQAAAAAAAQApHv5DAQAAAA==\"}"
          samples: {"16": 2, 20-32/4: 1, 34-44/2: 1, 8781000000048-8781000000064: 1}
          bumps: [{from: 47, to: 8781000000047}]
          alone: true
          peer_urls: [http://10.77.0.1:2380]
          partner_urls: []
      process: {age: 5}
      configuration: {name: m1}
      site:
        free_bytes: 437002240
        advertised_peer_urls: [http://10.77.0.1:2380]
        listen_peer_urls: [http://10.77.0.1:2380]
        listens_on: {http://10.77.0.1:2380: yes}
      log:
        lines:
          - " is starting a new election at term 87810000"
          - cluster ID mismatch
          - request cluster ID mismatch
      commands:
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - command: etcdctl compact --physical 8781000000064 --command-timeout=10m
            place: {kind: here}
          - {command: etcdctl defrag --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl alarm disarm, place: {kind: here}}
      unchecked: []
    advice: {cause: cluster-id-mismatch, next: [look, look, look, compare]}
    apply: in-use
    prints: |
      etcd on m1 is in a different cluster than m2 and m3.
      evidence  cluster ID mismatch: m1 has 685188eebfc35d60, and m3 has
                fb2a1dda88565b (etcd logs "request cluster ID mismatch")
                keeping this disk loses 13 keys under /data/, 3 of which this disk may
                have deleted; and changes to 3 keys under /data/. Keeping m3 may undo
                a restore, and loses 44 keys: 43 under /data/ and 1 under probe; and
                changes to 3 keys under /data/
      data      term 87810001, index 75; a repair would lose nothing on this disk
      note      only one history can be kept, so you have to choose
      next      on m2: etcd-rescue diagnose --json > m2.json
                on m3: etcd-rescue diagnose --json > m3.json
                here:  etcd-rescue diagnose /var/lib/etcd --json > m1.json
                copy the files to this machine, then compare them:
                here:  etcd-rescue compare m2.json m3.json m1.json
  - diagnose: m3
    like: m2
    observed:
      self: {member: m3.2, is_leader: true}
      others:
        - member: m1.2
          reach: has-leader
          cluster_id: 0x685188eebfc35d60
          members: [m1.3]
          is_leader: true
          reads: yes
          cluster: {alarms: [], db_size: 77824, version: 3005, needs_login: no}
          revision: 8781000000064
          data:
            cluster_id: 0x685188eebfc35d60
            member_id: 0xa989e0a5f8c7e501
            last_term: 87810001
            last_index: 75
            followers: [{id: 0xa989e0a5f8c7e501, match: 75, next: 76}]
            has_backend: true
            revision: 8781000000064
            keys: "{\"bumps\":[[47,8781000000047]],\"checksum\":2862476176,\"compacted\":8781000000064,\"complete_shards\":256,\"corrupt\":false,\"gap\":\"\",\"groups\":[\"/\",\"//data/\",\"/probe\"],\"heartbeats_after\":0,\"history_after\":8781000000064,\"names\":\"CwAvZGF0YS8wMDA4NwsAL2RhdGEvMDAwMDkLAC9kYXRhLzAwMDcwCwAvZGF0YS8wMDA2OQsAL2RhdGEvMDAwNjgLAC9kYXRhLzAwMDY3CwAvZGF0YS8wMDAzMwsAL2RhdGEvMDAwNjULAC9kYXRhLzAwMDY0CwAvZGF0YS8wMDA2MwsAL2RhdGEvMDAwNjILAC9kYXRhLzAwMDM5CwAvZGF0YS8wMDA2MAsAL2RhdGEvMDAwNTkLAC9kYXRhLzAwMDU4CwAvZGF0YS8wMDA1NwsAL2RhdGEvMDAwNTYFAHByb2JlCwAvZGF0YS8wMDAyNgsAL2RhdGEvMDAwMzgLAC9kYXRhLzAwMDM3CwAvZGF0YS8wMDAzNgsAL2RhdGEvMDAwMDgLAC9kYXRhLzAwMDM0CwAvZGF0YS8wMDAzMgsAL2RhdGEvMDAwMzELAC9kYXRhLzAwMDA2CwAvZGF0YS8wMDAyOQsAL2RhdGEvMDAwMjgLAC9kYXRhLzAwMDI3CwAvZGF0YS8wMDAyMwsAL2RhdGEvMDAwMjQLAC9kYXRhLzAwMDIyCwAvZGF0YS8wMDAyMQsAL2RhdGEvMDAwMTELAC9kYXRhLzAwMDE5CwAvZGF0YS8wMDAxOAsAL2RhdGEvMDAwMTcLAC9kYXRhLzAwMDE2CwAvZGF0YS8wMDAwNwsAL2RhdGEvMDAwMTQLAC9kYXRhLzAwMDEzCwAvZGF0YS8wMDAxMgsAL2RhdGEvMDAwMDQLAC9kYXRhLzAwMDAzCwAvZGF0YS8wMDAwMgsAL2RhdGEvMDAwMDE=\",\"objects_after\":0,\"revision\":8781000000064,\"writes\":\"99rnVkGxT1lAwmJ8/AcAAEDCYnz8BwEAeVPH0QEAAADD6gEgXWY+GD/CYnz8BwAADQAAAAAAAQDrhOmqAgAAAPN4uIzqOKBgPsJifPwHAAA+wmJ8/AcBAEEsrCIBAAAAlsJUQxP6RLA9wmJ8/AcAAD3CYnz8BwEANHpLBgEAAADtxQqq1n8abDzCYnz8BwAAPMJifPwHAQB05OPQAQAAABBi6TXGMJxlO8JifPwHAAA7wmJ8/AcBAPvIqhsBAAAAPaJBmCW4S+o6wmJ8/AcAACUAAAAAAAEAeQ/fvwIAAAAzEsePxehnsTnCYnz8BwAAOcJifPwHAQDqT7sWAQAAAHMnHRf4bZnbOMJifPwHAAA4wmJ8/AcBAISLpKMBAAAAaE9Z4iA+CZ03wmJ8/AcAADfCYnz8BwEA9NXO/wEAAACngsLvtBsMeDbCYnz8BwAANsJifPwHAQD471klAQAAAMfRsdK2RD5fNcJifPwHAAArAAAAAAABAN722a0CAAAAiyL6VbzxdVk0wmJ8/AcAADTCYnz8BwEALPD6cQEAAABmdNDKLEvUcDPCYnz8BwAAM8JifPwHAQBr0YOpAQAAAPmv0qNa7eMjMsJifPwHAAAywmJ8/AcBAM3VfdoBAAAAKk7s8+c8T+4xwmJ8/AcAADHCYnz8BwEABawwsAEAAAAXlOdvXfvFCDDCYnz8BwAAMMJifPwHAQAoDQM2AQAAAM34ZGfJ7mx+LwAAAAAAAAACAAAAAAACAAAAAAAGAAAANj5xnzzk1RAsAAAAAAAAAB4AAAAAAAEAGKd1/AIAAAAfGjiQYKf/bSoAAAAAAAAAKgAAAAAAAQC2Ur7aAQAAAMjXI9HjYg0eKQAAAAAAAAApAAAAAAABAJCBBSEBAAAAKAlhW1QPNQ8oAAAAAAAAACgAAAAAAAEAspxEBQEAAAA/GLQHQKhWiycAAAAAAAAADAAAAAAAAQDdjpOGAwAAAJ7JNKXcJAkdJgAAAAAAAAAmAAAAAAABAKEzc3kBAAAAPwWVJ+oboq0kAAAAAAAAACQAAAAAAAEAGou0UgEAAADfQb7Pd18atSMAAAAAAAAAIwAAAAAAAQALQ0CVAQAAAPFZSVHBduhQIgAAAAAAAAAKAAAAAAABALowGC8CAAAAVmpoqQ3kZGohAAAAAAAAACEAAAAAAAEA30Ke4AEAAACY+9QBsErd6SAAAAAAAAAAIAAAAAAAAQDC9Va+AQAAAMZXfYlCh0kOHwAAAAAAAAAfAAAAAAABAAWmXt8BAAAAzcuSZLTMufcdAAAAAAAAABsAAAAAAAEAPtmW9gIAAAB++bm2p2lc6BwAAAAAAAAAHAAAAAAAAQAEx+XNAQAAALjfPY4GulUtGgAAAAAAAAAaAAAAAAABAH47AugBAAAAZyn/qdNruckZAAAAAAAAABkAAAAAAAEAo6bLmAEAAABEJGRzELGyKBgAAAAAAAAADwAAAAAAAQBqAz/CAgAAAFWqfRNc+eIOFwAAAAAAAAAXAAAAAAABAAWRWJUBAAAAHBFhEY3J/gkWAAAAAAAAABYAAAAAAAEABo+1CQEAAAB3G2yLfOXPixUAAAAAAAAAFQAAAAAAAQCkwtHqAQAAABjcNcqMS5+wFAAAAAAAAAAUAAAAAAABAP87+3EBAAAA7qDHn7YnSaYTAAAAAAAAAAsAAAAAAAEAmEFwNAIAAACsShmTX4/ZnxIAAAAAAAAAEgAAAAAAAQDTJeJUAQAAAKWxDtvr4BYVEQAAAAAAAAARAAAAAAABAFNPEHcBAAAAObWHT1c0Hu4QAAAAAAAAABAAAAAAAAEA9GP0vQEAAACpSNNrzjIPGwkAAAAAAAAACAAAAAAAAQDrYyzGAgAAADXWGtdJdnF6BwAAAAAAAAAHAAAAAAABADdA3PoBAAAAwZmiPGG4XucGAAAAAAAAAAYAAAAAAAEAroB9mQEAAAB0xqJp2rscBAUAAAAAAAAABQAAAAAAAQApHv5DAQAAAA==\"}"
        - member: m2.2
          reach: has-leader
          cluster_id: 0xfb2a1dda88565b
          members: [m3.2, m1.2, m2.2]
          reads: yes
          cluster: {alarms: [], db_size: 49152, version: 3005, needs_login: no}
          revision: 17
          hash: {revision: 17, hash: 3182022346}
      data:
        summary:
          member_id: 0x69613aab7e17b22b
          member_name: m3
          peer_urls: [http://10.77.0.3:2380]
          partner_urls: [http://10.77.0.2:2380]
      process: {age: 4}
      configuration: {name: m3}
      site:
        advertised_peer_urls: [http://10.77.0.3:2380]
        listen_peer_urls: [http://10.77.0.3:2380]
        listens_on: {http://10.77.0.3:2380: yes}
      log: {lines: [" is starting a new election at term 1", cluster ID mismatch]}
      commands:
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - {command: etcdctl compact --physical 17 --command-timeout=10m, place: {kind: here}}
          - command: etcdctl defrag --endpoints=127.0.0.1:2379,http://10.77.0.2:2379 --command-timeout=10m
            place: {kind: here}
          - {sentence: run the same defrag, place: {kind: member, name: m1}}
          - {command: etcdctl alarm disarm, place: {kind: here}}
    advice: {cause: cluster-id-mismatch, next: [look, look, look, compare]}
    apply: in-use
    prints: |
      etcd on m3 is in a different cluster than m1.
      evidence  cluster ID mismatch: m3 has fb2a1dda88565b, and m1 has
                685188eebfc35d60 (etcd logs "cluster ID mismatch")
                keeping this disk loses 44 keys: 43 under /data/ and 1 under probe;
                and changes to 3 keys under /data/. Keeping m1 loses 13 keys under
                /data/; and changes to 3 keys under /data/
      cluster   m2 is running and has a leader; m1 belongs to another cluster
      data      term 2, index 23; a repair would lose nothing on this disk
      next      on m1: etcd-rescue diagnose --json > m1.json
                on m2: etcd-rescue diagnose --json > m2.json
                here:  etcd-rescue diagnose /var/lib/etcd --json > m3.json
                copy the files to this machine, then compare them:
                here:  etcd-rescue compare m1.json m2.json m3.json
  - diagnose: m2/2
    like: m2
    observed: {process: {age: 5}}
    advice: {cause: cluster-id-mismatch, next: [look, look, look, compare]}
    apply: in-use
    prints: |
      etcd on m2 is in a different cluster than m1.
      evidence  cluster ID mismatch: m2 has fb2a1dda88565b, and m1 has
                685188eebfc35d60 (etcd logs "cluster ID mismatch")
                keeping this disk loses 44 keys: 43 under /data/ and 1 under probe;
                and changes to 3 keys under /data/. Keeping m1 loses 13 keys under
                /data/; and changes to 3 keys under /data/
      cluster   m3 is running and has a leader; m1 belongs to another cluster
      data      term 2, index 23; a repair would lose nothing on this disk
      next      on m1: etcd-rescue diagnose --json > m1.json
                on m3: etcd-rescue diagnose --json > m3.json
                here:  etcd-rescue diagnose /var/lib/etcd --json > m2.json
                copy the files to this machine, then compare them:
                here:  etcd-rescue compare m1.json m3.json m2.json
  - compare: [m1/2, m3, m2/2]
    advice: {keep: m1, next: [compare, stop, confirm, stop, confirm, rejoin, rejoin, diagnose]}
    prints: |
      Only one of these histories can be kept, and you have to choose.

      choice    m1 (serving now)
                last change 2027-01-01 18:04 UTC (file time; copying can reset it)
                keeping m1 loses 13 keys under /data/; and changes to 3 keys under
                /data/ (-v lists them)

      choice    m2 and m3 (serving now)
                last change 2027-01-01 18:04 UTC (file time; copying can reset it)
                keeping m3 may undo a restore, and loses 44 keys: 43 under /data/ and
                1 under probe; and changes to 3 keys under /data/ (-v lists them)
  - diagnose: m2/3
    like: m2
    observed:
      self:
        member: m2.3
        cluster_id: 0x685188eebfc35d60
        members: [m3.3, m2.3, m1.3]
        revision: 8781000000066
        hash: {revision: 8781000000066, compact_revision: 8781000000047, hash: 1784662600}
      others:
        - member: m3.3
          reach: has-leader
          cluster_id: 0x685188eebfc35d60
          members: [m3.3, m2.3, m1.3]
          reads: yes
          revision: 8781000000066
          hash: {revision: 8781000000066, compact_revision: 8781000000047, hash: 1784662600}
        - member: m1.3
          reach: has-leader
          cluster_id: 0x685188eebfc35d60
          members: [m3.3, m2.3, m1.3]
          is_leader: true
          reads: yes
          revision: 8781000000066
          hash: {revision: 8781000000066, compact_revision: 8781000000047, hash: 1784662600}
      data:
        cluster_id: 0x685188eebfc35d60
        size: 77824
        confirmed_values: the WAL confirms only the values of 1 recent revision
        summary:
          cluster_id: 0x685188eebfc35d60
          member_id: 0x6b4ad555a705e54c
          term: 87810001
          last_term: 87810001
          last_index: 95
          commit: 94
          terms: [{term: 87810001, first: 92, last: 95}]
          entry_samples: {92-94/2: 1, "95": 1}
          origin: unknown
          consistent_index: 95
          revision: 8781000000066
          compact_revision: 8781000000047
          keys: none
          samples: {"16": 2, 20-36/4: 1, 38-44/2: 1, 8781000000048-8781000000050/2: 1,
                    8781000000051-8781000000066: 1}
          bumps: [{from: 47, to: 8781000000047}]
          repair_loss: none
          partner_urls: [http://10.77.0.3:2380, http://10.77.0.1:2380]
        repair: {is_possible: unknown}
      process: {age: 1}
      site: {free_bytes: 372985856}
      log: {lines: [], was_signalled: true}
      commands:
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - command: etcdctl compact --physical 8781000000066 --command-timeout=10m
            place: {kind: here}
          - command: etcdctl defrag --endpoints=127.0.0.1:2379,http://10.77.0.3:2379,http://10.77.0.1:2379 --command-timeout=10m
            place: {kind: here}
          - {command: etcdctl alarm disarm, place: {kind: here}}
      checked: [database, WAL, alarms, free space, configuration, certificates, other members,
                reads, hashes, "etcd's log"]
      unchecked: []
    advice: {cause: healthy, next: [nothing]}
    apply: in-use
    prints: |
      etcd on m2 is healthy.
      cluster   m1 and m3 are running and have a leader
      checked   hash compared with m1 and m3; the WAL confirms only the values of 1
                recent revision
      next      nothing to do
