about: Two members start a new cluster with the old IDs, while the third has all the data.
scene: outages/diverged-healthy
members:
  m3:
    id: 0x69613aab7e17b22b
    name: m3
    peer_urls: [http://10.77.0.3:2380]
    client_urls: [http://10.77.0.3:2379]
  m1:
    id: 0x69d88a3f5ae88b6f
    name: m1
    peer_urls: [http://10.77.0.1:2380]
    client_urls: [http://10.77.0.1:2379]
  m3.2: {id: 0x69613aab7e17b22b, name: m3, peer_urls: [http://10.77.0.3:2380]}
  m2:
    id: 0x79c4fb063b06262a
    name: m2
    peer_urls: [http://10.77.0.2:2380]
    client_urls: [http://10.77.0.2:2379]
  m1.2: {name: m1, peer_urls: [http://10.77.0.1:2380]}
  m2.2: {name: m2, peer_urls: [http://10.77.0.2:2380]}
  m2.3:
    id: 0xef5bd8c1ed190c29
    name: m2
    peer_urls: [http://10.77.0.2:2380]
    client_urls: [http://10.77.0.2:2379]
  m1.3:
    id: 0x5e660cf712918be3
    name: m1
    peer_urls: [http://10.77.0.1:2380]
    client_urls: [http://10.77.0.1:2379]
commands:
  - diagnose: m3
    observed:
      self: {member: m3}
      others:
        - member: m1
          reach: has-leader
          cluster_id: 0xfb2a1dda88565b
          members: [m3.2, m1, m2]
          is_leader: true
          reads: yes
          cluster: {alarms: [], db_size: 45056, version: 3006, needs_login: no}
          revision: 17
          data:
            cluster_id: 0xfb2a1dda88565b
            member_id: 0x69d88a3f5ae88b6f
            last_term: 2
            last_index: 23
            followers:
              - {id: 0x69613aab7e17b22b, next: 4}
              - {id: 0x69d88a3f5ae88b6f, match: 23, next: 24}
              - {id: 0x79c4fb063b06262a, match: 23, next: 24}
            has_backend: true
            revision: 17
            keys: "{\"answers\":[[1519649227881230757,17,1997557587,false,false],[1949833025828374697,9,3324797931,false,false],[296318222249150068,5,1140727337,false,false],[9109918695054178509,3,0,false,false],[9109918695054178509,2,0,false,false]],\"bumps\":[],\"checksum\":4096139251,\"compacted\":17,\"complete_shards\":256,\"corrupt\":false,\"gap\":\"\",\"groups\":[\"/\",\"//data/\"],\"heartbeats_after\":0,\"history_after\":17,\"names\":\"CwAvZGF0YS8wMDA3MQsAL2RhdGEvMDAwNjILAC9kYXRhLzAwMDY5CwAvZGF0YS8wMDA2OAsAL2RhdGEvMDAwNjcLAC9kYXRhLzAwMDY2CwAvZGF0YS8wMDA2MwsAL2RhdGEvMDAwNjQLAC9kYXRhLzAwMDYxCwAvZGF0YS8wMDAzOAsAL2RhdGEvMDAwNTkLAC9kYXRhLzAwMDU4CwAvZGF0YS8wMDA1NwsAL2RhdGEvMDAwNTY=\",\"objects_after\":0,\"revision\":17,\"writes\":\"lkLNbA8oKj4RAAAAAAAAABEAAAAAAAEA9ALFtQEAAACngsLvtBsMeBAAAAAAAAAACAAAAAAAAQCwSoodAgAAAJbCVEMT+kSwDwAAAAAAAAAPAAAAAAABADbfyDIBAAAA7cUKqtZ/GmwOAAAAAAAAAA4AAAAAAAEA20j03gEAAAAQYuk1xjCcZQ0AAAAAAAAADQAAAAAAAQCrRslDAQAAAM5peu249U9hDAAAAAAAAAAMAAAAAAABAJPhegsBAAAAaE9Z4iA+CZ0LAAAAAAAAAAkAAAAAAAEAvxycFgIAAABzJx0X+G2Z2woAAAAAAAAACgAAAAAAAQDyWm58AQAAAIKfSunUg6iKBwAAAAAAAAAHAAAAAAABADGfdG0BAAAAHxo4kGCn/20GAAAAAAAAAAYAAAAAAAEATShgcgEAAABmdNDKLEvUcAUAAAAAAAAABQAAAAAAAQCQwZfLAQAAAPmv0qNa7eMjBAAAAAAAAAAEAAAAAAABAAZ6sBUBAAAAKk7s8+c8T+4DAAAAAAAAAAMAAAAAAAEAgx82yAEAAAAXlOdvXfvFCAIAAAAAAAAAAgAAAAAAAQAhBwfZAQAAAA==\"}"
        - member: m2
          reach: has-leader
          cluster_id: 0xfb2a1dda88565b
          members: [m3.2, m1, m2]
          reads: yes
          cluster: {alarms: [], db_size: 45056, version: 3006, needs_login: no}
          revision: 17
          data:
            cluster_id: 0xfb2a1dda88565b
            member_id: 0x69d88a3f5ae88b6f
            last_term: 2
            last_index: 23
            followers:
              - {id: 0x69613aab7e17b22b, next: 4}
              - {id: 0x69d88a3f5ae88b6f, match: 23, next: 24}
              - {id: 0x79c4fb063b06262a, match: 23, next: 24}
            has_backend: true
            revision: 17
            keys: "{\"answers\":[[1519649227881230757,17,1997557587,false,false],[1949833025828374697,9,3324797931,false,false],[296318222249150068,5,1140727337,false,false],[9109918695054178509,3,0,false,false],[9109918695054178509,2,0,false,false]],\"bumps\":[],\"checksum\":4096139251,\"compacted\":17,\"complete_shards\":256,\"corrupt\":false,\"gap\":\"\",\"groups\":[\"/\",\"//data/\"],\"heartbeats_after\":0,\"history_after\":17,\"names\":\"CwAvZGF0YS8wMDA3MQsAL2RhdGEvMDAwNjILAC9kYXRhLzAwMDY5CwAvZGF0YS8wMDA2OAsAL2RhdGEvMDAwNjcLAC9kYXRhLzAwMDY2CwAvZGF0YS8wMDA2MwsAL2RhdGEvMDAwNjQLAC9kYXRhLzAwMDYxCwAvZGF0YS8wMDAzOAsAL2RhdGEvMDAwNTkLAC9kYXRhLzAwMDU4CwAvZGF0YS8wMDA1NwsAL2RhdGEvMDAwNTY=\",\"objects_after\":0,\"revision\":17,\"writes\":\"lkLNbA8oKj4RAAAAAAAAABEAAAAAAAEA9ALFtQEAAACngsLvtBsMeBAAAAAAAAAACAAAAAAAAQCwSoodAgAAAJbCVEMT+kSwDwAAAAAAAAAPAAAAAAABADbfyDIBAAAA7cUKqtZ/GmwOAAAAAAAAAA4AAAAAAAEA20j03gEAAAAQYuk1xjCcZQ0AAAAAAAAADQAAAAAAAQCrRslDAQAAAM5peu249U9hDAAAAAAAAAAMAAAAAAABAJPhegsBAAAAaE9Z4iA+CZ0LAAAAAAAAAAkAAAAAAAEAvxycFgIAAABzJx0X+G2Z2woAAAAAAAAACgAAAAAAAQDyWm58AQAAAIKfSunUg6iKBwAAAAAAAAAHAAAAAAABADGfdG0BAAAAHxo4kGCn/20GAAAAAAAAAAYAAAAAAAEATShgcgEAAABmdNDKLEvUcAUAAAAAAAAABQAAAAAAAQCQwZfLAQAAAPmv0qNa7eMjBAAAAAAAAAAEAAAAAAABAAZ6sBUBAAAAKk7s8+c8T+4DAAAAAAAAAAMAAAAAAAEAgx82yAEAAAAXlOdvXfvFCAIAAAAAAAAAAgAAAAAAAQAhBwfZAQAAAA==\"}"
      data:
        state: present
        cluster_id: 0xfb2a1dda88565b
        version: 3006
        oldest_version: 3006
        size: 73728
        has_current_members: true
        is_database_checked: true
        confirmed_values: the WAL confirms all values
        summary:
          label: /var/lib/etcd
          cluster_id: 0xfb2a1dda88565b
          member_id: 0x69613aab7e17b22b
          member_name: m3
          cluster_version: 3.6.0
          server_version: 3.6.18
          has_log: true
          is_log_intact: true
          term: 3
          last_term: 3
          last_index: 70
          commit: 69
          terms:
            - {term: 1, first: 1, last: 3}
            - {term: 2, first: 4, last: 11}
            - {term: 3, first: 12, last: 70}
          entry_samples: {5-8/3: 1, 13-16/3: 1, 20-40/4: 1, 42-54/2: 1, 55-70: 1}
          origin: bootstrap
          has_logged_writes: true
          last_change: last change 2027-01-01 18:19 UTC (file time; copying can reset it)
          has_backend: true
          consistent_index: 70
          revision: 62
          keys: "{\"auth\":[1,false],\"bumps\":[],\"checksum\":1647425727,\"compacted\":0,\"complete_shards\":256,\"corrupt\":false,\"gap\":\"\",\"groups\":[\"/\",\"//data/\",\"/probe\"],\"heartbeats_after\":0,\"history_after\":0,\"names\":\"CwAvZGF0YS8wMDAxNwsAL2RhdGEvMDAwNTQLAC9kYXRhLzAwMDUzCwAvZGF0YS8wMDA1MgsAL2RhdGEvMDAwNTELAC9kYXRhLzAwMDMyCwAvZGF0YS8wMDA0OQsAL2RhdGEvMDAwNDgLAC9kYXRhLzAwMDQ3CwAvZGF0YS8wMDA0NgsAL2RhdGEvMDAwMjQLAC9kYXRhLzAwMDQ0CwAvZGF0YS8wMDA0MwsAL2RhdGEvMDAwNDILAC9kYXRhLzAwMDQxBQBwcm9iZQsAL2RhdGEvMDAwMjYLAC9kYXRhLzAwMDM5CwAvZGF0YS8wMDAzOAsAL2RhdGEvMDAwMzcLAC9kYXRhLzAwMDM2CwAvZGF0YS8wMDAwOAsAL2RhdGEvMDAwMzQLAC9kYXRhLzAwMDMzCwAvZGF0YS8wMDAzMQsAL2RhdGEvMDAwMDYLAC9kYXRhLzAwMDI5CwAvZGF0YS8wMDAyOAsAL2RhdGEvMDAwMjcLAC9kYXRhLzAwMDIzCwAvZGF0YS8wMDAyMgsAL2RhdGEvMDAwMjELAC9kYXRhLzAwMDExCwAvZGF0YS8wMDAxOQsAL2RhdGEvMDAwMTgLAC9kYXRhLzAwMDE2CwAvZGF0YS8wMDAwNwsAL2RhdGEvMDAwMTQLAC9kYXRhLzAwMDEzCwAvZGF0YS8wMDAxMgsAL2RhdGEvMDAwMDkLAC9kYXRhLzAwMDA0CwAvZGF0YS8wMDAwMwsAL2RhdGEvMDAwMDILAC9kYXRhLzAwMDAx\",\"objects_after\":0,\"revision\":62,\"writes\":\"dxtsi3zlz4s+AAAAAAAAABUAAAAAAAEACFo9RgIAAACtabEtRSM61D0AAAAAAAAAPQAAAAAAAQCGmd5eAQAAAP5TSSp4/8KhPAAAAAAAAAA8AAAAAAABAE44VRIBAAAAnnBRO7NWePI7AAAAAAAAADsAAAAAAAEAakaCcAEAAAB/z5/VpZCkdjoAAAAAAAAAOgAAAAAAAQAh+90uAQAAAD8FlSfqG6KtOQAAAAAAAAAkAAAAAAABACaGSqMCAAAAu/U04DM63s44AAAAAAAAADgAAAAAAAEAWHXDzQEAAACsPnwVQ6UIkTcAAAAAAAAANwAAAAAAAQDzglfIAQAAAFo0bWQgAsYPNgAAAAAAAAA2AAAAAAABAEQHZyMBAAAAfsOqE9l1IR41AAAAAAAAADUAAAAAAAEAwHfQ5gEAAAB++bm2p2lc6DQAAAAAAAAAHAAAAAAAAQC7r8G2AgAAAK3BseoWl4rtMwAAAAAAAAAzAAAAAAABALw+g8IBAAAAcsjilWzCebIyAAAAAAAAADIAAAAAAAEAzFH2nwEAAACXVsv8EvC7FTEAAAAAAAAAMQAAAAAAAQBNDrTJAQAAAOtTGitn6eLPMAAAAAAAAAAwAAAAAAABAEMCQusBAAAAzfhkZ8nubH4vAAAAAAAAAAIAAAAAAAIAAAAAAAYAAADN+GRnye5sfi4AAAAAAAAAAgAAAAAAAgAAAAAABQAAAM34ZGfJ7mx+LQAAAAAAAAACAAAAAAACAAAAAAAEAAAANj5xnzzk1RAsAAAAAAAAAB4AAAAAAAEAGKd1/AIAAADH0bHStkQ+XysAAAAAAAAAKwAAAAAAAQCofH3/AQAAAB8aOJBgp/9tKgAAAAAAAAAqAAAAAAABALZSvtoBAAAAyNcj0eNiDR4pAAAAAAAAACkAAAAAAAEAkIEFIQEAAAAoCWFbVA81DygAAAAAAAAAKAAAAAAAAQCynEQFAQAAAD8YtAdAqFaLJwAAAAAAAAAMAAAAAAABAN2Ok4YDAAAAnsk0pdwkCR0mAAAAAAAAACYAAAAAAAEAoTNzeQEAAAA9okGYJbhL6iUAAAAAAAAAJQAAAAAAAQDq28ygAQAAAD8FlSfqG6KtJAAAAAAAAAAkAAAAAAABABqLtFIBAAAA30G+z3dfGrUjAAAAAAAAACMAAAAAAAEAC0NAlQEAAADxWUlRwXboUCIAAAAAAAAACgAAAAAAAQC6MBgvAgAAAFZqaKkN5GRqIQAAAAAAAAAhAAAAAAABAN9CnuABAAAAmPvUAbBK3ekgAAAAAAAAACAAAAAAAAEAwvVWvgEAAADGV32JQodJDh8AAAAAAAAAHwAAAAAAAQAFpl7fAQAAADY+cZ885NUQHgAAAAAAAAAeAAAAAAABABKqwqMBAAAAzcuSZLTMufcdAAAAAAAAABsAAAAAAAEAPtmW9gIAAAB++bm2p2lc6BwAAAAAAAAAHAAAAAAAAQAEx+XNAQAAAM3LkmS0zLn3GwAAAAAAAAAbAAAAAAABAJc+S2kBAAAAuN89jga6VS0aAAAAAAAAABoAAAAAAAEAfjsC6AEAAABnKf+p02u5yRkAAAAAAAAAGQAAAAAAAQCjpsuYAQAAAEQkZHMQsbIoGAAAAAAAAAAPAAAAAAABAGoDP8ICAAAAVap9E1z54g4XAAAAAAAAABcAAAAAAAEABZFYlQEAAAAcEWERjcn+CRYAAAAAAAAAFgAAAAAAAQAGj7UJAQAAAHcbbIt85c+LFQAAAAAAAAAVAAAAAAABAKTC0eoBAAAAGNw1yoxLn7AUAAAAAAAAABQAAAAAAAEA/zv7cQEAAADuoMeftidJphMAAAAAAAAACwAAAAAAAQCYQXA0AgAAAKxKGZNfj9mfEgAAAAAAAAASAAAAAAABANMl4lQBAAAApbEO2+vgFhURAAAAAAAAABEAAAAAAAEAU08QdwEAAAA5tYdPVzQe7hAAAAAAAAAAEAAAAAAAAQD0Y/S9AQAAAEQkZHMQsbIoDwAAAAAAAAAPAAAAAAABAN7VFsgBAAAAPxi0B0CoVosOAAAAAAAAAAwAAAAAAAEAgsrGHQIAAADD6gEgXWY+GA0AAAAAAAAADQAAAAAAAQBd0wdLAQAAAD8YtAdAqFaLDAAAAAAAAAAMAAAAAAABAGBcd+cBAAAA7qDHn7YnSaYLAAAAAAAAAAsAAAAAAAEAuAdCXAEAAADxWUlRwXboUAoAAAAAAAAACgAAAAAAAQCK5S+qAQAAAKlI02vOMg8bCQAAAAAAAAAIAAAAAAABAOtjLMYCAAAAqUjTa84yDxsIAAAAAAAAAAgAAAAAAAEAojLWaQEAAAA11hrXSXZxegcAAAAAAAAABwAAAAAAAQA3QNz6AQAAAMGZojxhuF7nBgAAAAAAAAAGAAAAAAABAK6AfZkBAAAAdMaiadq7HAQFAAAAAAAAAAUAAAAAAAEAKR7+QwEAAADN+GRnye5sfgQAAAAAAAAAAgAAAAAAAgAAAAAAAwAAAM34ZGfJ7mx+AwAAAAAAAAACAAAAAAACAAAAAAACAAAAzfhkZ8nubH4CAAAAAAAAAAIAAAAAAAIAAAAAAAEAAAA=\"}"
          samples: {4-32/4: 1, 34-46/2: 1, 47-62: 1}
          repair_loss: 0
          peer_urls: [http://10.77.0.3:2380]
          partner_urls: [http://10.77.0.1:2380, http://10.77.0.2:2380]
        repair: {is_possible: yes}
      process: {is_connected: no}
      configuration: {name: m3, file: /etc/systemd/system/etcd.service, version: 3006,
                      quota: 2147483648}
      site:
        quota: 2147483648
        free_bytes: 373014528
        max_learners: 1
        advertised_peer_urls: [http://10.77.0.3:2380]
        listen_peer_urls: [http://10.77.0.3:2380]
        listens_on: {http://10.77.0.3:2380: yes}
      log:
        command: tail -n 50 /var/log/etcd.log
        lines: [" is starting a new election at term 1", " lost leader 69613aab7e17b22b at term 3"]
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
        etcdctl_of_leader: etcdctl
        renew:
          - {sentence: "renew the certificates on every member, with the tool that issued them"}
        rejoin: [{command: etcd-rescue rejoin /var/lib/etcd, action: rejoin}]
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - {command: etcdctl compact --physical 62 --command-timeout=10m, place: {kind: here}}
          - command: etcdctl defrag --endpoints=127.0.0.1:2379,http://10.77.0.1:2379,http://10.77.0.2:2379 --command-timeout=10m
            place: {kind: here}
          - {command: etcdctl alarm disarm, place: {kind: here}}
      checked: [database, WAL, alarms, free space, configuration, certificates, other members,
                "etcd's log"]
    advice: {cause: members-diverged, next: [look, look, look, compare]}
    apply: members-answer
    prints: |
      m3 has writes that its cluster lacks.
      evidence  the other members were emptied or rolled back, and serve older data
                keeping this disk loses 13 keys under /data/; and changes to 1 key
                under /data/. Keeping m1 loses 44 keys: 43 under /data/ and 1 under
                probe; and changes to 1 key under /data/
      data      term 3, index 70; a repair would lose nothing on this disk
      note      only one history can be kept, so you have to choose
      next      on m1: etcd-rescue diagnose --json > m1.json
                on m2: etcd-rescue diagnose --json > m2.json
                here:  etcd-rescue diagnose /var/lib/etcd --json > m3.json
                copy the files to this machine, then compare them:
                here:  etcd-rescue compare m1.json m2.json m3.json
  - diagnose: m1
    like: m3
    observed:
      self:
        member: m1
        reach: has-leader
        cluster_id: 0xfb2a1dda88565b
        members: [m3.2, m1, m2]
        is_leader: true
        reads: yes
        revision: 17
        hash: {revision: 17, hash: 3151189414}
      others:
        - {member: m3.2, reach: down, reason: connection refused}
        - member: m2
          reach: has-leader
          cluster_id: 0xfb2a1dda88565b
          members: [m3.2, m1, m2]
          reads: yes
          cluster: {alarms: [], db_size: 45056, version: 3006, needs_login: no}
          revision: 17
          hash: {revision: 17, hash: 3151189414}
      data:
        size: 45056
        summary:
          member_id: 0x69d88a3f5ae88b6f
          member_name: m1
          cluster_version: 3.0.0
          server_version: ""
          term: 2
          last_term: 2
          last_index: 23
          commit: 22
          terms: [{term: 1, first: 1, last: 3}, {term: 2, first: 4, last: 23}]
          entry_samples: {"5": 2, "6": 1, "8": 2, 9-12: 1, "13": 2, 14-15: 1, "16": 2, 17-19: 1,
                          "20": 2, 21-23: 1}
          consistent_index: 23
          revision: 17
          keys: "{\"auth\":[1,false],\"bumps\":[],\"checksum\":4023408451,\"compacted\":0,\"complete_shards\":256,\"corrupt\":false,\"gap\":\"\",\"groups\":[\"/\",\"//data/\"],\"heartbeats_after\":0,\"history_after\":0,\"names\":\"CwAvZGF0YS8wMDA3MQsAL2RhdGEvMDAwNjILAC9kYXRhLzAwMDY5CwAvZGF0YS8wMDA2OAsAL2RhdGEvMDAwNjcLAC9kYXRhLzAwMDY2CwAvZGF0YS8wMDA2MwsAL2RhdGEvMDAwNjQLAC9kYXRhLzAwMDYxCwAvZGF0YS8wMDAzOAsAL2RhdGEvMDAwNTkLAC9kYXRhLzAwMDU4CwAvZGF0YS8wMDA1NwsAL2RhdGEvMDAwNTY=\",\"objects_after\":0,\"revision\":17,\"writes\":\"lkLNbA8oKj4RAAAAAAAAABEAAAAAAAEA9ALFtQEAAACngsLvtBsMeBAAAAAAAAAACAAAAAAAAQCwSoodAgAAAJbCVEMT+kSwDwAAAAAAAAAPAAAAAAABADbfyDIBAAAA7cUKqtZ/GmwOAAAAAAAAAA4AAAAAAAEA20j03gEAAAAQYuk1xjCcZQ0AAAAAAAAADQAAAAAAAQCrRslDAQAAAM5peu249U9hDAAAAAAAAAAMAAAAAAABAJPhegsBAAAAaE9Z4iA+CZ0LAAAAAAAAAAkAAAAAAAEAvxycFgIAAABzJx0X+G2Z2woAAAAAAAAACgAAAAAAAQDyWm58AQAAAGhPWeIgPgmdCQAAAAAAAAAJAAAAAAABAE/zZfMBAAAAp4LC77QbDHgIAAAAAAAAAAgAAAAAAAEA45mq/QEAAACCn0rp1IOoigcAAAAAAAAABwAAAAAAAQAxn3RtAQAAAB8aOJBgp/9tBgAAAAAAAAAGAAAAAAABAE0oYHIBAAAAZnTQyixL1HAFAAAAAAAAAAUAAAAAAAEAkMGXywEAAAD5r9KjWu3jIwQAAAAAAAAABAAAAAAAAQAGerAVAQAAACpO7PPnPE/uAwAAAAAAAAADAAAAAAABAIMfNsgBAAAAF5Tnb137xQgCAAAAAAAAAAIAAAAAAAEAIQcH2QEAAAA=\"}"
          samples: {2-3: 1, "4": 2, 5-7: 1, "8": 2, 9-11: 1, "12": 2, 13-15: 1, "16": 2, "17": 1}
          repair_loss: none
          peer_urls: [http://10.77.0.1:2380]
          partner_urls: [http://10.77.0.2:2380]
        repair: {is_possible: unknown}
      process: {is_running: true, age: 3, is_connected: yes}
      configuration: {name: m1}
      site:
        free_bytes: 373080064
        advertised_peer_urls: [http://10.77.0.1:2380]
        listen_peer_urls: [http://10.77.0.1:2380]
        listens_on: {http://10.77.0.1:2380: yes}
      log: {lines: [" is starting a new election at term 1"]}
      commands:
        etcdctl_of_leader: ""
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - {command: etcdctl compact --physical 17 --command-timeout=10m, place: {kind: here}}
          - command: etcdctl defrag --endpoints=127.0.0.1:2379,http://10.77.0.2:2379 --command-timeout=10m
            place: {kind: here}
          - {command: etcdctl alarm disarm, place: {kind: here}}
      checked: [database, WAL, alarms, free space, configuration, certificates, other members,
                reads, "etcd's log"]
      unchecked: [hashes]
    advice: {cause: member-down, next: [diagnose]}
    apply: in-use
    prints: |
      etcd on m1 works, but its cluster has lost redundancy: m3 is down.
      evidence  2 of 3 voting members are available, and quorum requires 2
      cluster   m2 is running and has a leader; m3: connection refused
      checked   hash compared with m2, but not with m3
      next      on m3: etcd-rescue diagnose
  - diagnose: m2
    like: m1
    observed:
      self: {member: m2, is_leader: false}
      others:
        - {member: m3.2, reach: down, reason: connection refused}
        - member: m1
          reach: has-leader
          cluster_id: 0xfb2a1dda88565b
          members: [m3.2, m1, m2]
          is_leader: true
          reads: yes
          cluster: {alarms: [], db_size: 45056, version: 3006, needs_login: no}
          revision: 17
          hash: {revision: 17, hash: 3151189414}
      data:
        summary:
          member_id: 0x79c4fb063b06262a
          member_name: m2
          peer_urls: [http://10.77.0.2:2380]
          partner_urls: [http://10.77.0.1:2380]
      process: {age: 4}
      configuration: {name: m2}
      site:
        advertised_peer_urls: [http://10.77.0.2:2380]
        listen_peer_urls: [http://10.77.0.2:2380]
        listens_on: {http://10.77.0.2:2380: yes}
      log: {lines: []}
      commands:
        etcdctl_of_leader: etcdctl
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - {command: etcdctl compact --physical 17 --command-timeout=10m, place: {kind: here}}
          - command: etcdctl defrag --endpoints=127.0.0.1:2379,http://10.77.0.1:2379 --command-timeout=10m
            place: {kind: here}
          - {command: etcdctl alarm disarm, place: {kind: here}}
    advice: {cause: member-down, next: [diagnose]}
    apply: in-use
    prints: |
      etcd on m2 works, but its cluster has lost redundancy: m3 is down.
      evidence  2 of 3 voting members are available, and quorum requires 2
      cluster   m1 is running and has a leader; m3: connection refused
      checked   hash compared with m1, but not with m3
      next      on m3: etcd-rescue diagnose
  - diagnose: m3/2
    like: m3
    advice: {cause: members-diverged, next: [look, look, look, compare]}
    apply: members-answer
    prints: |
      m3 has writes that its cluster lacks.
      evidence  the other members were emptied or rolled back, and serve older data
                keeping this disk loses 13 keys under /data/; and changes to 1 key
                under /data/. Keeping m1 loses 44 keys: 43 under /data/ and 1 under
                probe; and changes to 1 key under /data/
      data      term 3, index 70; a repair would lose nothing on this disk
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
                last change 2027-01-01 18:19 UTC (file time; copying can reset it)
                keeping m3 loses 13 keys under /data/; and changes to 1 key under
                /data/ (-v lists them)

      choice    m1 and m2 (serving now)
                last change 2027-01-01 18:19 UTC (file time; copying can reset it)
                keeping m1 loses 44 keys: 43 under /data/ and 1 under probe; and
                changes to 1 key under /data/ (-v lists them)
  - diagnose: m3/3
    like: m1
    observed:
      self: {member: m3, members: [m3], revision: none, hash: none}
      others:
        - {member: m1.2, reach: down, reason: connection refused}
        - {member: m2.2, reach: down, reason: connection refused}
      data:
        size: 90112
        confirmed_values: the WAL confirms only the values of 46 recent revisions
        summary:
          member_id: 0x69613aab7e17b22b
          member_name: m3
          cluster_version: 3.6.0
          term: 87780001
          last_term: 87780001
          last_index: 77
          commit: 76
          terms:
            - {term: 1, first: 1, last: 3}
            - {term: 2, first: 4, last: 11}
            - {term: 3, first: 12, last: 70}
            - {term: 87780000, first: 71, last: 72, leads_alone: true, writes_since: 1}
            - {term: 87780001, first: 73, last: 77}
          entry_samples: {5-8/3: 1, 13-16/3: 1, 20-44/4: 1, 46-62/2: 1, 63-70: 1, 74-77: 1}
          last_change: last change 2027-01-01 18:20 UTC (file time; copying can reset it)
          consistent_index: 75
          revision: 8778000000063
          compact_revision: 8778000000062
          keys: none
          samples: {16-24/4: 1, 32-34/2: 1, 38-44/2: 1, 48-62: 1, "8778000000063": 1}
          bumps: [{from: 62, to: 8778000000062}]
          alone: true
          peer_urls: [http://10.77.0.3:2380]
          partner_urls: []
        peers_before_rescue: 2
      process: {age: 2, is_connected: unknown}
      configuration: {name: m3}
      site:
        quota: none
        free_bytes: none
        max_learners: none
        advertised_peer_urls: []
        listen_peer_urls: []
        listens_on: {}
      log: {lines: [" is starting a new election at term 87780000"]}
      commands:
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - command: etcdctl compact --physical 8778000000063 --command-timeout=10m
            place: {kind: here}
          - {command: etcdctl defrag --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl alarm disarm, place: {kind: here}}
      unchecked: []
    advice: {cause: healthy, next: [look]}
    apply: allowed
    prints: |
      etcd on m3 is healthy.
      cluster   m3 is the only member
      checked   the WAL confirms only the values of 46 recent revisions
      next      # since the rescue, the cluster has only 1 of 3 members; add the rest:
                etcd-rescue next /var/lib/etcd
  - diagnose: m2/2
    like: m2
    observed:
      self:
        reach: not-probed
        cluster_id: 0
        members: []
        reads: unknown
        revision: none
        hash: none
      others:
        - member: m3.2
          reach: has-leader
          cluster_id: 0xfb2a1dda88565b
          members: [m3]
          is_leader: true
          reads: yes
          cluster: {alarms: [], db_size: 90112, version: 3006, needs_login: no}
          revision: 8778000000063
          hash: {revision: 8778000000063, compact_revision: 8778000000062, hash: 1659569230}
          data:
            cluster_id: 0xfb2a1dda88565b
            member_id: 0x69613aab7e17b22b
            last_term: 87780001
            last_index: 77
            followers: [{id: 0x69613aab7e17b22b, match: 77, next: 78}]
            has_backend: true
            revision: 8778000000063
            keys: "{\"bumps\":[[62,8778000000062]],\"checksum\":3898378436,\"compacted\":8778000000063,\"complete_shards\":256,\"corrupt\":false,\"gap\":\"\",\"groups\":[\"/\",\"//data/\",\"/probe\"],\"heartbeats_after\":0,\"history_after\":8778000000063,\"names\":\"CwAvZGF0YS8wMDA3MgsAL2RhdGEvMDAwMTcLAC9kYXRhLzAwMDU0CwAvZGF0YS8wMDA1MwsAL2RhdGEvMDAwNTILAC9kYXRhLzAwMDUxCwAvZGF0YS8wMDAzMgsAL2RhdGEvMDAwNDkLAC9kYXRhLzAwMDQ4CwAvZGF0YS8wMDA0NwsAL2RhdGEvMDAwNDYLAC9kYXRhLzAwMDI0CwAvZGF0YS8wMDA0NAsAL2RhdGEvMDAwNDMLAC9kYXRhLzAwMDQyCwAvZGF0YS8wMDA0MQUAcHJvYmULAC9kYXRhLzAwMDI2CwAvZGF0YS8wMDAzOQsAL2RhdGEvMDAwMzgLAC9kYXRhLzAwMDM3CwAvZGF0YS8wMDAzNgsAL2RhdGEvMDAwMDgLAC9kYXRhLzAwMDM0CwAvZGF0YS8wMDAzMwsAL2RhdGEvMDAwMzELAC9kYXRhLzAwMDA2CwAvZGF0YS8wMDAyOQsAL2RhdGEvMDAwMjgLAC9kYXRhLzAwMDI3CwAvZGF0YS8wMDAyMwsAL2RhdGEvMDAwMjILAC9kYXRhLzAwMDIxCwAvZGF0YS8wMDAxMQsAL2RhdGEvMDAwMTkLAC9kYXRhLzAwMDE4CwAvZGF0YS8wMDAxNgsAL2RhdGEvMDAwMDcLAC9kYXRhLzAwMDE0CwAvZGF0YS8wMDAxMwsAL2RhdGEvMDAwMTILAC9kYXRhLzAwMDA5CwAvZGF0YS8wMDAwNAsAL2RhdGEvMDAwMDMLAC9kYXRhLzAwMDAyCwAvZGF0YS8wMDAwMQ==\",\"objects_after\":0,\"revision\":8778000000063,\"writes\":\"wogb4i0Y6k0/ZJLJ+wcAAD9kksn7BwEAOuWOOwEAAAB3G2yLfOXPiz4AAAAAAAAAFQAAAAAAAQAIWj1GAgAAAK1psS1FIzrUPQAAAAAAAAA9AAAAAAABAIaZ3l4BAAAA/lNJKnj/wqE8AAAAAAAAADwAAAAAAAEATjhVEgEAAACecFE7s1Z48jsAAAAAAAAAOwAAAAAAAQBqRoJwAQAAAH/Pn9WlkKR2OgAAAAAAAAA6AAAAAAABACH73S4BAAAAPwWVJ+oboq05AAAAAAAAACQAAAAAAAEAJoZKowIAAAC79TTgMzrezjgAAAAAAAAAOAAAAAAAAQBYdcPNAQAAAKw+fBVDpQiRNwAAAAAAAAA3AAAAAAABAPOCV8gBAAAAWjRtZCACxg82AAAAAAAAADYAAAAAAAEARAdnIwEAAAB+w6oT2XUhHjUAAAAAAAAANQAAAAAAAQDAd9DmAQAAAH75ubanaVzoNAAAAAAAAAAcAAAAAAABALuvwbYCAAAArcGx6haXiu0zAAAAAAAAADMAAAAAAAEAvD6DwgEAAAByyOKVbMJ5sjIAAAAAAAAAMgAAAAAAAQDMUfafAQAAAJdWy/wS8LsVMQAAAAAAAAAxAAAAAAABAE0OtMkBAAAA61MaK2fp4s8wAAAAAAAAADAAAAAAAAEAQwJC6wEAAADN+GRnye5sfi8AAAAAAAAAAgAAAAAAAgAAAAAABgAAADY+cZ885NUQLAAAAAAAAAAeAAAAAAABABindfwCAAAAx9Gx0rZEPl8rAAAAAAAAACsAAAAAAAEAqHx9/wEAAAAfGjiQYKf/bSoAAAAAAAAAKgAAAAAAAQC2Ur7aAQAAAMjXI9HjYg0eKQAAAAAAAAApAAAAAAABAJCBBSEBAAAAKAlhW1QPNQ8oAAAAAAAAACgAAAAAAAEAspxEBQEAAAA/GLQHQKhWiycAAAAAAAAADAAAAAAAAQDdjpOGAwAAAJ7JNKXcJAkdJgAAAAAAAAAmAAAAAAABAKEzc3kBAAAAPaJBmCW4S+olAAAAAAAAACUAAAAAAAEA6tvMoAEAAADfQb7Pd18atSMAAAAAAAAAIwAAAAAAAQALQ0CVAQAAAPFZSVHBduhQIgAAAAAAAAAKAAAAAAABALowGC8CAAAAVmpoqQ3kZGohAAAAAAAAACEAAAAAAAEA30Ke4AEAAACY+9QBsErd6SAAAAAAAAAAIAAAAAAAAQDC9Va+AQAAAMZXfYlCh0kOHwAAAAAAAAAfAAAAAAABAAWmXt8BAAAAzcuSZLTMufcdAAAAAAAAABsAAAAAAAEAPtmW9gIAAAC43z2OBrpVLRoAAAAAAAAAGgAAAAAAAQB+OwLoAQAAAGcp/6nTa7nJGQAAAAAAAAAZAAAAAAABAKOmy5gBAAAARCRkcxCxsigYAAAAAAAAAA8AAAAAAAEAagM/wgIAAABVqn0TXPniDhcAAAAAAAAAFwAAAAAAAQAFkViVAQAAABwRYRGNyf4JFgAAAAAAAAAWAAAAAAABAAaPtQkBAAAAGNw1yoxLn7AUAAAAAAAAABQAAAAAAAEA/zv7cQEAAADuoMeftidJphMAAAAAAAAACwAAAAAAAQCYQXA0AgAAAKxKGZNfj9mfEgAAAAAAAAASAAAAAAABANMl4lQBAAAApbEO2+vgFhURAAAAAAAAABEAAAAAAAEAU08QdwEAAAA5tYdPVzQe7hAAAAAAAAAAEAAAAAAAAQD0Y/S9AQAAAMPqASBdZj4YDQAAAAAAAAANAAAAAAABAF3TB0sBAAAAqUjTa84yDxsJAAAAAAAAAAgAAAAAAAEA62MsxgIAAAA11hrXSXZxegcAAAAAAAAABwAAAAAAAQA3QNz6AQAAAMGZojxhuF7nBgAAAAAAAAAGAAAAAAABAK6AfZkBAAAAdMaiadq7HAQFAAAAAAAAAAUAAAAAAAEAKR7+QwEAAAA=\"}"
        - {member: m1, reach: down, reason: connection refused}
      data:
        summary:
          server_version: 3.6.18
          term: 3
          last_term: 3
          last_index: 24
          commit: 24
          terms:
            - {term: 1, first: 1, last: 3}
            - {term: 2, first: 4, last: 23}
            - {term: 3, first: 24, last: 24}
          last_change: last change 2027-01-01 18:20 UTC (file time; copying can reset it)
          consistent_index: 24
          repair_loss: 0
        repair: {is_possible: yes}
      process: {is_running: false, age: none, is_connected: no}
      site: {free_bytes: 437080064}
      log:
        lines:
          - prober detected unhealthy status
          - " is starting a new election at term 2"
          - " lost leader 69d88a3f5ae88b6f at term 3"
          - lost TCP streaming connection with remote peer
        was_signalled: true
      commands:
        access: [{name: "--endpoints=", value: http://10.77.0.3:2379}]
        rejoin:
          - command: etcd-rescue rejoin /var/lib/etcd --endpoints=http://10.77.0.3:2379
            action: rejoin
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - {command: etcdctl compact --physical 17 --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl defrag --command-timeout=10m, place: {kind: here}}
          - {sentence: run the same defrag, place: {kind: member, name: m3}}
          - {command: etcdctl alarm disarm, place: {kind: here}}
      checked: [database, WAL, alarms, free space, configuration, certificates, other members,
                "etcd's log"]
      unchecked: []
    advice: {cause: cluster-split, next: [look, look, look, compare]}
    apply: members-answer
    prints: |
      m3 runs as a separate cluster, with the same cluster ID as m2.
      evidence  m3 lists only itself
                keeping this disk loses 45 keys: 44 under /data/ and 1 under probe;
                and changes to 1 key under /data/. Keeping m3 loses 13 keys under
                /data/; and changes to 1 key under /data/
      data      term 3, index 24; a repair would lose nothing on this disk
      also      etcd on m2 cannot start: this member was removed from its cluster.
      also      m2 has writes that its cluster lacks.
      note      only one history can be kept, so you have to choose
      next      on m1: etcd-rescue diagnose --json > m1.json
                on m3: etcd-rescue diagnose --json > m3.json
                here:  etcd-rescue diagnose /var/lib/etcd --endpoints=http://10.77.0.3:2379 --json > m2.json
                copy the files to this machine, then compare them:
                here:  etcd-rescue compare m1.json m3.json m2.json
  - diagnose: m1/2
    like: m2/2
    observed:
      self: {member: m1}
      others:
        - member: m3.2
          reach: has-leader
          cluster_id: 0xfb2a1dda88565b
          members: [m3]
          is_leader: true
          reads: yes
          cluster: {alarms: [], db_size: 90112, version: 3006, needs_login: no}
          revision: 8778000000063
          hash: {revision: 8778000000063, compact_revision: 8778000000062, hash: 1659569230}
          data:
            cluster_id: 0xfb2a1dda88565b
            member_id: 0x69613aab7e17b22b
            last_term: 87780001
            last_index: 77
            followers: [{id: 0x69613aab7e17b22b, match: 77, next: 78}]
            has_backend: true
            revision: 8778000000063
            keys: "{\"bumps\":[[62,8778000000062]],\"checksum\":3898378436,\"compacted\":8778000000063,\"complete_shards\":256,\"corrupt\":false,\"gap\":\"\",\"groups\":[\"/\",\"//data/\",\"/probe\"],\"heartbeats_after\":0,\"history_after\":8778000000063,\"names\":\"CwAvZGF0YS8wMDA3MgsAL2RhdGEvMDAwMTcLAC9kYXRhLzAwMDU0CwAvZGF0YS8wMDA1MwsAL2RhdGEvMDAwNTILAC9kYXRhLzAwMDUxCwAvZGF0YS8wMDAzMgsAL2RhdGEvMDAwNDkLAC9kYXRhLzAwMDQ4CwAvZGF0YS8wMDA0NwsAL2RhdGEvMDAwNDYLAC9kYXRhLzAwMDI0CwAvZGF0YS8wMDA0NAsAL2RhdGEvMDAwNDMLAC9kYXRhLzAwMDQyCwAvZGF0YS8wMDA0MQUAcHJvYmULAC9kYXRhLzAwMDI2CwAvZGF0YS8wMDAzOQsAL2RhdGEvMDAwMzgLAC9kYXRhLzAwMDM3CwAvZGF0YS8wMDAzNgsAL2RhdGEvMDAwMDgLAC9kYXRhLzAwMDM0CwAvZGF0YS8wMDAzMwsAL2RhdGEvMDAwMzELAC9kYXRhLzAwMDA2CwAvZGF0YS8wMDAyOQsAL2RhdGEvMDAwMjgLAC9kYXRhLzAwMDI3CwAvZGF0YS8wMDAyMwsAL2RhdGEvMDAwMjILAC9kYXRhLzAwMDIxCwAvZGF0YS8wMDAxMQsAL2RhdGEvMDAwMTkLAC9kYXRhLzAwMDE4CwAvZGF0YS8wMDAxNgsAL2RhdGEvMDAwMDcLAC9kYXRhLzAwMDE0CwAvZGF0YS8wMDAxMwsAL2RhdGEvMDAwMTILAC9kYXRhLzAwMDA5CwAvZGF0YS8wMDAwNAsAL2RhdGEvMDAwMDMLAC9kYXRhLzAwMDAyCwAvZGF0YS8wMDAwMQ==\",\"objects_after\":0,\"revision\":8778000000063,\"writes\":\"wogb4i0Y6k0/ZJLJ+wcAAD9kksn7BwEAOuWOOwEAAAB3G2yLfOXPiz4AAAAAAAAAFQAAAAAAAQAIWj1GAgAAAK1psS1FIzrUPQAAAAAAAAA9AAAAAAABAIaZ3l4BAAAA/lNJKnj/wqE8AAAAAAAAADwAAAAAAAEATjhVEgEAAACecFE7s1Z48jsAAAAAAAAAOwAAAAAAAQBqRoJwAQAAAH/Pn9WlkKR2OgAAAAAAAAA6AAAAAAABACH73S4BAAAAPwWVJ+oboq05AAAAAAAAACQAAAAAAAEAJoZKowIAAAC79TTgMzrezjgAAAAAAAAAOAAAAAAAAQBYdcPNAQAAAKw+fBVDpQiRNwAAAAAAAAA3AAAAAAABAPOCV8gBAAAAWjRtZCACxg82AAAAAAAAADYAAAAAAAEARAdnIwEAAAB+w6oT2XUhHjUAAAAAAAAANQAAAAAAAQDAd9DmAQAAAH75ubanaVzoNAAAAAAAAAAcAAAAAAABALuvwbYCAAAArcGx6haXiu0zAAAAAAAAADMAAAAAAAEAvD6DwgEAAAByyOKVbMJ5sjIAAAAAAAAAMgAAAAAAAQDMUfafAQAAAJdWy/wS8LsVMQAAAAAAAAAxAAAAAAABAE0OtMkBAAAA61MaK2fp4s8wAAAAAAAAADAAAAAAAAEAQwJC6wEAAADN+GRnye5sfi8AAAAAAAAAAgAAAAAAAgAAAAAABgAAADY+cZ885NUQLAAAAAAAAAAeAAAAAAABABindfwCAAAAx9Gx0rZEPl8rAAAAAAAAACsAAAAAAAEAqHx9/wEAAAAfGjiQYKf/bSoAAAAAAAAAKgAAAAAAAQC2Ur7aAQAAAMjXI9HjYg0eKQAAAAAAAAApAAAAAAABAJCBBSEBAAAAKAlhW1QPNQ8oAAAAAAAAACgAAAAAAAEAspxEBQEAAAA/GLQHQKhWiycAAAAAAAAADAAAAAAAAQDdjpOGAwAAAJ7JNKXcJAkdJgAAAAAAAAAmAAAAAAABAKEzc3kBAAAAPaJBmCW4S+olAAAAAAAAACUAAAAAAAEA6tvMoAEAAADfQb7Pd18atSMAAAAAAAAAIwAAAAAAAQALQ0CVAQAAAPFZSVHBduhQIgAAAAAAAAAKAAAAAAABALowGC8CAAAAVmpoqQ3kZGohAAAAAAAAACEAAAAAAAEA30Ke4AEAAACY+9QBsErd6SAAAAAAAAAAIAAAAAAAAQDC9Va+AQAAAMZXfYlCh0kOHwAAAAAAAAAfAAAAAAABAAWmXt8BAAAAzcuSZLTMufcdAAAAAAAAABsAAAAAAAEAPtmW9gIAAAC43z2OBrpVLRoAAAAAAAAAGgAAAAAAAQB+OwLoAQAAAGcp/6nTa7nJGQAAAAAAAAAZAAAAAAABAKOmy5gBAAAARCRkcxCxsigYAAAAAAAAAA8AAAAAAAEAagM/wgIAAABVqn0TXPniDhcAAAAAAAAAFwAAAAAAAQAFkViVAQAAABwRYRGNyf4JFgAAAAAAAAAWAAAAAAABAAaPtQkBAAAAGNw1yoxLn7AUAAAAAAAAABQAAAAAAAEA/zv7cQEAAADuoMeftidJphMAAAAAAAAACwAAAAAAAQCYQXA0AgAAAKxKGZNfj9mfEgAAAAAAAAASAAAAAAABANMl4lQBAAAApbEO2+vgFhURAAAAAAAAABEAAAAAAAEAU08QdwEAAAA5tYdPVzQe7hAAAAAAAAAAEAAAAAAAAQD0Y/S9AQAAAMPqASBdZj4YDQAAAAAAAAANAAAAAAABAF3TB0sBAAAAqUjTa84yDxsJAAAAAAAAAAgAAAAAAAEA62MsxgIAAAA11hrXSXZxegcAAAAAAAAABwAAAAAAAQA3QNz6AQAAAMGZojxhuF7nBgAAAAAAAAAGAAAAAAABAK6AfZkBAAAAdMaiadq7HAQFAAAAAAAAAAUAAAAAAAEAKR7+QwEAAAA=\"}"
        - {member: m2, reach: down, reason: connection refused}
      data:
        summary:
          member_id: 0x69d88a3f5ae88b6f
          member_name: m1
          peer_urls: [http://10.77.0.1:2380]
          partner_urls: [http://10.77.0.2:2380]
      configuration: {name: m1}
      site:
        advertised_peer_urls: [http://10.77.0.1:2380]
        listen_peer_urls: [http://10.77.0.1:2380]
        listens_on: {http://10.77.0.1:2380: yes}
      log:
        lines:
          - " is starting a new election at term 1"
          - prober detected unhealthy status
          - " lost leader 69d88a3f5ae88b6f at term 3"
          - lost TCP streaming connection with remote peer
      commands: {access: [], rejoin: [{command: etcd-rescue rejoin /var/lib/etcd, action: rejoin}]}
    advice: {cause: cluster-split, next: [look, look, look, compare]}
    apply: members-answer
    prints: |
      m3 runs as a separate cluster, with the same cluster ID as m1.
      evidence  m3 lists only itself
                keeping this disk loses 45 keys: 44 under /data/ and 1 under probe;
                and changes to 1 key under /data/. Keeping m3 loses 13 keys under
                /data/; and changes to 1 key under /data/
      data      term 3, index 24; a repair would lose nothing on this disk
      also      etcd on m1 cannot start: this member was removed from its cluster.
      also      m1 has writes that its cluster lacks.
      note      only one history can be kept, so you have to choose
      next      on m2: etcd-rescue diagnose --json > m2.json
                on m3: etcd-rescue diagnose --json > m3.json
                here:  etcd-rescue diagnose /var/lib/etcd --json > m1.json
                copy the files to this machine, then compare them:
                here:  etcd-rescue compare m2.json m3.json m1.json
  - diagnose: m3/4
    like: m3/3
    observed:
      data:
        summary:
          keys: "{\"auth\":[1,false],\"bumps\":[[62,8778000000062]],\"checksum\":3898378436,\"compacted\":8778000000062,\"complete_shards\":256,\"corrupt\":false,\"gap\":\"\",\"groups\":[\"/\",\"//data/\",\"/probe\"],\"heartbeats_after\":0,\"history_after\":8778000000062,\"names\":\"CwAvZGF0YS8wMDA3MgsAL2RhdGEvMDAwMTcLAC9kYXRhLzAwMDU0CwAvZGF0YS8wMDA1MwsAL2RhdGEvMDAwNTILAC9kYXRhLzAwMDUxCwAvZGF0YS8wMDAzMgsAL2RhdGEvMDAwNDkLAC9kYXRhLzAwMDQ4CwAvZGF0YS8wMDA0NwsAL2RhdGEvMDAwNDYLAC9kYXRhLzAwMDI0CwAvZGF0YS8wMDA0NAsAL2RhdGEvMDAwNDMLAC9kYXRhLzAwMDQyCwAvZGF0YS8wMDA0MQUAcHJvYmULAC9kYXRhLzAwMDI2CwAvZGF0YS8wMDAzOQsAL2RhdGEvMDAwMzgLAC9kYXRhLzAwMDM3CwAvZGF0YS8wMDAzNgsAL2RhdGEvMDAwMDgLAC9kYXRhLzAwMDM0CwAvZGF0YS8wMDAzMwsAL2RhdGEvMDAwMzELAC9kYXRhLzAwMDA2CwAvZGF0YS8wMDAyOQsAL2RhdGEvMDAwMjgLAC9kYXRhLzAwMDI3CwAvZGF0YS8wMDAyMwsAL2RhdGEvMDAwMjILAC9kYXRhLzAwMDIxCwAvZGF0YS8wMDAxMQsAL2RhdGEvMDAwMTkLAC9kYXRhLzAwMDE4CwAvZGF0YS8wMDAxNgsAL2RhdGEvMDAwMDcLAC9kYXRhLzAwMDE0CwAvZGF0YS8wMDAxMwsAL2RhdGEvMDAwMTILAC9kYXRhLzAwMDA5CwAvZGF0YS8wMDAwNAsAL2RhdGEvMDAwMDMLAC9kYXRhLzAwMDAyCwAvZGF0YS8wMDAwMQ==\",\"objects_after\":0,\"revision\":8778000000063,\"writes\":\"wogb4i0Y6k0/ZJLJ+wcAAD9kksn7BwEAOuWOOwEAAAB3G2yLfOXPiz4AAAAAAAAAFQAAAAAAAQAIWj1GAgAAAK1psS1FIzrUPQAAAAAAAAA9AAAAAAABAIaZ3l4BAAAA/lNJKnj/wqE8AAAAAAAAADwAAAAAAAEATjhVEgEAAACecFE7s1Z48jsAAAAAAAAAOwAAAAAAAQBqRoJwAQAAAH/Pn9WlkKR2OgAAAAAAAAA6AAAAAAABACH73S4BAAAAPwWVJ+oboq05AAAAAAAAACQAAAAAAAEAJoZKowIAAAC79TTgMzrezjgAAAAAAAAAOAAAAAAAAQBYdcPNAQAAAKw+fBVDpQiRNwAAAAAAAAA3AAAAAAABAPOCV8gBAAAAWjRtZCACxg82AAAAAAAAADYAAAAAAAEARAdnIwEAAAB+w6oT2XUhHjUAAAAAAAAANQAAAAAAAQDAd9DmAQAAAH75ubanaVzoNAAAAAAAAAAcAAAAAAABALuvwbYCAAAArcGx6haXiu0zAAAAAAAAADMAAAAAAAEAvD6DwgEAAAByyOKVbMJ5sjIAAAAAAAAAMgAAAAAAAQDMUfafAQAAAJdWy/wS8LsVMQAAAAAAAAAxAAAAAAABAE0OtMkBAAAA61MaK2fp4s8wAAAAAAAAADAAAAAAAAEAQwJC6wEAAADN+GRnye5sfi8AAAAAAAAAAgAAAAAAAgAAAAAABgAAADY+cZ885NUQLAAAAAAAAAAeAAAAAAABABindfwCAAAAx9Gx0rZEPl8rAAAAAAAAACsAAAAAAAEAqHx9/wEAAAAfGjiQYKf/bSoAAAAAAAAAKgAAAAAAAQC2Ur7aAQAAAMjXI9HjYg0eKQAAAAAAAAApAAAAAAABAJCBBSEBAAAAKAlhW1QPNQ8oAAAAAAAAACgAAAAAAAEAspxEBQEAAAA/GLQHQKhWiycAAAAAAAAADAAAAAAAAQDdjpOGAwAAAJ7JNKXcJAkdJgAAAAAAAAAmAAAAAAABAKEzc3kBAAAAPaJBmCW4S+olAAAAAAAAACUAAAAAAAEA6tvMoAEAAADfQb7Pd18atSMAAAAAAAAAIwAAAAAAAQALQ0CVAQAAAPFZSVHBduhQIgAAAAAAAAAKAAAAAAABALowGC8CAAAAVmpoqQ3kZGohAAAAAAAAACEAAAAAAAEA30Ke4AEAAACY+9QBsErd6SAAAAAAAAAAIAAAAAAAAQDC9Va+AQAAAMZXfYlCh0kOHwAAAAAAAAAfAAAAAAABAAWmXt8BAAAAzcuSZLTMufcdAAAAAAAAABsAAAAAAAEAPtmW9gIAAAC43z2OBrpVLRoAAAAAAAAAGgAAAAAAAQB+OwLoAQAAAGcp/6nTa7nJGQAAAAAAAAAZAAAAAAABAKOmy5gBAAAARCRkcxCxsigYAAAAAAAAAA8AAAAAAAEAagM/wgIAAABVqn0TXPniDhcAAAAAAAAAFwAAAAAAAQAFkViVAQAAABwRYRGNyf4JFgAAAAAAAAAWAAAAAAABAAaPtQkBAAAAGNw1yoxLn7AUAAAAAAAAABQAAAAAAAEA/zv7cQEAAADuoMeftidJphMAAAAAAAAACwAAAAAAAQCYQXA0AgAAAKxKGZNfj9mfEgAAAAAAAAASAAAAAAABANMl4lQBAAAApbEO2+vgFhURAAAAAAAAABEAAAAAAAEAU08QdwEAAAA5tYdPVzQe7hAAAAAAAAAAEAAAAAAAAQD0Y/S9AQAAAMPqASBdZj4YDQAAAAAAAAANAAAAAAABAF3TB0sBAAAAqUjTa84yDxsJAAAAAAAAAAgAAAAAAAEA62MsxgIAAAA11hrXSXZxegcAAAAAAAAABwAAAAAAAQA3QNz6AQAAAMGZojxhuF7nBgAAAAAAAAAGAAAAAAABAK6AfZkBAAAAdMaiadq7HAQFAAAAAAAAAAUAAAAAAAEAKR7+QwEAAAA=\"}"
      process: {age: 4}
    advice: {cause: healthy, next: [look]}
    apply: allowed
    prints: |
      etcd on m3 is healthy.
      cluster   m3 is the only member
      checked   the WAL confirms only the values of 46 recent revisions
      next      # since the rescue, the cluster has only 1 of 3 members; add the rest:
                etcd-rescue next /var/lib/etcd
  - diagnose: m2/3
    like: m2/2
    advice: {cause: cluster-split, next: [look, look, look, compare]}
    apply: members-answer
    prints: |
      m3 runs as a separate cluster, with the same cluster ID as m2.
      evidence  m3 lists only itself
                keeping this disk loses 45 keys: 44 under /data/ and 1 under probe;
                and changes to 1 key under /data/. Keeping m3 loses 13 keys under
                /data/; and changes to 1 key under /data/
      data      term 3, index 24; a repair would lose nothing on this disk
      also      etcd on m2 cannot start: this member was removed from its cluster.
      also      m2 has writes that its cluster lacks.
      note      only one history can be kept, so you have to choose
      next      on m1: etcd-rescue diagnose --json > m1.json
                on m3: etcd-rescue diagnose --json > m3.json
                here:  etcd-rescue diagnose /var/lib/etcd --endpoints=http://10.77.0.3:2379 --json > m2.json
                copy the files to this machine, then compare them:
                here:  etcd-rescue compare m1.json m3.json m2.json
  - compare: [m1/2, m3/4, m2/3]
    advice: {keep: m3, next: [compare, stop, confirm, stop, confirm, rejoin, rejoin, diagnose]}
    prints: |
      Only one of these histories can be kept, and you have to choose.

      choice    m3 (serving now)
                last change 2027-01-01 18:20 UTC (file time; copying can reset it)
                keeping m3 loses 13 keys under /data/; and changes to 1 key under
                /data/ (-v lists them)

      choice    m1 and m2
                last change 2027-01-01 18:20 UTC (file time; copying can reset it)
                keeping m1 loses 45 keys: 44 under /data/ and 1 under probe; and
                changes to 1 key under /data/ (-v lists them)
  - diagnose: m2/4
    like: m2
    observed:
      self:
        member: m2.3
        members: [m1.3, m3, m2.3]
        revision: 8778000000065
        hash: {revision: 8778000000065, compact_revision: 8778000000062, hash: 2076320736}
      others:
        - member: m1.3
          reach: has-leader
          cluster_id: 0xfb2a1dda88565b
          members: [m1.3, m3, m2.3]
          reads: yes
          revision: 8778000000065
          hash: {revision: 8778000000065, compact_revision: 8778000000062, hash: 2076320736}
        - member: m3
          reach: has-leader
          cluster_id: 0xfb2a1dda88565b
          members: [m1.3, m3, m2.3]
          is_leader: true
          reads: yes
          revision: 8778000000065
          hash: {revision: 8778000000065, compact_revision: 8778000000062, hash: 2076320736}
      data:
        size: 90112
        confirmed_values: the WAL confirms only the values of 1 recent revision
        summary:
          member_id: 0xef5bd8c1ed190c29
          cluster_version: 3.6.0
          term: 87780001
          last_term: 87780001
          last_index: 99
          commit: 98
          terms: [{term: 87780001, first: 95, last: 99}]
          entry_samples: {95-96: 1, 98-99: 1}
          origin: unknown
          last_change: last change 2027-01-01 18:20 UTC (file time; copying can reset it)
          consistent_index: 99
          revision: 8778000000065
          compact_revision: 8778000000062
          keys: none
          samples: {16-24/4: 1, 32-34/2: 1, 38-44/2: 1, 48-50/2: 1, 51-62: 1,
                    8778000000063-8778000000065: 1}
          bumps: [{from: 62, to: 8778000000062}]
          partner_urls: [http://10.77.0.1:2380, http://10.77.0.3:2380]
      process: {age: 7}
      site: {free_bytes: 372973568}
      log: {lines: ["etcdserver: request timed out"], was_signalled: true}
      commands:
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - command: etcdctl compact --physical 8778000000065 --command-timeout=10m
            place: {kind: here}
          - command: etcdctl defrag --endpoints=127.0.0.1:2379,http://10.77.0.1:2379,http://10.77.0.3:2379 --command-timeout=10m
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
