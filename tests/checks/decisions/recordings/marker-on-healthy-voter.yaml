about: The marker of an interrupted rejoin is left on a healthy voter, which needs no recovery.
scene: outages/marker-on-healthy-voter
members:
  m1:
    id: 0x69d88a3f5ae88b6f
    name: m1
    peer_urls: [http://10.77.0.1:2380]
    client_urls: [http://10.77.0.1:2379]
  m3:
    id: 0x69613aab7e17b22b
    name: m3
    peer_urls: [http://10.77.0.3:2380]
    client_urls: [http://10.77.0.3:2379]
  m2:
    id: 0x79c4fb063b06262a
    name: m2
    peer_urls: [http://10.77.0.2:2380]
    client_urls: [http://10.77.0.2:2379]
  m2.2:
    id: 0xf22278f777de9d49
    name: m2
    peer_urls: [http://10.77.0.2:2380]
    client_urls: [http://10.77.0.2:2379]
  m3.2: {name: m3, peer_urls: [http://10.77.0.3:2380]}
  m3.3: {id: 0x69613aab7e17b22b, name: m3, peer_urls: [http://10.77.0.3:2380]}
  m1.2: {id: 0x69d88a3f5ae88b6f, name: m1, peer_urls: [http://10.77.0.1:2380]}
  m2.3: {id: 0x79c4fb063b06262a, name: m2, peer_urls: [http://10.77.0.2:2380]}
commands:
  - diagnose: m1
    observed:
      self: {member: m1, reach: no-leader, cluster_id: 0xfb2a1dda88565b, members: [m3, m1, m2]}
      others:
        - {member: m3, reach: unreachable, reason: no response within 2 s}
        - {member: m2, reach: unreachable, reason: no response within 2 s}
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
          member_id: 0x69d88a3f5ae88b6f
          member_name: m1
          cluster_version: 3.6.0
          has_log: true
          is_log_intact: true
          term: 3
          last_term: 3
          last_index: 71
          commit: 70
          terms:
            - {term: 1, first: 1, last: 3}
            - {term: 2, first: 4, last: 11}
            - {term: 3, first: 12, last: 71}
          entry_samples: {5-8/3: 1, 13-16/3: 1, 20-40/4: 1, 42-56/2: 1, 57-71: 1}
          origin: bootstrap
          has_logged_writes: true
          last_change: last change 2027-01-01 18:06 UTC (file time; copying can reset it)
          has_backend: true
          consistent_index: 70
          revision: 62
          samples: {4-32/4: 1, 34-46/2: 1, 47-62: 1}
          unapplied_writes: 1
          repair_loss: 0
          peer_urls: [http://10.77.0.1:2380]
          partner_urls: [http://10.77.0.3:2380, http://10.77.0.2:2380]
        repair: {is_possible: yes}
      process: {is_running: true, age: 5}
      configuration: {name: m1, file: /etc/systemd/system/etcd.service, version: 3006,
                      quota: 2147483648}
      log:
        command: tail -n 50 /var/log/etcd.log
        lines:
          - lost TCP streaming connection with remote peer
          - " lost leader 69d88a3f5ae88b6f at term 3"
          - prober detected unhealthy status
          - " is starting a new election at term 3"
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
          - {command: etcdctl compact --physical 62 --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl defrag --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl alarm disarm, place: {kind: here}}
      checked: [database, WAL, alarms, free space, configuration, certificates, other members,
                "etcd's log"]
    advice: {cause: quorum-lost, next: [apply]}
    apply: allowed
    prints: |
      etcd on m1 has lost quorum.
      evidence  1 of 3 voting members is available, and quorum requires 2 (etcd logs
                "is starting a new election at term 3")
      cluster   m2 and m3: no response within 2 s
      data      term 3, index 71; a repair would lose nothing on this disk
      note      if m2 and m3 can be started, do that instead; if they are running,
                check the network
      question  are m2 and m3 switched off, or lost for good?
      next      etcd-rescue apply /var/lib/etcd
  - diagnose: m2
    like: m1
    observed:
      self:
        member: m2.2
        reach: has-leader
        members: [m1, m2.2]
        reads: yes
        revision: 8778000000097
        hash: {revision: 8778000000097, compact_revision: 8778000000062, hash: 2125727797}
      others:
        - member: m1
          reach: has-leader
          cluster_id: 0xfb2a1dda88565b
          members: [m1, m2.2]
          is_leader: true
          reads: yes
          revision: 8778000000097
          hash: {revision: 8778000000097, compact_revision: 8778000000062, hash: 2125727797}
        - {member: m3.2, reach: unreachable, reason: no response within 2 s}
      data:
        size: 90112
        confirmed_values: the WAL confirms only the values of 32 recent revisions
        summary:
          member_id: 0xf22278f777de9d49
          member_name: m2
          term: 87780001
          last_term: 87780001
          last_index: 116
          commit: 115
          terms: [{term: 87780001, first: 83, last: 116}]
          entry_samples: {83-84: 1, 86-100/2: 1, 101-116: 1}
          origin: unknown
          consistent_index: 116
          revision: 8778000000097
          compact_revision: 8778000000062
          samples: {16-40/8: 1, 44-60/4: 1, 8778000000064-8778000000082/2: 1,
                    8778000000083-8778000000097: 1}
          bumps: [{from: 62, to: 8778000000062}]
          unapplied_writes: 0
          repair_loss: none
          peer_urls: [http://10.77.0.2:2380]
          partner_urls: [http://10.77.0.1:2380]
        repair: {is_possible: unknown}
      access: {rejoin_markers: [/var/lib/etcd/before-rejoin-1/unfinished]}
      process: {age: 9, is_connected: yes}
      configuration: {name: m2}
      site:
        quota: 2147483648
        free_bytes: 372961280
        max_learners: 1
        advertised_peer_urls: [http://10.77.0.2:2380]
        listen_peer_urls: [http://10.77.0.2:2380]
        listens_on: {http://10.77.0.2:2380: yes}
      log: {lines: ["etcdserver: request timed out"]}
      commands:
        etcdctl_of_leader: etcdctl
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - command: etcdctl compact --physical 8778000000097 --command-timeout=10m
            place: {kind: here}
          - command: etcdctl defrag --endpoints=127.0.0.1:2379,http://10.77.0.1:2379 --command-timeout=10m
            place: {kind: here}
          - {command: etcdctl alarm disarm, place: {kind: here}}
      checked: [database, WAL, alarms, free space, configuration, certificates, other members,
                reads, hashes, "etcd's log"]
    advice: {cause: healthy, next: [nothing]}
    apply: in-use
    prints: |
      etcd on m2 is healthy.
      cluster   m1 is running and has a leader
      checked   hash compared with m1; the WAL confirms only the values of 32 recent
                revisions
      note      an earlier rejoin has left its marker file, which can be removed:
                rm /var/lib/etcd/before-rejoin-1/unfinished
      next      nothing to do
  - diagnose: m3
    like: m1
    observed:
      self: {member: m3.3, reach: not-probed, cluster_id: 0, members: []}
      others:
        - member: m1.2
          reach: has-leader
          cluster_id: 0xfb2a1dda88565b
          members: [m1, m2.2]
          is_leader: true
          reads: yes
          cluster: {alarms: [], db_size: 90112, version: 3006, needs_login: no}
          revision: 8778000000099
          hash: {revision: 8778000000099, compact_revision: 8778000000062, hash: 3879093711}
          data:
            cluster_id: 0xfb2a1dda88565b
            member_id: 0x69d88a3f5ae88b6f
            last_term: 87780001
            last_index: 118
            followers:
              - {id: 0x69d88a3f5ae88b6f, match: 118, next: 119}
              - {id: 0xf22278f777de9d49, match: 118, next: 119}
            has_backend: true
            revision: 8778000000099
            keys: "{\"bumps\":[[62,8778000000062]],\"checksum\":862106996,\"compacted\":8778000000099,\"complete_shards\":256,\"corrupt\":false,\"gap\":\"\",\"groups\":[\"/\",\"//data/\",\"/probe\"],\"heartbeats_after\":0,\"history_after\":8778000000099,\"names\":\"CwAvZGF0YS8wMDA5MgsAL2RhdGEvMDAwOTELAC9kYXRhLzAwMDkwCwAvZGF0YS8wMDA4OQsAL2RhdGEvMDAwODYLAC9kYXRhLzAwMDg3CwAvZGF0YS8wMDA4NQsAL2RhdGEvMDAwODQLAC9kYXRhLzAwMDEyCwAvZGF0YS8wMDA4MgsAL2RhdGEvMDAwODELAC9kYXRhLzAwMDgwCwAvZGF0YS8wMDA3OQsAL2RhdGEvMDAwNjELAC9kYXRhLzAwMDc3CwAvZGF0YS8wMDA3NgsAL2RhdGEvMDAwNzULAC9kYXRhLzAwMDc0CwAvZGF0YS8wMDA1MgsAL2RhdGEvMDAwNzILAC9kYXRhLzAwMDcxCwAvZGF0YS8wMDA3MAsAL2RhdGEvMDAwNjkLAC9kYXRhLzAwMDU3CwAvZGF0YS8wMDA2NwsAL2RhdGEvMDAwNjYLAC9kYXRhLzAwMDY1CwAvZGF0YS8wMDA2NAsAL2RhdGEvMDAwMjILAC9kYXRhLzAwMDYyCwAvZGF0YS8wMDA2MAsAL2RhdGEvMDAwNTkLAC9kYXRhLzAwMDU4CwAvZGF0YS8wMDA1NgsAL2RhdGEvMDAwMTcLAC9kYXRhLzAwMDU0CwAvZGF0YS8wMDA1MwsAL2RhdGEvMDAwNTELAC9kYXRhLzAwMDMyCwAvZGF0YS8wMDA0OQsAL2RhdGEvMDAwNDgLAC9kYXRhLzAwMDQ3CwAvZGF0YS8wMDA0NgsAL2RhdGEvMDAwMjQLAC9kYXRhLzAwMDQ0CwAvZGF0YS8wMDA0MwsAL2RhdGEvMDAwNDILAC9kYXRhLzAwMDQxBQBwcm9iZQsAL2RhdGEvMDAwMjYLAC9kYXRhLzAwMDM5CwAvZGF0YS8wMDAzOAsAL2RhdGEvMDAwMzcLAC9kYXRhLzAwMDM2CwAvZGF0YS8wMDAwOAsAL2RhdGEvMDAwMzQLAC9kYXRhLzAwMDMzCwAvZGF0YS8wMDAzMQsAL2RhdGEvMDAwMDYLAC9kYXRhLzAwMDI5CwAvZGF0YS8wMDAyOAsAL2RhdGEvMDAwMjcLAC9kYXRhLzAwMDIzCwAvZGF0YS8wMDAyMQsAL2RhdGEvMDAwMTELAC9kYXRhLzAwMDE5CwAvZGF0YS8wMDAxOAsAL2RhdGEvMDAwMTYLAC9kYXRhLzAwMDA3CwAvZGF0YS8wMDAxNAsAL2RhdGEvMDAwMTMLAC9kYXRhLzAwMDA5CwAvZGF0YS8wMDAwNAsAL2RhdGEvMDAwMDMLAC9kYXRhLzAwMDAyCwAvZGF0YS8wMDAwMQ==\",\"objects_after\":0,\"revision\":8778000000099,\"writes\":\"wghtlhYcyotjZJLJ+wcAAGNkksn7BwEAtjwkcQEAAACCYaRw1Kw0dmJkksn7BwAAYmSSyfsHAQAxbQxzAQAAAAja2+sXugP0YWSSyfsHAABhZJLJ+wcBAJ/BXQgBAAAAhjWhj/qjmNFgZJLJ+wcAAGBkksn7BwEAwGEglwEAAABbLfRTMbpiq19kksn7BwAAXWSSyfsHAQCr560hAgAAAPfa51ZBsU9ZXmSSyfsHAABeZJLJ+wcBABbWu4wBAAAAndoq/eE3w+dcZJLJ+wcAAFxkksn7BwEAAlWj/QEAAACPWhw9GX+O9ltkksn7BwAAW2SSyfsHAQDips+GAQAAADm1h09XNB7uWmSSyfsHAAAQAAAAAAABAMY1CbICAAAAqLxrDrJJNDBZZJLJ+wcAAFlkksn7BwEAYgYs2gEAAACg74ltCgNMxVhkksn7BwAAWGSSyfsHAQAxx3a0AQAAACmM6qZYHibBV2SSyfsHAABXZJLJ+wcBAESkbfYBAAAA1dUkrOIALVlWZJLJ+wcAAFZkksn7BwEA6p0ytwEAAACCn0rp1IOoilVkksn7BwAARGSSyfsHAQCNUdiCAgAAAOxnMeWjaqbNVGSSyfsHAABUZJLJ+wcBALHSfAIBAAAAaIqXRXD957ZTZJLJ+wcAAFNkksn7BwEALtmVnQEAAABN8OQaVGLF9lJkksn7BwAAUmSSyfsHAQCval48AQAAAMvzqaACTZD5UWSSyfsHAABRZJLJ+wcBAAAdElcBAAAAnnBRO7NWePJQZJLJ+wcAADsAAAAAAAEACa69cgIAAADCiBviLRjqTU9kksn7BwAAT2SSyfsHAQAYkOlLAQAAAJZCzWwPKCo+TmSSyfsHAABOZJLJ+wcBAOuE6aoBAAAA83i4jOo4oGBNZJLJ+wcAAE1kksn7BwEAQSysIgEAAACWwlRDE/pEsExkksn7BwAATGSSyfsHAQA0eksGAQAAACpO7PPnPE/uS2SSyfsHAABAZJLJ+wcBALjKCBICAAAAEGLpNcYwnGVKZJLJ+wcAAEpkksn7BwEAq2i+swEAAADOaXrtuPVPYUlkksn7BwAASWSSyfsHAQB5D9+/AQAAADMSx4/F6GexSGSSyfsHAABIZJLJ+wcBAOpPuxYBAAAAcycdF/htmdtHZJLJ+wcAAEdkksn7BwEAhIukowEAAAC43z2OBrpVLUZkksn7BwAAGgAAAAAAAQCDmwWeAgAAAKeCwu+0Gwx4RWSSyfsHAABFZJLJ+wcBALQ1kIoBAAAAiyL6VbzxdVlDZJLJ+wcAAENkksn7BwEALPD6cQEAAABmdNDKLEvUcEJkksn7BwAAQmSSyfsHAQBr0YOpAQAAAPmv0qNa7eMjQWSSyfsHAABBZJLJ+wcBAM3VfdoBAAAAF5Tnb137xQg/ZJLJ+wcAAD9kksn7BwEAIQcH2QEAAAB3G2yLfOXPiz4AAAAAAAAAFQAAAAAAAQAIWj1GAgAAAK1psS1FIzrUPQAAAAAAAAA9AAAAAAABAIaZ3l4BAAAA/lNJKnj/wqE8AAAAAAAAADwAAAAAAAEATjhVEgEAAAB/z5/VpZCkdjoAAAAAAAAAOgAAAAAAAQAh+90uAQAAAD8FlSfqG6KtOQAAAAAAAAAkAAAAAAABACaGSqMCAAAAu/U04DM63s44AAAAAAAAADgAAAAAAAEAWHXDzQEAAACsPnwVQ6UIkTcAAAAAAAAANwAAAAAAAQDzglfIAQAAAFo0bWQgAsYPNgAAAAAAAAA2AAAAAAABAEQHZyMBAAAAfsOqE9l1IR41AAAAAAAAADUAAAAAAAEAwHfQ5gEAAAB++bm2p2lc6DQAAAAAAAAAHAAAAAAAAQC7r8G2AgAAAK3BseoWl4rtMwAAAAAAAAAzAAAAAAABALw+g8IBAAAAcsjilWzCebIyAAAAAAAAADIAAAAAAAEAzFH2nwEAAACXVsv8EvC7FTEAAAAAAAAAMQAAAAAAAQBNDrTJAQAAAOtTGitn6eLPMAAAAAAAAAAwAAAAAAABAEMCQusBAAAAzfhkZ8nubH4vAAAAAAAAAAIAAAAAAAIAAAAAAAYAAAA2PnGfPOTVECwAAAAAAAAAHgAAAAAAAQAYp3X8AgAAAMfRsdK2RD5fKwAAAAAAAAArAAAAAAABAKh8ff8BAAAAHxo4kGCn/20qAAAAAAAAACoAAAAAAAEAtlK+2gEAAADI1yPR42INHikAAAAAAAAAKQAAAAAAAQCQgQUhAQAAACgJYVtUDzUPKAAAAAAAAAAoAAAAAAABALKcRAUBAAAAPxi0B0CoVosnAAAAAAAAAAwAAAAAAAEA3Y6ThgMAAACeyTSl3CQJHSYAAAAAAAAAJgAAAAAAAQChM3N5AQAAAD2iQZgluEvqJQAAAAAAAAAlAAAAAAABAOrbzKABAAAA30G+z3dfGrUjAAAAAAAAACMAAAAAAAEAC0NAlQEAAADxWUlRwXboUCIAAAAAAAAACgAAAAAAAQC6MBgvAgAAAFZqaKkN5GRqIQAAAAAAAAAhAAAAAAABAN9CnuABAAAAmPvUAbBK3ekgAAAAAAAAACAAAAAAAAEAwvVWvgEAAADGV32JQodJDh8AAAAAAAAAHwAAAAAAAQAFpl7fAQAAAM3LkmS0zLn3HQAAAAAAAAAbAAAAAAABAD7ZlvYCAAAAZyn/qdNruckZAAAAAAAAABkAAAAAAAEAo6bLmAEAAABEJGRzELGyKBgAAAAAAAAADwAAAAAAAQBqAz/CAgAAAFWqfRNc+eIOFwAAAAAAAAAXAAAAAAABAAWRWJUBAAAAHBFhEY3J/gkWAAAAAAAAABYAAAAAAAEABo+1CQEAAAAY3DXKjEufsBQAAAAAAAAAFAAAAAAAAQD/O/txAQAAAO6gx5+2J0mmEwAAAAAAAAALAAAAAAABAJhBcDQCAAAArEoZk1+P2Z8SAAAAAAAAABIAAAAAAAEA0yXiVAEAAAClsQ7b6+AWFREAAAAAAAAAEQAAAAAAAQBTTxB3AQAAAMPqASBdZj4YDQAAAAAAAAANAAAAAAABAF3TB0sBAAAAqUjTa84yDxsJAAAAAAAAAAgAAAAAAAEA62MsxgIAAAA11hrXSXZxegcAAAAAAAAABwAAAAAAAQA3QNz6AQAAAMGZojxhuF7nBgAAAAAAAAAGAAAAAAABAK6AfZkBAAAAdMaiadq7HAQFAAAAAAAAAAUAAAAAAAEAKR7+QwEAAAA=\"}"
        - member: m2.3
          reach: has-leader
          cluster_id: 0xfb2a1dda88565b
          members: [m1, m2.2]
          reads: yes
          cluster: {alarms: [], db_size: 90112, version: 3006, needs_login: no}
          revision: 8778000000099
          hash: {revision: 8778000000099, compact_revision: 8778000000062, hash: 3879093711}
          data:
            cluster_id: 0xfb2a1dda88565b
            member_id: 0x69d88a3f5ae88b6f
            last_term: 87780001
            last_index: 118
            followers:
              - {id: 0x69d88a3f5ae88b6f, match: 118, next: 119}
              - {id: 0xf22278f777de9d49, match: 118, next: 119}
            has_backend: true
            revision: 8778000000099
            keys: "{\"bumps\":[[62,8778000000062]],\"checksum\":862106996,\"compacted\":8778000000099,\"complete_shards\":256,\"corrupt\":false,\"gap\":\"\",\"groups\":[\"/\",\"//data/\",\"/probe\"],\"heartbeats_after\":0,\"history_after\":8778000000099,\"names\":\"CwAvZGF0YS8wMDA5MgsAL2RhdGEvMDAwOTELAC9kYXRhLzAwMDkwCwAvZGF0YS8wMDA4OQsAL2RhdGEvMDAwODYLAC9kYXRhLzAwMDg3CwAvZGF0YS8wMDA4NQsAL2RhdGEvMDAwODQLAC9kYXRhLzAwMDEyCwAvZGF0YS8wMDA4MgsAL2RhdGEvMDAwODELAC9kYXRhLzAwMDgwCwAvZGF0YS8wMDA3OQsAL2RhdGEvMDAwNjELAC9kYXRhLzAwMDc3CwAvZGF0YS8wMDA3NgsAL2RhdGEvMDAwNzULAC9kYXRhLzAwMDc0CwAvZGF0YS8wMDA1MgsAL2RhdGEvMDAwNzILAC9kYXRhLzAwMDcxCwAvZGF0YS8wMDA3MAsAL2RhdGEvMDAwNjkLAC9kYXRhLzAwMDU3CwAvZGF0YS8wMDA2NwsAL2RhdGEvMDAwNjYLAC9kYXRhLzAwMDY1CwAvZGF0YS8wMDA2NAsAL2RhdGEvMDAwMjILAC9kYXRhLzAwMDYyCwAvZGF0YS8wMDA2MAsAL2RhdGEvMDAwNTkLAC9kYXRhLzAwMDU4CwAvZGF0YS8wMDA1NgsAL2RhdGEvMDAwMTcLAC9kYXRhLzAwMDU0CwAvZGF0YS8wMDA1MwsAL2RhdGEvMDAwNTELAC9kYXRhLzAwMDMyCwAvZGF0YS8wMDA0OQsAL2RhdGEvMDAwNDgLAC9kYXRhLzAwMDQ3CwAvZGF0YS8wMDA0NgsAL2RhdGEvMDAwMjQLAC9kYXRhLzAwMDQ0CwAvZGF0YS8wMDA0MwsAL2RhdGEvMDAwNDILAC9kYXRhLzAwMDQxBQBwcm9iZQsAL2RhdGEvMDAwMjYLAC9kYXRhLzAwMDM5CwAvZGF0YS8wMDAzOAsAL2RhdGEvMDAwMzcLAC9kYXRhLzAwMDM2CwAvZGF0YS8wMDAwOAsAL2RhdGEvMDAwMzQLAC9kYXRhLzAwMDMzCwAvZGF0YS8wMDAzMQsAL2RhdGEvMDAwMDYLAC9kYXRhLzAwMDI5CwAvZGF0YS8wMDAyOAsAL2RhdGEvMDAwMjcLAC9kYXRhLzAwMDIzCwAvZGF0YS8wMDAyMQsAL2RhdGEvMDAwMTELAC9kYXRhLzAwMDE5CwAvZGF0YS8wMDAxOAsAL2RhdGEvMDAwMTYLAC9kYXRhLzAwMDA3CwAvZGF0YS8wMDAxNAsAL2RhdGEvMDAwMTMLAC9kYXRhLzAwMDA5CwAvZGF0YS8wMDAwNAsAL2RhdGEvMDAwMDMLAC9kYXRhLzAwMDAyCwAvZGF0YS8wMDAwMQ==\",\"objects_after\":0,\"revision\":8778000000099,\"writes\":\"wghtlhYcyotjZJLJ+wcAAGNkksn7BwEAtjwkcQEAAACCYaRw1Kw0dmJkksn7BwAAYmSSyfsHAQAxbQxzAQAAAAja2+sXugP0YWSSyfsHAABhZJLJ+wcBAJ/BXQgBAAAAhjWhj/qjmNFgZJLJ+wcAAGBkksn7BwEAwGEglwEAAABbLfRTMbpiq19kksn7BwAAXWSSyfsHAQCr560hAgAAAPfa51ZBsU9ZXmSSyfsHAABeZJLJ+wcBABbWu4wBAAAAndoq/eE3w+dcZJLJ+wcAAFxkksn7BwEAAlWj/QEAAACPWhw9GX+O9ltkksn7BwAAW2SSyfsHAQDips+GAQAAADm1h09XNB7uWmSSyfsHAAAQAAAAAAABAMY1CbICAAAAqLxrDrJJNDBZZJLJ+wcAAFlkksn7BwEAYgYs2gEAAACg74ltCgNMxVhkksn7BwAAWGSSyfsHAQAxx3a0AQAAACmM6qZYHibBV2SSyfsHAABXZJLJ+wcBAESkbfYBAAAA1dUkrOIALVlWZJLJ+wcAAFZkksn7BwEA6p0ytwEAAACCn0rp1IOoilVkksn7BwAARGSSyfsHAQCNUdiCAgAAAOxnMeWjaqbNVGSSyfsHAABUZJLJ+wcBALHSfAIBAAAAaIqXRXD957ZTZJLJ+wcAAFNkksn7BwEALtmVnQEAAABN8OQaVGLF9lJkksn7BwAAUmSSyfsHAQCval48AQAAAMvzqaACTZD5UWSSyfsHAABRZJLJ+wcBAAAdElcBAAAAnnBRO7NWePJQZJLJ+wcAADsAAAAAAAEACa69cgIAAADCiBviLRjqTU9kksn7BwAAT2SSyfsHAQAYkOlLAQAAAJZCzWwPKCo+TmSSyfsHAABOZJLJ+wcBAOuE6aoBAAAA83i4jOo4oGBNZJLJ+wcAAE1kksn7BwEAQSysIgEAAACWwlRDE/pEsExkksn7BwAATGSSyfsHAQA0eksGAQAAACpO7PPnPE/uS2SSyfsHAABAZJLJ+wcBALjKCBICAAAAEGLpNcYwnGVKZJLJ+wcAAEpkksn7BwEAq2i+swEAAADOaXrtuPVPYUlkksn7BwAASWSSyfsHAQB5D9+/AQAAADMSx4/F6GexSGSSyfsHAABIZJLJ+wcBAOpPuxYBAAAAcycdF/htmdtHZJLJ+wcAAEdkksn7BwEAhIukowEAAAC43z2OBrpVLUZkksn7BwAAGgAAAAAAAQCDmwWeAgAAAKeCwu+0Gwx4RWSSyfsHAABFZJLJ+wcBALQ1kIoBAAAAiyL6VbzxdVlDZJLJ+wcAAENkksn7BwEALPD6cQEAAABmdNDKLEvUcEJkksn7BwAAQmSSyfsHAQBr0YOpAQAAAPmv0qNa7eMjQWSSyfsHAABBZJLJ+wcBAM3VfdoBAAAAF5Tnb137xQg/ZJLJ+wcAAD9kksn7BwEAIQcH2QEAAAB3G2yLfOXPiz4AAAAAAAAAFQAAAAAAAQAIWj1GAgAAAK1psS1FIzrUPQAAAAAAAAA9AAAAAAABAIaZ3l4BAAAA/lNJKnj/wqE8AAAAAAAAADwAAAAAAAEATjhVEgEAAAB/z5/VpZCkdjoAAAAAAAAAOgAAAAAAAQAh+90uAQAAAD8FlSfqG6KtOQAAAAAAAAAkAAAAAAABACaGSqMCAAAAu/U04DM63s44AAAAAAAAADgAAAAAAAEAWHXDzQEAAACsPnwVQ6UIkTcAAAAAAAAANwAAAAAAAQDzglfIAQAAAFo0bWQgAsYPNgAAAAAAAAA2AAAAAAABAEQHZyMBAAAAfsOqE9l1IR41AAAAAAAAADUAAAAAAAEAwHfQ5gEAAAB++bm2p2lc6DQAAAAAAAAAHAAAAAAAAQC7r8G2AgAAAK3BseoWl4rtMwAAAAAAAAAzAAAAAAABALw+g8IBAAAAcsjilWzCebIyAAAAAAAAADIAAAAAAAEAzFH2nwEAAACXVsv8EvC7FTEAAAAAAAAAMQAAAAAAAQBNDrTJAQAAAOtTGitn6eLPMAAAAAAAAAAwAAAAAAABAEMCQusBAAAAzfhkZ8nubH4vAAAAAAAAAAIAAAAAAAIAAAAAAAYAAAA2PnGfPOTVECwAAAAAAAAAHgAAAAAAAQAYp3X8AgAAAMfRsdK2RD5fKwAAAAAAAAArAAAAAAABAKh8ff8BAAAAHxo4kGCn/20qAAAAAAAAACoAAAAAAAEAtlK+2gEAAADI1yPR42INHikAAAAAAAAAKQAAAAAAAQCQgQUhAQAAACgJYVtUDzUPKAAAAAAAAAAoAAAAAAABALKcRAUBAAAAPxi0B0CoVosnAAAAAAAAAAwAAAAAAAEA3Y6ThgMAAACeyTSl3CQJHSYAAAAAAAAAJgAAAAAAAQChM3N5AQAAAD2iQZgluEvqJQAAAAAAAAAlAAAAAAABAOrbzKABAAAA30G+z3dfGrUjAAAAAAAAACMAAAAAAAEAC0NAlQEAAADxWUlRwXboUCIAAAAAAAAACgAAAAAAAQC6MBgvAgAAAFZqaKkN5GRqIQAAAAAAAAAhAAAAAAABAN9CnuABAAAAmPvUAbBK3ekgAAAAAAAAACAAAAAAAAEAwvVWvgEAAADGV32JQodJDh8AAAAAAAAAHwAAAAAAAQAFpl7fAQAAAM3LkmS0zLn3HQAAAAAAAAAbAAAAAAABAD7ZlvYCAAAAZyn/qdNruckZAAAAAAAAABkAAAAAAAEAo6bLmAEAAABEJGRzELGyKBgAAAAAAAAADwAAAAAAAQBqAz/CAgAAAFWqfRNc+eIOFwAAAAAAAAAXAAAAAAABAAWRWJUBAAAAHBFhEY3J/gkWAAAAAAAAABYAAAAAAAEABo+1CQEAAAAY3DXKjEufsBQAAAAAAAAAFAAAAAAAAQD/O/txAQAAAO6gx5+2J0mmEwAAAAAAAAALAAAAAAABAJhBcDQCAAAArEoZk1+P2Z8SAAAAAAAAABIAAAAAAAEA0yXiVAEAAAClsQ7b6+AWFREAAAAAAAAAEQAAAAAAAQBTTxB3AQAAAMPqASBdZj4YDQAAAAAAAAANAAAAAAABAF3TB0sBAAAAqUjTa84yDxsJAAAAAAAAAAgAAAAAAAEA62MsxgIAAAA11hrXSXZxegcAAAAAAAAABwAAAAAAAQA3QNz6AQAAAMGZojxhuF7nBgAAAAAAAAAGAAAAAAABAK6AfZkBAAAAdMaiadq7HAQFAAAAAAAAAAUAAAAAAAEAKR7+QwEAAAA=\"}"
      data:
        version: 3005
        oldest_version: 3005
        size: 40960
        summary:
          member_id: 0x69613aab7e17b22b
          member_name: m3
          cluster_version: ""
          server_version: 3.6.18
          term: 1
          last_term: 1
          last_index: 3
          commit: 3
          terms: [{term: 1, first: 1, last: 3}]
          entry_samples: {}
          has_logged_writes: false
          last_change: last change 2027-01-01 18:07 UTC (file time; copying can reset it)
          consistent_index: 3
          revision: 1
          keys: "{\"auth\":[1,false],\"bumps\":[],\"checksum\":0,\"compacted\":0,\"complete_shards\":256,\"corrupt\":false,\"gap\":\"\",\"groups\":[\"/\"],\"heartbeats_after\":0,\"history_after\":0,\"names\":\"\",\"objects_after\":0,\"revision\":1,\"writes\":\"\"}"
          samples: {}
          unapplied_writes: 0
          repair_loss: none
          peer_urls: [http://10.77.0.3:2380]
          partner_urls: []
        repair: {is_possible: unknown}
      search: {addresses: [10.77.0.3]}
      process: {is_running: false, age: none, is_connected: no}
      configuration: {name: m3}
      site:
        quota: 2147483648
        free_bytes: 437080064
        max_learners: 1
        advertised_peer_urls: [http://10.77.0.3:2380]
        listen_peer_urls: [http://10.77.0.3:2380]
        listens_on: {http://10.77.0.3:2380: yes}
      log: {lines: [the member has been permanently removed from the cluster]}
      commands:
        etcdctl_of_leader: etcdctl
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - {command: etcdctl defrag --command-timeout=10m, place: {kind: here}}
          - {sentence: run the same defrag, place: {kind: member, name: m1}}
          - {sentence: run the same defrag, place: {kind: member, name: m2}}
          - {command: etcdctl alarm disarm, place: {kind: here}}
    advice: {cause: member-removed, next: [rejoin]}
    apply: members-answer
    prints: |
      etcd on m3 cannot start: this member was removed from its cluster.
      evidence  member 69613aab7e17b22b is no longer in the member list (etcd logs
                "the member has been permanently removed from the cluster")
      cluster   m1 and m2 are running and have a leader
      next      etcd-rescue rejoin /var/lib/etcd
