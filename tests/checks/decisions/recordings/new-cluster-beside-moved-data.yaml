about: etcd has founded a new cluster beside the renamed data, and both have writes.
scene: outages/new-cluster-beside-moved-data
members:
  m1:
    id: 0x86bf9d278edcf5b2
    name: m1
    peer_urls: [https://10.77.0.1:2380]
    client_urls: [https://10.77.0.1:2379]
  m2: {name: m2, peer_urls: [https://10.77.0.2:2380], client_urls: [https://10.77.0.2:2379]}
  m2.2:
    id: 0x35d3c5a9956e52da
    name: m2
    peer_urls: [https://10.77.0.2:2380]
    client_urls: [https://10.77.0.2:2379]
  m3:
    id: 0x5e448868efee2fe5
    name: m3
    peer_urls: [https://10.77.0.3:2380]
    client_urls: [https://10.77.0.3:2379]
  m3.2: {name: m3, peer_urls: [https://10.77.0.3:2380], client_urls: [https://10.77.0.3:2379]}
commands:
  - diagnose: m1
    observed:
      self:
        member: m1
        reach: has-leader
        cluster_id: 0xd92129f9c59bea9a
        members: [m1]
        is_leader: true
        reads: yes
      others:
        - member: m2
          reach: alive
          reason: did not confirm a leader in time
          cluster_id: 0xd92129f9c59bea9a
          members: [m2.2, m3, m1]
          reads: no
          revision: 98
        - {member: m3.2, reach: unreachable, reason: no response within 2 s}
      data:
        state: present
        cluster_id: 0xd92129f9c59bea9a
        version: 3006
        oldest_version: 3006
        size: 57344
        has_current_members: true
        is_database_checked: true
        confirmed_values: the WAL confirms all values
        summary:
          label: /var/lib/etcd
          cluster_id: 0xd92129f9c59bea9a
          member_id: 0x86bf9d278edcf5b2
          member_name: m1
          cluster_version: 3.6.0
          has_log: true
          is_log_intact: true
          term: 2
          last_term: 2
          last_index: 21
          commit: 20
          terms: [{term: 1, first: 1, last: 1}, {term: 2, first: 2, last: 21}]
          entry_samples: {3-4: 1, 6-21: 1}
          origin: bootstrap
          has_logged_writes: true
          last_change: last change 2027-01-01 18:06 UTC (file time; copying can reset it)
          has_backend: true
          consistent_index: 21
          revision: 18
          keys: "{\"auth\":[1,false],\"bumps\":[],\"checksum\":3747056012,\"compacted\":0,\"complete_shards\":256,\"corrupt\":false,\"gap\":\"\",\"groups\":[\"/\",\"//data/\"],\"heartbeats_after\":0,\"history_after\":0,\"names\":\"CwAvZGF0YS8wMDA3MgsAL2RhdGEvMDAwNzELAC9kYXRhLzAwMDYyCwAvZGF0YS8wMDA2OQsAL2RhdGEvMDAwNjgLAC9kYXRhLzAwMDY3CwAvZGF0YS8wMDA2NgsAL2RhdGEvMDAwNjMLAC9kYXRhLzAwMDY0CwAvZGF0YS8wMDA2MQsAL2RhdGEvMDAwMzgLAC9kYXRhLzAwMDU5CwAvZGF0YS8wMDA1OAsAL2RhdGEvMDAwNTcLAC9kYXRhLzAwMDU2\",\"objects_after\":0,\"revision\":18,\"writes\":\"wogb4i0Y6k0SAAAAAAAAABIAAAAAAAEAkyMXawEAAACWQs1sDygqPhEAAAAAAAAAEQAAAAAAAQD0AsW1AQAAAKeCwu+0Gwx4EAAAAAAAAAAIAAAAAAABALBKih0CAAAAlsJUQxP6RLAPAAAAAAAAAA8AAAAAAAEANt/IMgEAAADtxQqq1n8abA4AAAAAAAAADgAAAAAAAQDbSPTeAQAAABBi6TXGMJxlDQAAAAAAAAANAAAAAAABAKtGyUMBAAAAzml67bj1T2EMAAAAAAAAAAwAAAAAAAEAk+F6CwEAAABoT1niID4JnQsAAAAAAAAACQAAAAAAAQC/HJwWAgAAAHMnHRf4bZnbCgAAAAAAAAAKAAAAAAABAPJabnwBAAAAaE9Z4iA+CZ0JAAAAAAAAAAkAAAAAAAEAT/Nl8wEAAACngsLvtBsMeAgAAAAAAAAACAAAAAAAAQDjmar9AQAAAIKfSunUg6iKBwAAAAAAAAAHAAAAAAABADGfdG0BAAAAHxo4kGCn/20GAAAAAAAAAAYAAAAAAAEATShgcgEAAABmdNDKLEvUcAUAAAAAAAAABQAAAAAAAQCQwZfLAQAAAPmv0qNa7eMjBAAAAAAAAAAEAAAAAAABAAZ6sBUBAAAAKk7s8+c8T+4DAAAAAAAAAAMAAAAAAAEAgx82yAEAAAAXlOdvXfvFCAIAAAAAAAAAAgAAAAAAAQAhBwfZAQAAAA==\"}"
          samples: {2-18: 1}
          repair_loss: 0
          alone: true
          peer_urls: [https://10.77.0.1:2380]
        repair: {is_possible: yes}
      copies:
        - data:
            label: /var/lib/etcd/member.bak
            cluster_id: 0xd92129f9c59bea9a
            member_id: 0x86bf9d278edcf5b2
            member_name: m1
            cluster_version: 3.6.0
            has_log: true
            is_log_intact: true
            term: 2
            last_term: 2
            last_index: 107
            commit: 106
            terms: [{term: 1, first: 1, last: 1}, {term: 2, first: 2, last: 107}]
            entry_samples: {3-16/13: 2, 24-48/8: 1, 52-76/4: 1, 78-92/2: 1, 93-107: 1}
            origin: bootstrap
            has_logged_writes: true
            last_change: last change 2027-01-01 18:05 UTC (file time; copying can reset it)
            has_backend: true
            consistent_index: 107
            revision: 98
            keys: "{\"auth\":[1,false],\"bumps\":[],\"checksum\":4045869535,\"compacted\":0,\"complete_shards\":256,\"corrupt\":false,\"gap\":\"\",\"groups\":[\"/\",\"//data/\",\"/probe\"],\"heartbeats_after\":0,\"history_after\":0,\"names\":\"CwAvZGF0YS8wMDAxNwsAL2RhdGEvMDAwNTQLAC9kYXRhLzAwMDUzCwAvZGF0YS8wMDA1MgsAL2RhdGEvMDAwNTELAC9kYXRhLzAwMDMyCwAvZGF0YS8wMDA0OQsAL2RhdGEvMDAwNDgLAC9kYXRhLzAwMDQ3CwAvZGF0YS8wMDA0NgsAL2RhdGEvMDAwMjQLAC9kYXRhLzAwMDQ0CwAvZGF0YS8wMDA0MwsAL2RhdGEvMDAwNDILAC9kYXRhLzAwMDQxBQBwcm9iZQsAL2RhdGEvMDAwMjYLAC9kYXRhLzAwMDM5CwAvZGF0YS8wMDAzOAsAL2RhdGEvMDAwMzcLAC9kYXRhLzAwMDM2CwAvZGF0YS8wMDAwOAsAL2RhdGEvMDAwMzQLAC9kYXRhLzAwMDMzCwAvZGF0YS8wMDAzMQsAL2RhdGEvMDAwMDYLAC9kYXRhLzAwMDI5CwAvZGF0YS8wMDAyOAsAL2RhdGEvMDAwMjcLAC9kYXRhLzAwMDIzCwAvZGF0YS8wMDAyMgsAL2RhdGEvMDAwMjELAC9kYXRhLzAwMDExCwAvZGF0YS8wMDAxOQsAL2RhdGEvMDAwMTgLAC9kYXRhLzAwMDE2CwAvZGF0YS8wMDAwNwsAL2RhdGEvMDAwMTQLAC9kYXRhLzAwMDEzCwAvZGF0YS8wMDAxMgsAL2RhdGEvMDAwMDkLAC9kYXRhLzAwMDA0CwAvZGF0YS8wMDAwMwsAL2RhdGEvMDAwMDILAC9kYXRhLzAwMDAx\",\"objects_after\":0,\"revision\":98,\"writes\":\"dxtsi3zlz4tiAAAAAAAAADkAAAAAAAEACFo9RgIAAACtabEtRSM61GEAAAAAAAAAYQAAAAAAAQCGmd5eAQAAAP5TSSp4/8KhYAAAAAAAAABgAAAAAAABAE44VRIBAAAAnnBRO7NWePJfAAAAAAAAAF8AAAAAAAEAakaCcAEAAAB/z5/VpZCkdl4AAAAAAAAAXgAAAAAAAQAh+90uAQAAAD8FlSfqG6KtXQAAAAAAAABIAAAAAAABACaGSqMCAAAAu/U04DM63s5cAAAAAAAAAFwAAAAAAAEAWHXDzQEAAACsPnwVQ6UIkVsAAAAAAAAAWwAAAAAAAQDzglfIAQAAAFo0bWQgAsYPWgAAAAAAAABaAAAAAAABAEQHZyMBAAAAfsOqE9l1IR5ZAAAAAAAAAFkAAAAAAAEAwHfQ5gEAAAB++bm2p2lc6FgAAAAAAAAAQAAAAAAAAQC7r8G2AgAAAK3BseoWl4rtVwAAAAAAAABXAAAAAAABALw+g8IBAAAAcsjilWzCebJWAAAAAAAAAFYAAAAAAAEAzFH2nwEAAACXVsv8EvC7FVUAAAAAAAAAVQAAAAAAAQBNDrTJAQAAAOtTGitn6eLPVAAAAAAAAABUAAAAAAABAEMCQusBAAAAzfhkZ8nubH5TAAAAAAAAAAIAAAAAAAIAAAAAACoAAADN+GRnye5sflIAAAAAAAAAAgAAAAAAAgAAAAAAKQAAAM34ZGfJ7mx+UQAAAAAAAAACAAAAAAACAAAAAAAoAAAANj5xnzzk1RBQAAAAAAAAAEIAAAAAAAEAGKd1/AIAAADH0bHStkQ+X08AAAAAAAAATwAAAAAAAQCofH3/AQAAAB8aOJBgp/9tTgAAAAAAAABOAAAAAAABALZSvtoBAAAAyNcj0eNiDR5NAAAAAAAAAE0AAAAAAAEAkIEFIQEAAAAoCWFbVA81D0wAAAAAAAAATAAAAAAAAQCynEQFAQAAAD8YtAdAqFaLSwAAAAAAAAAwAAAAAAABAN2Ok4YDAAAAnsk0pdwkCR1KAAAAAAAAAEoAAAAAAAEAoTNzeQEAAAA9okGYJbhL6kkAAAAAAAAASQAAAAAAAQDq28ygAQAAAD8FlSfqG6KtSAAAAAAAAABIAAAAAAABABqLtFIBAAAA30G+z3dfGrVHAAAAAAAAAEcAAAAAAAEAC0NAlQEAAADxWUlRwXboUEYAAAAAAAAALgAAAAAAAQC6MBgvAgAAAFZqaKkN5GRqRQAAAAAAAABFAAAAAAABAN9CnuABAAAAmPvUAbBK3elEAAAAAAAAAEQAAAAAAAEAwvVWvgEAAADGV32JQodJDkMAAAAAAAAAQwAAAAAAAQAFpl7fAQAAADY+cZ885NUQQgAAAAAAAABCAAAAAAABABKqwqMBAAAAzcuSZLTMufdBAAAAAAAAAD8AAAAAAAEAPtmW9gIAAAB++bm2p2lc6EAAAAAAAAAAQAAAAAAAAQAEx+XNAQAAAM3LkmS0zLn3PwAAAAAAAAA/AAAAAAABAJc+S2kBAAAAuN89jga6VS0+AAAAAAAAAD4AAAAAAAEAfjsC6AEAAABnKf+p02u5yT0AAAAAAAAAPQAAAAAAAQCjpsuYAQAAAEQkZHMQsbIoPAAAAAAAAAAzAAAAAAABAGoDP8ICAAAAVap9E1z54g47AAAAAAAAADsAAAAAAAEABZFYlQEAAAAcEWERjcn+CToAAAAAAAAAOgAAAAAAAQAGj7UJAQAAAHcbbIt85c+LOQAAAAAAAAA5AAAAAAABAKTC0eoBAAAAGNw1yoxLn7A4AAAAAAAAADgAAAAAAAEA/zv7cQEAAADuoMeftidJpjcAAAAAAAAALwAAAAAAAQCYQXA0AgAAAKxKGZNfj9mfNgAAAAAAAAA2AAAAAAABANMl4lQBAAAApbEO2+vgFhU1AAAAAAAAADUAAAAAAAEAU08QdwEAAAA5tYdPVzQe7jQAAAAAAAAANAAAAAAAAQD0Y/S9AQAAAEQkZHMQsbIoMwAAAAAAAAAzAAAAAAABAN7VFsgBAAAAPxi0B0CoVosyAAAAAAAAADAAAAAAAAEAgsrGHQIAAADD6gEgXWY+GDEAAAAAAAAAMQAAAAAAAQBd0wdLAQAAAD8YtAdAqFaLMAAAAAAAAAAwAAAAAAABAGBcd+cBAAAA7qDHn7YnSaYvAAAAAAAAAC8AAAAAAAEAuAdCXAEAAADxWUlRwXboUC4AAAAAAAAALgAAAAAAAQCK5S+qAQAAAKlI02vOMg8bLQAAAAAAAAAsAAAAAAABAOtjLMYCAAAAqUjTa84yDxssAAAAAAAAACwAAAAAAAEAojLWaQEAAAA11hrXSXZxeisAAAAAAAAAKwAAAAAAAQA3QNz6AQAAAMGZojxhuF7nKgAAAAAAAAAqAAAAAAABAK6AfZkBAAAAdMaiadq7HAQpAAAAAAAAACkAAAAAAAEAKR7+QwEAAADN+GRnye5sfigAAAAAAAAAAgAAAAAAAgAAAAAAJwAAAM34ZGfJ7mx+JwAAAAAAAAACAAAAAAACAAAAAAAmAAAAzfhkZ8nubH4mAAAAAAAAAAIAAAAAAAIAAAAAACUAAADN+GRnye5sfiUAAAAAAAAAAgAAAAAAAgAAAAAAJAAAAM34ZGfJ7mx+JAAAAAAAAAACAAAAAAACAAAAAAAjAAAAzfhkZ8nubH4jAAAAAAAAAAIAAAAAAAIAAAAAACIAAADN+GRnye5sfiIAAAAAAAAAAgAAAAAAAgAAAAAAIQAAAM34ZGfJ7mx+IQAAAAAAAAACAAAAAAACAAAAAAAgAAAAzfhkZ8nubH4gAAAAAAAAAAIAAAAAAAIAAAAAAB8AAADN+GRnye5sfh8AAAAAAAAAAgAAAAAAAgAAAAAAHgAAAM34ZGfJ7mx+HgAAAAAAAAACAAAAAAACAAAAAAAdAAAAzfhkZ8nubH4dAAAAAAAAAAIAAAAAAAIAAAAAABwAAADN+GRnye5sfhwAAAAAAAAAAgAAAAAAAgAAAAAAGwAAAM34ZGfJ7mx+GwAAAAAAAAACAAAAAAACAAAAAAAaAAAAzfhkZ8nubH4aAAAAAAAAAAIAAAAAAAIAAAAAABkAAADN+GRnye5sfhkAAAAAAAAAAgAAAAAAAgAAAAAAGAAAAM34ZGfJ7mx+GAAAAAAAAAACAAAAAAACAAAAAAAXAAAAzfhkZ8nubH4XAAAAAAAAAAIAAAAAAAIAAAAAABYAAADN+GRnye5sfhYAAAAAAAAAAgAAAAAAAgAAAAAAFQAAAM34ZGfJ7mx+FQAAAAAAAAACAAAAAAACAAAAAAAUAAAAzfhkZ8nubH4UAAAAAAAAAAIAAAAAAAIAAAAAABMAAADN+GRnye5sfhMAAAAAAAAAAgAAAAAAAgAAAAAAEgAAAM34ZGfJ7mx+EgAAAAAAAAACAAAAAAACAAAAAAARAAAAzfhkZ8nubH4RAAAAAAAAAAIAAAAAAAIAAAAAABAAAADN+GRnye5sfhAAAAAAAAAAAgAAAAAAAgAAAAAADwAAAM34ZGfJ7mx+DwAAAAAAAAACAAAAAAACAAAAAAAOAAAAzfhkZ8nubH4OAAAAAAAAAAIAAAAAAAIAAAAAAA0AAADN+GRnye5sfg0AAAAAAAAAAgAAAAAAAgAAAAAADAAAAM34ZGfJ7mx+DAAAAAAAAAACAAAAAAACAAAAAAALAAAAzfhkZ8nubH4LAAAAAAAAAAIAAAAAAAIAAAAAAAoAAADN+GRnye5sfgoAAAAAAAAAAgAAAAAAAgAAAAAACQAAAM34ZGfJ7mx+CQAAAAAAAAACAAAAAAACAAAAAAAIAAAAzfhkZ8nubH4IAAAAAAAAAAIAAAAAAAIAAAAAAAcAAADN+GRnye5sfgcAAAAAAAAAAgAAAAAAAgAAAAAABgAAAM34ZGfJ7mx+BgAAAAAAAAACAAAAAAACAAAAAAAFAAAAzfhkZ8nubH4FAAAAAAAAAAIAAAAAAAIAAAAAAAQAAADN+GRnye5sfgQAAAAAAAAAAgAAAAAAAgAAAAAAAwAAAM34ZGfJ7mx+AwAAAAAAAAACAAAAAAACAAAAAAACAAAAzfhkZ8nubH4CAAAAAAAAAAIAAAAAAAIAAAAAAAEAAAA=\"}"
            samples: {8-16/8: 2, 24-32/8: 1, 36-68/4: 1, 70-82/2: 1, 83-98: 1}
            peer_urls: [https://10.77.0.1:2380]
            partner_urls: [https://10.77.0.2:2380, https://10.77.0.3:2380]
          path: /var/lib/etcd/member.bak
          put_back:
            - {command: mv /var/lib/etcd/member /var/lib/etcd/member.replaced}
            - {command: mv -T /var/lib/etcd/member.bak /var/lib/etcd/member}
      process: {is_running: true, age: 14, is_connected: yes}
      configuration: {name: m1, file: /etc/kubernetes/manifests/etcd.yaml, is_pod: true,
                      version: 3006, quota: 2147483648, lists_only_itself: true}
      log:
        command: tail -n 50 /var/log/pods/kube-system_etcd-m1_0/etcd/0.log
        lines: [" is starting a new election at term 1"]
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
        renew:
          - command: kubeadm certs renew all
            place: {kind: other, name: on each control plane node}
        rejoin: [{command: etcd-rescue rejoin /var/lib/etcd, action: rejoin}]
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
    advice: {cause: better-copy, if_yes: [stop, confirm, diagnose]}
    apply: in-use
    prints: |
      etcd on m1 has lost data: it started over with an empty database.
      evidence  keeping /var/lib/etcd/member.bak loses 14 keys under /data/; and
                changes to 1 key under /data/. Keeping the current data loses 44 keys:
                43 under /data/ and 1 under probe; and changes to 1 key under /data/
      cluster   m1 is the only member
      question  do you want the data in /var/lib/etcd/member.bak instead of the
                current data?
      if yes    # put it back, which loses 14 keys under /data/; and changes to 1 key
                # under /data/:
                mv /etc/kubernetes/manifests/etcd.yaml /root/  # stop etcd
                etcd-rescue diagnose /var/lib/etcd --expect stopped && mv /var/lib/etcd/member /var/lib/etcd/member.replaced && mv -T /var/lib/etcd/member.bak /var/lib/etcd/member
                etcd-rescue diagnose /var/lib/etcd
      next      to keep the current data, move /var/lib/etcd/member.bak to another
                place
  - diagnose: m1/2
    like: m1
    observed:
      self:
        reach: not-probed
        cluster_id: 0
        members: []
        is_leader: false
        reads: unknown
        hash: {revision: 98, hash: 1834677540}
      others:
        - member: m2.2
          reach: alive
          reason: did not confirm a leader in time
          cluster_id: 0xd92129f9c59bea9a
          members: [m2.2, m3, m1]
          hash: {revision: 98, hash: 1834677540}
        - {member: m3, reach: unreachable, reason: no response within 2 s}
      data:
        size: 77824
        summary:
          server_version: 3.6.18
          last_index: 107
          commit: 106
          terms: [{term: 1, first: 1, last: 1}, {term: 2, first: 2, last: 107}]
          entry_samples: {3-16/13: 2, 24-48/8: 1, 52-76/4: 1, 78-92/2: 1, 93-107: 1}
          last_change: last change 2027-01-01 18:05 UTC (file time; copying can reset it)
          consistent_index: 107
          revision: 98
          keys: "{\"auth\":[1,false],\"bumps\":[],\"checksum\":4045869535,\"compacted\":0,\"complete_shards\":256,\"corrupt\":false,\"gap\":\"\",\"groups\":[\"/\",\"//data/\",\"/probe\"],\"heartbeats_after\":0,\"history_after\":0,\"names\":\"CwAvZGF0YS8wMDAxNwsAL2RhdGEvMDAwNTQLAC9kYXRhLzAwMDUzCwAvZGF0YS8wMDA1MgsAL2RhdGEvMDAwNTELAC9kYXRhLzAwMDMyCwAvZGF0YS8wMDA0OQsAL2RhdGEvMDAwNDgLAC9kYXRhLzAwMDQ3CwAvZGF0YS8wMDA0NgsAL2RhdGEvMDAwMjQLAC9kYXRhLzAwMDQ0CwAvZGF0YS8wMDA0MwsAL2RhdGEvMDAwNDILAC9kYXRhLzAwMDQxBQBwcm9iZQsAL2RhdGEvMDAwMjYLAC9kYXRhLzAwMDM5CwAvZGF0YS8wMDAzOAsAL2RhdGEvMDAwMzcLAC9kYXRhLzAwMDM2CwAvZGF0YS8wMDAwOAsAL2RhdGEvMDAwMzQLAC9kYXRhLzAwMDMzCwAvZGF0YS8wMDAzMQsAL2RhdGEvMDAwMDYLAC9kYXRhLzAwMDI5CwAvZGF0YS8wMDAyOAsAL2RhdGEvMDAwMjcLAC9kYXRhLzAwMDIzCwAvZGF0YS8wMDAyMgsAL2RhdGEvMDAwMjELAC9kYXRhLzAwMDExCwAvZGF0YS8wMDAxOQsAL2RhdGEvMDAwMTgLAC9kYXRhLzAwMDE2CwAvZGF0YS8wMDAwNwsAL2RhdGEvMDAwMTQLAC9kYXRhLzAwMDEzCwAvZGF0YS8wMDAxMgsAL2RhdGEvMDAwMDkLAC9kYXRhLzAwMDA0CwAvZGF0YS8wMDAwMwsAL2RhdGEvMDAwMDILAC9kYXRhLzAwMDAx\",\"objects_after\":0,\"revision\":98,\"writes\":\"dxtsi3zlz4tiAAAAAAAAADkAAAAAAAEACFo9RgIAAACtabEtRSM61GEAAAAAAAAAYQAAAAAAAQCGmd5eAQAAAP5TSSp4/8KhYAAAAAAAAABgAAAAAAABAE44VRIBAAAAnnBRO7NWePJfAAAAAAAAAF8AAAAAAAEAakaCcAEAAAB/z5/VpZCkdl4AAAAAAAAAXgAAAAAAAQAh+90uAQAAAD8FlSfqG6KtXQAAAAAAAABIAAAAAAABACaGSqMCAAAAu/U04DM63s5cAAAAAAAAAFwAAAAAAAEAWHXDzQEAAACsPnwVQ6UIkVsAAAAAAAAAWwAAAAAAAQDzglfIAQAAAFo0bWQgAsYPWgAAAAAAAABaAAAAAAABAEQHZyMBAAAAfsOqE9l1IR5ZAAAAAAAAAFkAAAAAAAEAwHfQ5gEAAAB++bm2p2lc6FgAAAAAAAAAQAAAAAAAAQC7r8G2AgAAAK3BseoWl4rtVwAAAAAAAABXAAAAAAABALw+g8IBAAAAcsjilWzCebJWAAAAAAAAAFYAAAAAAAEAzFH2nwEAAACXVsv8EvC7FVUAAAAAAAAAVQAAAAAAAQBNDrTJAQAAAOtTGitn6eLPVAAAAAAAAABUAAAAAAABAEMCQusBAAAAzfhkZ8nubH5TAAAAAAAAAAIAAAAAAAIAAAAAACoAAADN+GRnye5sflIAAAAAAAAAAgAAAAAAAgAAAAAAKQAAAM34ZGfJ7mx+UQAAAAAAAAACAAAAAAACAAAAAAAoAAAANj5xnzzk1RBQAAAAAAAAAEIAAAAAAAEAGKd1/AIAAADH0bHStkQ+X08AAAAAAAAATwAAAAAAAQCofH3/AQAAAB8aOJBgp/9tTgAAAAAAAABOAAAAAAABALZSvtoBAAAAyNcj0eNiDR5NAAAAAAAAAE0AAAAAAAEAkIEFIQEAAAAoCWFbVA81D0wAAAAAAAAATAAAAAAAAQCynEQFAQAAAD8YtAdAqFaLSwAAAAAAAAAwAAAAAAABAN2Ok4YDAAAAnsk0pdwkCR1KAAAAAAAAAEoAAAAAAAEAoTNzeQEAAAA9okGYJbhL6kkAAAAAAAAASQAAAAAAAQDq28ygAQAAAD8FlSfqG6KtSAAAAAAAAABIAAAAAAABABqLtFIBAAAA30G+z3dfGrVHAAAAAAAAAEcAAAAAAAEAC0NAlQEAAADxWUlRwXboUEYAAAAAAAAALgAAAAAAAQC6MBgvAgAAAFZqaKkN5GRqRQAAAAAAAABFAAAAAAABAN9CnuABAAAAmPvUAbBK3elEAAAAAAAAAEQAAAAAAAEAwvVWvgEAAADGV32JQodJDkMAAAAAAAAAQwAAAAAAAQAFpl7fAQAAADY+cZ885NUQQgAAAAAAAABCAAAAAAABABKqwqMBAAAAzcuSZLTMufdBAAAAAAAAAD8AAAAAAAEAPtmW9gIAAAB++bm2p2lc6EAAAAAAAAAAQAAAAAAAAQAEx+XNAQAAAM3LkmS0zLn3PwAAAAAAAAA/AAAAAAABAJc+S2kBAAAAuN89jga6VS0+AAAAAAAAAD4AAAAAAAEAfjsC6AEAAABnKf+p02u5yT0AAAAAAAAAPQAAAAAAAQCjpsuYAQAAAEQkZHMQsbIoPAAAAAAAAAAzAAAAAAABAGoDP8ICAAAAVap9E1z54g47AAAAAAAAADsAAAAAAAEABZFYlQEAAAAcEWERjcn+CToAAAAAAAAAOgAAAAAAAQAGj7UJAQAAAHcbbIt85c+LOQAAAAAAAAA5AAAAAAABAKTC0eoBAAAAGNw1yoxLn7A4AAAAAAAAADgAAAAAAAEA/zv7cQEAAADuoMeftidJpjcAAAAAAAAALwAAAAAAAQCYQXA0AgAAAKxKGZNfj9mfNgAAAAAAAAA2AAAAAAABANMl4lQBAAAApbEO2+vgFhU1AAAAAAAAADUAAAAAAAEAU08QdwEAAAA5tYdPVzQe7jQAAAAAAAAANAAAAAAAAQD0Y/S9AQAAAEQkZHMQsbIoMwAAAAAAAAAzAAAAAAABAN7VFsgBAAAAPxi0B0CoVosyAAAAAAAAADAAAAAAAAEAgsrGHQIAAADD6gEgXWY+GDEAAAAAAAAAMQAAAAAAAQBd0wdLAQAAAD8YtAdAqFaLMAAAAAAAAAAwAAAAAAABAGBcd+cBAAAA7qDHn7YnSaYvAAAAAAAAAC8AAAAAAAEAuAdCXAEAAADxWUlRwXboUC4AAAAAAAAALgAAAAAAAQCK5S+qAQAAAKlI02vOMg8bLQAAAAAAAAAsAAAAAAABAOtjLMYCAAAAqUjTa84yDxssAAAAAAAAACwAAAAAAAEAojLWaQEAAAA11hrXSXZxeisAAAAAAAAAKwAAAAAAAQA3QNz6AQAAAMGZojxhuF7nKgAAAAAAAAAqAAAAAAABAK6AfZkBAAAAdMaiadq7HAQpAAAAAAAAACkAAAAAAAEAKR7+QwEAAADN+GRnye5sfigAAAAAAAAAAgAAAAAAAgAAAAAAJwAAAM34ZGfJ7mx+JwAAAAAAAAACAAAAAAACAAAAAAAmAAAAzfhkZ8nubH4mAAAAAAAAAAIAAAAAAAIAAAAAACUAAADN+GRnye5sfiUAAAAAAAAAAgAAAAAAAgAAAAAAJAAAAM34ZGfJ7mx+JAAAAAAAAAACAAAAAAACAAAAAAAjAAAAzfhkZ8nubH4jAAAAAAAAAAIAAAAAAAIAAAAAACIAAADN+GRnye5sfiIAAAAAAAAAAgAAAAAAAgAAAAAAIQAAAM34ZGfJ7mx+IQAAAAAAAAACAAAAAAACAAAAAAAgAAAAzfhkZ8nubH4gAAAAAAAAAAIAAAAAAAIAAAAAAB8AAADN+GRnye5sfh8AAAAAAAAAAgAAAAAAAgAAAAAAHgAAAM34ZGfJ7mx+HgAAAAAAAAACAAAAAAACAAAAAAAdAAAAzfhkZ8nubH4dAAAAAAAAAAIAAAAAAAIAAAAAABwAAADN+GRnye5sfhwAAAAAAAAAAgAAAAAAAgAAAAAAGwAAAM34ZGfJ7mx+GwAAAAAAAAACAAAAAAACAAAAAAAaAAAAzfhkZ8nubH4aAAAAAAAAAAIAAAAAAAIAAAAAABkAAADN+GRnye5sfhkAAAAAAAAAAgAAAAAAAgAAAAAAGAAAAM34ZGfJ7mx+GAAAAAAAAAACAAAAAAACAAAAAAAXAAAAzfhkZ8nubH4XAAAAAAAAAAIAAAAAAAIAAAAAABYAAADN+GRnye5sfhYAAAAAAAAAAgAAAAAAAgAAAAAAFQAAAM34ZGfJ7mx+FQAAAAAAAAACAAAAAAACAAAAAAAUAAAAzfhkZ8nubH4UAAAAAAAAAAIAAAAAAAIAAAAAABMAAADN+GRnye5sfhMAAAAAAAAAAgAAAAAAAgAAAAAAEgAAAM34ZGfJ7mx+EgAAAAAAAAACAAAAAAACAAAAAAARAAAAzfhkZ8nubH4RAAAAAAAAAAIAAAAAAAIAAAAAABAAAADN+GRnye5sfhAAAAAAAAAAAgAAAAAAAgAAAAAADwAAAM34ZGfJ7mx+DwAAAAAAAAACAAAAAAACAAAAAAAOAAAAzfhkZ8nubH4OAAAAAAAAAAIAAAAAAAIAAAAAAA0AAADN+GRnye5sfg0AAAAAAAAAAgAAAAAAAgAAAAAADAAAAM34ZGfJ7mx+DAAAAAAAAAACAAAAAAACAAAAAAALAAAAzfhkZ8nubH4LAAAAAAAAAAIAAAAAAAIAAAAAAAoAAADN+GRnye5sfgoAAAAAAAAAAgAAAAAAAgAAAAAACQAAAM34ZGfJ7mx+CQAAAAAAAAACAAAAAAACAAAAAAAIAAAAzfhkZ8nubH4IAAAAAAAAAAIAAAAAAAIAAAAAAAcAAADN+GRnye5sfgcAAAAAAAAAAgAAAAAAAgAAAAAABgAAAM34ZGfJ7mx+BgAAAAAAAAACAAAAAAACAAAAAAAFAAAAzfhkZ8nubH4FAAAAAAAAAAIAAAAAAAIAAAAAAAQAAADN+GRnye5sfgQAAAAAAAAAAgAAAAAAAgAAAAAAAwAAAM34ZGfJ7mx+AwAAAAAAAAACAAAAAAACAAAAAAACAAAAzfhkZ8nubH4CAAAAAAAAAAIAAAAAAAIAAAAAAAEAAAA=\"}"
          samples: {8-16/8: 2, 24-32/8: 1, 36-68/4: 1, 70-82/2: 1, 83-98: 1}
          alone: false
          partner_urls: [https://10.77.0.2:2380, https://10.77.0.3:2380]
      copies:
        - data:
            label: /var/lib/etcd/member.replaced
            cluster_id: 0xd92129f9c59bea9a
            member_id: 0x86bf9d278edcf5b2
            member_name: m1
            cluster_version: 3.6.0
            has_log: true
            is_log_intact: true
            term: 2
            last_term: 2
            last_index: 21
            commit: 21
            terms: [{term: 1, first: 1, last: 1}, {term: 2, first: 2, last: 21}]
            entry_samples: {3-4: 1, 6-21: 1}
            origin: bootstrap
            has_logged_writes: true
            last_change: last change 2027-01-01 18:06 UTC (file time; copying can reset it)
            has_backend: true
            consistent_index: 21
            revision: 18
            keys: "{\"auth\":[1,false],\"bumps\":[],\"checksum\":3747056012,\"compacted\":0,\"complete_shards\":256,\"corrupt\":false,\"gap\":\"\",\"groups\":[\"/\",\"//data/\"],\"heartbeats_after\":0,\"history_after\":0,\"names\":\"CwAvZGF0YS8wMDA3MgsAL2RhdGEvMDAwNzELAC9kYXRhLzAwMDYyCwAvZGF0YS8wMDA2OQsAL2RhdGEvMDAwNjgLAC9kYXRhLzAwMDY3CwAvZGF0YS8wMDA2NgsAL2RhdGEvMDAwNjMLAC9kYXRhLzAwMDY0CwAvZGF0YS8wMDA2MQsAL2RhdGEvMDAwMzgLAC9kYXRhLzAwMDU5CwAvZGF0YS8wMDA1OAsAL2RhdGEvMDAwNTcLAC9kYXRhLzAwMDU2\",\"objects_after\":0,\"revision\":18,\"writes\":\"wogb4i0Y6k0SAAAAAAAAABIAAAAAAAEAkyMXawEAAACWQs1sDygqPhEAAAAAAAAAEQAAAAAAAQD0AsW1AQAAAKeCwu+0Gwx4EAAAAAAAAAAIAAAAAAABALBKih0CAAAAlsJUQxP6RLAPAAAAAAAAAA8AAAAAAAEANt/IMgEAAADtxQqq1n8abA4AAAAAAAAADgAAAAAAAQDbSPTeAQAAABBi6TXGMJxlDQAAAAAAAAANAAAAAAABAKtGyUMBAAAAzml67bj1T2EMAAAAAAAAAAwAAAAAAAEAk+F6CwEAAABoT1niID4JnQsAAAAAAAAACQAAAAAAAQC/HJwWAgAAAHMnHRf4bZnbCgAAAAAAAAAKAAAAAAABAPJabnwBAAAAaE9Z4iA+CZ0JAAAAAAAAAAkAAAAAAAEAT/Nl8wEAAACngsLvtBsMeAgAAAAAAAAACAAAAAAAAQDjmar9AQAAAIKfSunUg6iKBwAAAAAAAAAHAAAAAAABADGfdG0BAAAAHxo4kGCn/20GAAAAAAAAAAYAAAAAAAEATShgcgEAAABmdNDKLEvUcAUAAAAAAAAABQAAAAAAAQCQwZfLAQAAAPmv0qNa7eMjBAAAAAAAAAAEAAAAAAABAAZ6sBUBAAAAKk7s8+c8T+4DAAAAAAAAAAMAAAAAAAEAgx82yAEAAAAXlOdvXfvFCAIAAAAAAAAAAgAAAAAAAQAhBwfZAQAAAA==\"}"
            samples: {2-18: 1}
            alone: true
            peer_urls: [https://10.77.0.1:2380]
          path: /var/lib/etcd/member.replaced
          is_given_up: true
          put_back:
            - {command: mv /var/lib/etcd/member /var/lib/etcd/member.replaced-2}
            - {command: mv -T /var/lib/etcd/member.replaced /var/lib/etcd/member}
      process: {is_running: false, age: none, is_connected: no}
      configuration: {file: /root/etcd.yaml}
      log: {was_signalled: true}
      commands:
        start:
          - sentence: start etcd
            command: mv /root/etcd.yaml /etc/kubernetes/manifests/
            action: start
            is_one_line: true
        stop: []
        confirm_stop: []
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - command: "etcdctl() { crictl exec $(crictl ps -q --name '^etcd$') etcdctl --endpoints=https://127.0.0.1:2379 --cacert=/etc/kubernetes/pki/etcd/ca.crt --cert=/etc/kubernetes/pki/etcd/server.crt --key=/etc/kubernetes/pki/etcd/server.key \"$@\"; }"
            place: {kind: here}
          - {command: etcdctl compact --physical 98 --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl defrag --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl alarm disarm, place: {kind: here}}
      checked: [database, WAL, alarms, free space, configuration, certificates, other members,
                "etcd's log"]
    advice: {cause: stopped, next: [start]}
    apply: members-answer
    prints: |
      etcd on m1 is not running.
      evidence  it was stopped by a signal (SIGTERM), and no problem was found that
                would prevent etcd from starting
      cluster   m2: running, but did not confirm a leader in time; m3: no response
                within 2 s
      data      term 2, index 107; a repair would lose nothing on this disk
      checked   database structure, WAL, alarms, free space, configuration,
                certificates, other members, etcd's log; the WAL confirms all values
      next      mv /root/etcd.yaml /etc/kubernetes/manifests/  # start etcd
  - diagnose: m2
    like: m1
    observed:
      self:
        member: m2.2
        members: [m2.2, m3, m1]
        revision: 115
        hash: {revision: 115, hash: 485201330}
      others:
        - member: m3
          reach: has-leader
          cluster_id: 0xd92129f9c59bea9a
          members: [m2.2, m3, m1]
          reads: yes
          revision: 115
          hash: {revision: 115, hash: 485201330}
        - member: m1
          reach: has-leader
          cluster_id: 0xd92129f9c59bea9a
          members: [m2.2, m3, m1]
          reads: yes
          revision: 115
          hash: {revision: 115, hash: 485201330}
      data:
        size: 81920
        summary:
          member_id: 0x35d3c5a9956e52da
          member_name: m2
          term: 3
          last_term: 3
          last_index: 128
          commit: 127
          terms:
            - {term: 1, first: 1, last: 1}
            - {term: 2, first: 2, last: 107}
            - {term: 3, first: 108, last: 128}
          entry_samples: {3-16/13: 2, 24-64/8: 1, 68-96/4: 1, 98-106/2: 1, 109-110: 1, 112-128: 1}
          consistent_index: 128
          revision: 115
          keys: none
          samples: {8-16/8: 2, 24-48/8: 1, 52-84/4: 1, 86-100/2: 1, 101-115: 1}
          repair_loss: none
          alone: false
          peer_urls: [https://10.77.0.2:2380]
          partner_urls: [https://10.77.0.3:2380, https://10.77.0.1:2380]
        repair: {is_possible: unknown}
      copies: []
      process: {age: 42}
      configuration: {name: m2, lists_only_itself: false}
      site:
        quota: 2147483648
        free_bytes: 354226176
        max_learners: 1
        advertised_peer_urls: [https://10.77.0.2:2380]
        listen_peer_urls: [https://10.77.0.2:2380]
        listens_on: {https://10.77.0.2:2380: yes}
      log:
        command: tail -n 50 /var/log/pods/kube-system_etcd-m2_0/etcd/0.log
        lines:
          - context deadline exceeded
          - " is starting a new election at term 2"
          - prober detected unhealthy status
          - lost TCP streaming connection with remote peer
      commands:
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - command: "etcdctl() { crictl exec $(crictl ps -q --name '^etcd$') etcdctl --endpoints=https://127.0.0.1:2379 --cacert=/etc/kubernetes/pki/etcd/ca.crt --cert=/etc/kubernetes/pki/etcd/server.crt --key=/etc/kubernetes/pki/etcd/server.key \"$@\"; }"
            place: {kind: here}
          - {command: etcdctl compact --physical 115 --command-timeout=10m, place: {kind: here}}
          - command: etcdctl defrag --endpoints=https://10.77.0.3:2379,https://10.77.0.1:2379 --command-timeout=10m
            place: {kind: here}
          - {command: etcdctl alarm disarm, place: {kind: here}}
      checked: [database, WAL, alarms, free space, configuration, certificates, other members,
                reads, hashes, "etcd's log"]
    advice: {cause: healthy, next: [nothing]}
    apply: in-use
    prints: |
      etcd on m2 is healthy.
      cluster   m1 and m3 are running and have a leader
      checked   hash compared with m1 and m3
      next      nothing to do
