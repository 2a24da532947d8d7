about: The only copy of the newest writes has been renamed.
scene: outages/data-moved-aside
members:
  m1: {name: m1, peer_urls: [http://10.77.0.1:2380]}
  m2: {name: m2, peer_urls: [http://10.77.0.2:2380]}
  m3: {name: m3, peer_urls: [http://10.77.0.3:2380]}
  m1.2:
    id: 0x69d88a3f5ae88b6f
    name: m1
    peer_urls: [http://10.77.0.1:2380]
    client_urls: [http://10.77.0.1:2379]
  m3.2:
    id: 0x69613aab7e17b22b
    name: m3
    peer_urls: [http://10.77.0.3:2380]
    client_urls: [http://10.77.0.3:2379]
  m2.2:
    id: 0x79c4fb063b06262a
    name: m2
    peer_urls: [http://10.77.0.2:2380]
    client_urls: [http://10.77.0.2:2379]
  m3.3:
    id: 0xd7db683733055f67
    name: m3
    peer_urls: [http://10.77.0.3:2380]
    client_urls: [http://10.77.0.3:2379]
  m2.3:
    id: 0xddd807a8d4ce9a29
    name: m2
    peer_urls: [http://10.77.0.2:2380]
    client_urls: [http://10.77.0.2:2379]
commands:
  - diagnose: m1
    observed:
      self: {member: m1}
      others:
        - {member: m2, reach: unreachable, reason: no response within 2 s}
        - {member: m3, reach: unreachable, reason: unreachable from here}
      data: {state: empty, is_database_checked: true}
      copies:
        - data:
            label: /var/lib/etcd/member.bak
            cluster_id: 0xfb2a1dda88565b
            member_id: 0x69d88a3f5ae88b6f
            member_name: m1
            cluster_version: 3.5.0
            has_log: true
            is_log_intact: true
            term: 2
            last_term: 2
            last_index: 69
            commit: 68
            terms: [{term: 1, first: 1, last: 3}, {term: 2, first: 4, last: 69}]
            entry_samples: {5-8/3: 1, 12-36/4: 1, 38-54/2: 1, 55-69: 1}
            origin: bootstrap
            has_logged_writes: true
            last_change: last change 2027-01-01 18:04 UTC (file time; copying can reset it)
            has_backend: true
            consistent_index: 69
            revision: 62
            keys: "{\"auth\":[1,false],\"bumps\":[],\"checksum\":1647425727,\"compacted\":0,\"complete_shards\":256,\"corrupt\":false,\"gap\":\"\",\"groups\":[\"/\",\"//data/\",\"/probe\"],\"heartbeats_after\":0,\"history_after\":0,\"names\":\"CwAvZGF0YS8wMDAxNwsAL2RhdGEvMDAwNTQLAC9kYXRhLzAwMDUzCwAvZGF0YS8wMDA1MgsAL2RhdGEvMDAwNTELAC9kYXRhLzAwMDMyCwAvZGF0YS8wMDA0OQsAL2RhdGEvMDAwNDgLAC9kYXRhLzAwMDQ3CwAvZGF0YS8wMDA0NgsAL2RhdGEvMDAwMjQLAC9kYXRhLzAwMDQ0CwAvZGF0YS8wMDA0MwsAL2RhdGEvMDAwNDILAC9kYXRhLzAwMDQxBQBwcm9iZQsAL2RhdGEvMDAwMjYLAC9kYXRhLzAwMDM5CwAvZGF0YS8wMDAzOAsAL2RhdGEvMDAwMzcLAC9kYXRhLzAwMDM2CwAvZGF0YS8wMDAwOAsAL2RhdGEvMDAwMzQLAC9kYXRhLzAwMDMzCwAvZGF0YS8wMDAzMQsAL2RhdGEvMDAwMDYLAC9kYXRhLzAwMDI5CwAvZGF0YS8wMDAyOAsAL2RhdGEvMDAwMjcLAC9kYXRhLzAwMDIzCwAvZGF0YS8wMDAyMgsAL2RhdGEvMDAwMjELAC9kYXRhLzAwMDExCwAvZGF0YS8wMDAxOQsAL2RhdGEvMDAwMTgLAC9kYXRhLzAwMDE2CwAvZGF0YS8wMDAwNwsAL2RhdGEvMDAwMTQLAC9kYXRhLzAwMDEzCwAvZGF0YS8wMDAxMgsAL2RhdGEvMDAwMDkLAC9kYXRhLzAwMDA0CwAvZGF0YS8wMDAwMwsAL2RhdGEvMDAwMDILAC9kYXRhLzAwMDAx\",\"objects_after\":0,\"revision\":62,\"writes\":\"dxtsi3zlz4s+AAAAAAAAABUAAAAAAAEACFo9RgIAAACtabEtRSM61D0AAAAAAAAAPQAAAAAAAQCGmd5eAQAAAP5TSSp4/8KhPAAAAAAAAAA8AAAAAAABAE44VRIBAAAAnnBRO7NWePI7AAAAAAAAADsAAAAAAAEAakaCcAEAAAB/z5/VpZCkdjoAAAAAAAAAOgAAAAAAAQAh+90uAQAAAD8FlSfqG6KtOQAAAAAAAAAkAAAAAAABACaGSqMCAAAAu/U04DM63s44AAAAAAAAADgAAAAAAAEAWHXDzQEAAACsPnwVQ6UIkTcAAAAAAAAANwAAAAAAAQDzglfIAQAAAFo0bWQgAsYPNgAAAAAAAAA2AAAAAAABAEQHZyMBAAAAfsOqE9l1IR41AAAAAAAAADUAAAAAAAEAwHfQ5gEAAAB++bm2p2lc6DQAAAAAAAAAHAAAAAAAAQC7r8G2AgAAAK3BseoWl4rtMwAAAAAAAAAzAAAAAAABALw+g8IBAAAAcsjilWzCebIyAAAAAAAAADIAAAAAAAEAzFH2nwEAAACXVsv8EvC7FTEAAAAAAAAAMQAAAAAAAQBNDrTJAQAAAOtTGitn6eLPMAAAAAAAAAAwAAAAAAABAEMCQusBAAAAzfhkZ8nubH4vAAAAAAAAAAIAAAAAAAIAAAAAAAYAAADN+GRnye5sfi4AAAAAAAAAAgAAAAAAAgAAAAAABQAAAM34ZGfJ7mx+LQAAAAAAAAACAAAAAAACAAAAAAAEAAAANj5xnzzk1RAsAAAAAAAAAB4AAAAAAAEAGKd1/AIAAADH0bHStkQ+XysAAAAAAAAAKwAAAAAAAQCofH3/AQAAAB8aOJBgp/9tKgAAAAAAAAAqAAAAAAABALZSvtoBAAAAyNcj0eNiDR4pAAAAAAAAACkAAAAAAAEAkIEFIQEAAAAoCWFbVA81DygAAAAAAAAAKAAAAAAAAQCynEQFAQAAAD8YtAdAqFaLJwAAAAAAAAAMAAAAAAABAN2Ok4YDAAAAnsk0pdwkCR0mAAAAAAAAACYAAAAAAAEAoTNzeQEAAAA9okGYJbhL6iUAAAAAAAAAJQAAAAAAAQDq28ygAQAAAD8FlSfqG6KtJAAAAAAAAAAkAAAAAAABABqLtFIBAAAA30G+z3dfGrUjAAAAAAAAACMAAAAAAAEAC0NAlQEAAADxWUlRwXboUCIAAAAAAAAACgAAAAAAAQC6MBgvAgAAAFZqaKkN5GRqIQAAAAAAAAAhAAAAAAABAN9CnuABAAAAmPvUAbBK3ekgAAAAAAAAACAAAAAAAAEAwvVWvgEAAADGV32JQodJDh8AAAAAAAAAHwAAAAAAAQAFpl7fAQAAADY+cZ885NUQHgAAAAAAAAAeAAAAAAABABKqwqMBAAAAzcuSZLTMufcdAAAAAAAAABsAAAAAAAEAPtmW9gIAAAB++bm2p2lc6BwAAAAAAAAAHAAAAAAAAQAEx+XNAQAAAM3LkmS0zLn3GwAAAAAAAAAbAAAAAAABAJc+S2kBAAAAuN89jga6VS0aAAAAAAAAABoAAAAAAAEAfjsC6AEAAABnKf+p02u5yRkAAAAAAAAAGQAAAAAAAQCjpsuYAQAAAEQkZHMQsbIoGAAAAAAAAAAPAAAAAAABAGoDP8ICAAAAVap9E1z54g4XAAAAAAAAABcAAAAAAAEABZFYlQEAAAAcEWERjcn+CRYAAAAAAAAAFgAAAAAAAQAGj7UJAQAAAHcbbIt85c+LFQAAAAAAAAAVAAAAAAABAKTC0eoBAAAAGNw1yoxLn7AUAAAAAAAAABQAAAAAAAEA/zv7cQEAAADuoMeftidJphMAAAAAAAAACwAAAAAAAQCYQXA0AgAAAKxKGZNfj9mfEgAAAAAAAAASAAAAAAABANMl4lQBAAAApbEO2+vgFhURAAAAAAAAABEAAAAAAAEAU08QdwEAAAA5tYdPVzQe7hAAAAAAAAAAEAAAAAAAAQD0Y/S9AQAAAEQkZHMQsbIoDwAAAAAAAAAPAAAAAAABAN7VFsgBAAAAPxi0B0CoVosOAAAAAAAAAAwAAAAAAAEAgsrGHQIAAADD6gEgXWY+GA0AAAAAAAAADQAAAAAAAQBd0wdLAQAAAD8YtAdAqFaLDAAAAAAAAAAMAAAAAAABAGBcd+cBAAAA7qDHn7YnSaYLAAAAAAAAAAsAAAAAAAEAuAdCXAEAAADxWUlRwXboUAoAAAAAAAAACgAAAAAAAQCK5S+qAQAAAKlI02vOMg8bCQAAAAAAAAAIAAAAAAABAOtjLMYCAAAAqUjTa84yDxsIAAAAAAAAAAgAAAAAAAEAojLWaQEAAAA11hrXSXZxegcAAAAAAAAABwAAAAAAAQA3QNz6AQAAAMGZojxhuF7nBgAAAAAAAAAGAAAAAAABAK6AfZkBAAAAdMaiadq7HAQFAAAAAAAAAAUAAAAAAAEAKR7+QwEAAADN+GRnye5sfgQAAAAAAAAAAgAAAAAAAgAAAAAAAwAAAM34ZGfJ7mx+AwAAAAAAAAACAAAAAAACAAAAAAACAAAAzfhkZ8nubH4CAAAAAAAAAAIAAAAAAAIAAAAAAAEAAAA=\"}"
            samples: {4-32/4: 1, 34-46/2: 1, 47-62: 1}
            peer_urls: [http://10.77.0.1:2380]
            partner_urls: [http://10.77.0.3:2380, http://10.77.0.2:2380]
          path: /var/lib/etcd/member.bak
          put_back:
            - {command: mv /var/lib/etcd/member /var/lib/etcd/member.replaced}
            - {command: mv -T /var/lib/etcd/member.bak /var/lib/etcd/member}
      search: {copies: [/var/lib/etcd/member.bak], addresses: [10.77.0.1]}
      process: {is_connected: no}
      configuration: {name: m1, file: /etc/systemd/system/etcd.service, version: 3005,
                      quota: 2147483648}
      log:
        command: tail -n 50 /var/log/etcd.log
        last_fatal: "discovery failed: cannot fetch cluster info from peer urls: could not retrieve cluster information from the given URLs"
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
      checked: [database, WAL, alarms, free space, configuration, certificates, other members,
                "etcd's log"]
    advice: {cause: better-copy, next: [stop, confirm, diagnose]}
    apply: allowed
    prints: |
      m1 has better data in a directory that was set aside.
      evidence  keeping /var/lib/etcd/member.bak loses nothing. Keeping the current
                data loses 45 keys: 44 under /data/ and 1 under probe; the last fatal
                log line: discovery failed: cannot fetch cluster info from peer urls:
                could not retrieve cluster information from the given URLs
      cluster   m2: no response within 2 s; m3: unreachable from here
      also      etcd on m1 has no data.
      next      systemctl stop etcd  # stop etcd
                etcd-rescue diagnose /var/lib/etcd --expect stopped && mv /var/lib/etcd/member /var/lib/etcd/member.replaced && mv -T /var/lib/etcd/member.bak /var/lib/etcd/member
                etcd-rescue diagnose /var/lib/etcd
  - diagnose: m1/2
    like: m1
    observed:
      self: {member: m1.2}
      others:
        - {member: m3.2, reach: unreachable, reason: no response within 2 s}
        - {member: m2.2, reach: unreachable, reason: no response within 2 s}
      data:
        state: present
        cluster_id: 0xfb2a1dda88565b
        version: 3005
        oldest_version: 3005
        size: 69632
        has_current_members: true
        confirmed_values: the WAL confirms all values
        summary:
          label: /var/lib/etcd
          cluster_id: 0xfb2a1dda88565b
          member_id: 0x69d88a3f5ae88b6f
          member_name: m1
          cluster_version: 3.5.0
          has_log: true
          is_log_intact: true
          term: 2
          last_term: 2
          last_index: 69
          commit: 68
          terms: [{term: 1, first: 1, last: 3}, {term: 2, first: 4, last: 69}]
          entry_samples: {5-8/3: 1, 12-36/4: 1, 38-54/2: 1, 55-69: 1}
          origin: bootstrap
          has_logged_writes: true
          last_change: last change 2027-01-01 18:04 UTC (file time; copying can reset it)
          has_backend: true
          consistent_index: 69
          revision: 62
          samples: {4-32/4: 1, 34-46/2: 1, 47-62: 1}
          repair_loss: 0
          peer_urls: [http://10.77.0.1:2380]
          partner_urls: [http://10.77.0.3:2380, http://10.77.0.2:2380]
        repair: {is_possible: yes}
      copies:
        - data:
            label: /var/lib/etcd/member.replaced
            last_change: last change 2027-01-01 18:04 UTC (file time; copying can reset it)
            has_backend: true
            revision: 1
            damage:
              - "log-missing: read the WAL: no WAL files (*.wal) found in member/wal"
              - "the database's \"key\" bucket, which holds all keys, is missing"
          path: /var/lib/etcd/member.replaced
          is_given_up: true
          put_back:
            - {command: mv /var/lib/etcd/member /var/lib/etcd/member.replaced-2}
            - {command: mv -T /var/lib/etcd/member.replaced /var/lib/etcd/member}
      search: {copies: [], addresses: []}
      log:
        last_fatal: ""
        last_before_exit: "failed to get cluster response: Get \"http://10.77.0.2:2380/members\": dial tcp 10.77.0.2:2380: i/o timeout"
        keeps_restarting: true
      commands:
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - {command: etcdctl compact --physical 62 --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl defrag --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl alarm disarm, place: {kind: here}}
    advice: {cause: quorum-lost, next: [apply]}
    apply: allowed
    prints: |
      etcd on m1 is not running, and would have no quorum if it were started.
      evidence  1 of 3 voting members is available, and quorum requires 2; the last
                log line: failed to get cluster response: Get
                "http://10.77.0.2:2380/members": dial tcp 10.77.0.2:2380: i/o timeout
      cluster   m2 and m3: no response within 2 s
      data      term 2, index 69; a repair would lose nothing on this disk
      note      if m2 and m3 can be started, do that instead; if they are running,
                check the network
      question  are m2 and m3 switched off, or lost for good?
      next      etcd-rescue apply /var/lib/etcd
  - diagnose: m3
    like: m1/2
    observed:
      self:
        member: m3.3
        reach: has-leader
        cluster_id: 0xfb2a1dda88565b
        members: [m1.2, m3.3, m2.3]
        reads: yes
        revision: 8778000000067
        hash: {revision: 8778000000067, compact_revision: 8778000000062, hash: 3232328778}
      others:
        - member: m1.2
          reach: has-leader
          cluster_id: 0xfb2a1dda88565b
          members: [m1.2, m3.3, m2.3]
          is_leader: true
          reads: yes
          revision: 8778000000067
          hash: {revision: 8778000000067, compact_revision: 8778000000062, hash: 3232328778}
        - member: m2.3
          reach: has-leader
          cluster_id: 0xfb2a1dda88565b
          members: [m1.2, m3.3, m2.3]
          reads: yes
          revision: 8778000000067
          hash: {revision: 8778000000067, compact_revision: 8778000000062, hash: 3232328778}
      data:
        size: 77824
        confirmed_values: the WAL confirms only the values of 1 recent revision
        summary:
          member_id: 0xd7db683733055f67
          member_name: m3
          term: 87780001
          last_term: 87780001
          last_index: 98
          commit: 97
          terms: [{term: 87780001, first: 94, last: 98}]
          entry_samples: {94-95: 1, 97-98: 1}
          origin: unknown
          last_change: last change 2027-01-01 18:05 UTC (file time; copying can reset it)
          consistent_index: 98
          revision: 8778000000067
          compact_revision: 8778000000062
          samples: {16-24/4: 1, 32-38/6: 1, 40-44/2: 1, 48-52/2: 1, 53-62: 1,
                    8778000000063-8778000000067: 1}
          bumps: [{from: 62, to: 8778000000062}]
          repair_loss: none
          peer_urls: [http://10.77.0.3:2380]
          partner_urls: [http://10.77.0.1:2380, http://10.77.0.2:2380]
        repair: {is_possible: unknown}
      copies: []
      process: {is_running: true, age: 9, is_connected: yes}
      configuration: {name: m3}
      site:
        quota: 2147483648
        free_bytes: 437018624
        max_learners: 1
        advertised_peer_urls: [http://10.77.0.3:2380]
        listen_peer_urls: [http://10.77.0.3:2380]
        listens_on: {http://10.77.0.3:2380: yes}
      log:
        last_fatal: "discovery failed: error validating peerURLs {ClusterID:fb2a1dda88565b Members:[&{ID:69d88a3f5ae88b6f RaftAttributes:{PeerURLs:[http://10.77.0.1:2380] IsLearner:false} Attributes:{Name:m1 ClientURLs:[http://10.77.0.1:2379]}} &{ID:ddd807a8d4ce9a29 RaftAttributes:{PeerURLs:[http://10.77.0.2:2380] IsLea"
        last_before_exit: ""
        keeps_restarting: false
      commands:
        etcdctl_of_leader: etcdctl
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - command: etcdctl compact --physical 8778000000067 --command-timeout=10m
            place: {kind: here}
          - command: etcdctl defrag --endpoints=127.0.0.1:2379,http://10.77.0.1:2379,http://10.77.0.2:2379 --command-timeout=10m
            place: {kind: here}
          - {command: etcdctl alarm disarm, place: {kind: here}}
      checked: [database, WAL, alarms, free space, configuration, certificates, other members,
                reads, hashes, "etcd's log"]
    advice: {cause: healthy, next: [nothing]}
    apply: in-use
    prints: |
      etcd on m3 is healthy.
      cluster   m1 and m2 are running and have a leader
      checked   hash compared with m1 and m2; the WAL confirms only the values of 1
                recent revision
      next      nothing to do
