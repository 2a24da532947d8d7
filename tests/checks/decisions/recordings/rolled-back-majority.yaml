about: The stopped member has writes that the serving majority lacks.
scene: outages/rolled-back-majority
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
  m2:
    id: 0x79c4fb063b06262a
    name: m2
    peer_urls: [http://10.77.0.2:2380]
    client_urls: [http://10.77.0.2:2379]
  m3.2:
    id: 0x4bc839b9af6f62a1
    name: m3
    peer_urls: [http://10.77.0.3:2380]
    client_urls: [http://10.77.0.3:2379]
commands:
  - diagnose: m3
    observed:
      self: {member: m3, hash: {revision: 62, hash: 2971739519}}
      others:
        - member: m1
          reach: has-leader
          cluster_id: 0xfb2a1dda88565b
          members: [m3, m1, m2]
          is_leader: true
          reads: yes
          cluster: {alarms: [], db_size: 73728, version: 3005, needs_login: no}
          revision: 63
          hash: {revision: 62, hash: 1806215621}
          data:
            cluster_id: 0xfb2a1dda88565b
            member_id: 0x69d88a3f5ae88b6f
            last_term: 3
            last_index: 73
            followers:
              - {id: 0x69613aab7e17b22b, next: 55}
              - {id: 0x69d88a3f5ae88b6f, match: 73, next: 74}
              - {id: 0x79c4fb063b06262a, match: 73, next: 74}
            has_backend: true
            revision: 63
            keys: "{\"answers\":[[10074523214528912247,62,1178425864,false,false],[16851707500495698840,32,3193370050,false,true],[9109918695054178509,47,0,false,true],[10450784642855091884,55,3361178355,false,false],[17116659458457584045,51,3263381180,false,false],[1566109259782641303,49,3384020557,false,false],[14979791939901740011,48,3946971715,false,false]],\"bumps\":[],\"checksum\":708642114,\"compacted\":63,\"complete_shards\":256,\"corrupt\":false,\"gap\":\"\",\"groups\":[\"/\",\"//data/\",\"/probe\"],\"heartbeats_after\":0,\"history_after\":63,\"names\":\"CwAvZGF0YS8wMDA3MQsAL2RhdGEvMDAwNjILAC9kYXRhLzAwMDY5CwAvZGF0YS8wMDA2OAsAL2RhdGEvMDAwNjcLAC9kYXRhLzAwMDY2CwAvZGF0YS8wMDA2MwsAL2RhdGEvMDAwNjQLAC9kYXRhLzAwMDYxCwAvZGF0YS8wMDAzOAsAL2RhdGEvMDAwNTkLAC9kYXRhLzAwMDU4CwAvZGF0YS8wMDA1NwsAL2RhdGEvMDAwNTYFAHByb2JlCwAvZGF0YS8wMDAyNgsAL2RhdGEvMDAwMzkLAC9kYXRhLzAwMDM3CwAvZGF0YS8wMDAzNgsAL2RhdGEvMDAwMDgLAC9kYXRhLzAwMDM0CwAvZGF0YS8wMDAzMwsAL2RhdGEvMDAwMzILAC9kYXRhLzAwMDMxCwAvZGF0YS8wMDAwNgsAL2RhdGEvMDAwMjkLAC9kYXRhLzAwMDI4CwAvZGF0YS8wMDAyNwsAL2RhdGEvMDAwMjMLAC9kYXRhLzAwMDI0CwAvZGF0YS8wMDAyMgsAL2RhdGEvMDAwMjELAC9kYXRhLzAwMDExCwAvZGF0YS8wMDAxOQsAL2RhdGEvMDAwMTgLAC9kYXRhLzAwMDE3CwAvZGF0YS8wMDAxNgsAL2RhdGEvMDAwMDcLAC9kYXRhLzAwMDE0CwAvZGF0YS8wMDAxMwsAL2RhdGEvMDAwMTILAC9kYXRhLzAwMDA5CwAvZGF0YS8wMDAwNAsAL2RhdGEvMDAwMDMLAC9kYXRhLzAwMDAyCwAvZGF0YS8wMDAwMQ==\",\"objects_after\":0,\"revision\":63,\"writes\":\"lkLNbA8oKj4/AAAAAAAAAD8AAAAAAAEA9ALFtQEAAACngsLvtBsMeD4AAAAAAAAANgAAAAAAAQCwSoodAgAAAJbCVEMT+kSwPQAAAAAAAAA9AAAAAAABADbfyDIBAAAA7cUKqtZ/Gmw8AAAAAAAAADwAAAAAAAEA20j03gEAAAAQYuk1xjCcZTsAAAAAAAAAOwAAAAAAAQCrRslDAQAAAM5peu249U9hOgAAAAAAAAA6AAAAAAABAJPhegsBAAAAaE9Z4iA+CZ05AAAAAAAAADcAAAAAAAEAvxycFgIAAABzJx0X+G2Z2zgAAAAAAAAAOAAAAAAAAQDyWm58AQAAAIKfSunUg6iKNQAAAAAAAAA1AAAAAAABADGfdG0BAAAAHxo4kGCn/200AAAAAAAAACoAAAAAAAEATShgcgIAAABmdNDKLEvUcDMAAAAAAAAAMwAAAAAAAQCQwZfLAQAAAPmv0qNa7eMjMgAAAAAAAAAyAAAAAAABAAZ6sBUBAAAAKk7s8+c8T+4xAAAAAAAAADEAAAAAAAEAgx82yAEAAAAXlOdvXfvFCDAAAAAAAAAAMAAAAAAAAQAhBwfZAQAAAM34ZGfJ7mx+LwAAAAAAAAACAAAAAAACAAAAAAAGAAAANj5xnzzk1RAsAAAAAAAAAB4AAAAAAAEAGKd1/AIAAADH0bHStkQ+XysAAAAAAAAAKwAAAAAAAQCofH3/AQAAAMjXI9HjYg0eKQAAAAAAAAApAAAAAAABAJCBBSEBAAAAKAlhW1QPNQ8oAAAAAAAAACgAAAAAAAEAspxEBQEAAAA/GLQHQKhWiycAAAAAAAAADAAAAAAAAQDdjpOGAwAAAJ7JNKXcJAkdJgAAAAAAAAAmAAAAAAABAKEzc3kBAAAAPaJBmCW4S+olAAAAAAAAACUAAAAAAAEA6tvMoAEAAAA/BZUn6huirSQAAAAAAAAAJAAAAAAAAQAai7RSAQAAAN9Bvs93Xxq1IwAAAAAAAAAjAAAAAAABAAtDQJUBAAAA8VlJUcF26FAiAAAAAAAAAAoAAAAAAAEAujAYLwIAAABWamipDeRkaiEAAAAAAAAAIQAAAAAAAQDfQp7gAQAAAJj71AGwSt3pIAAAAAAAAAAgAAAAAAABAML1Vr4BAAAAxld9iUKHSQ4fAAAAAAAAAB8AAAAAAAEABaZe3wEAAADNy5JktMy59x0AAAAAAAAAGwAAAAAAAQA+2Zb2AgAAAH75ubanaVzoHAAAAAAAAAAcAAAAAAABAATH5c0BAAAAuN89jga6VS0aAAAAAAAAABoAAAAAAAEAfjsC6AEAAABnKf+p02u5yRkAAAAAAAAAGQAAAAAAAQCjpsuYAQAAAEQkZHMQsbIoGAAAAAAAAAAPAAAAAAABAGoDP8ICAAAAVap9E1z54g4XAAAAAAAAABcAAAAAAAEABZFYlQEAAAAcEWERjcn+CRYAAAAAAAAAFgAAAAAAAQAGj7UJAQAAAHcbbIt85c+LFQAAAAAAAAAVAAAAAAABAKTC0eoBAAAAGNw1yoxLn7AUAAAAAAAAABQAAAAAAAEA/zv7cQEAAADuoMeftidJphMAAAAAAAAACwAAAAAAAQCYQXA0AgAAAKxKGZNfj9mfEgAAAAAAAAASAAAAAAABANMl4lQBAAAApbEO2+vgFhURAAAAAAAAABEAAAAAAAEAU08QdwEAAAA5tYdPVzQe7hAAAAAAAAAAEAAAAAAAAQD0Y/S9AQAAAMPqASBdZj4YDQAAAAAAAAANAAAAAAABAF3TB0sBAAAAqUjTa84yDxsJAAAAAAAAAAgAAAAAAAEA62MsxgIAAAA11hrXSXZxegcAAAAAAAAABwAAAAAAAQA3QNz6AQAAAMGZojxhuF7nBgAAAAAAAAAGAAAAAAABAK6AfZkBAAAAdMaiadq7HAQFAAAAAAAAAAUAAAAAAAEAKR7+QwEAAAA=\"}"
        - member: m2
          reach: has-leader
          cluster_id: 0xfb2a1dda88565b
          members: [m3, m1, m2]
          reads: yes
          cluster: {alarms: [], db_size: 73728, version: 3005, needs_login: no}
          revision: 63
          hash: {revision: 62, hash: 1806215621}
          data:
            cluster_id: 0xfb2a1dda88565b
            member_id: 0x69d88a3f5ae88b6f
            last_term: 3
            last_index: 73
            followers:
              - {id: 0x69613aab7e17b22b, next: 55}
              - {id: 0x69d88a3f5ae88b6f, match: 73, next: 74}
              - {id: 0x79c4fb063b06262a, match: 73, next: 74}
            has_backend: true
            revision: 63
            keys: "{\"answers\":[[10074523214528912247,62,1178425864,false,false],[16851707500495698840,32,3193370050,false,true],[9109918695054178509,47,0,false,true],[10450784642855091884,55,3361178355,false,false],[17116659458457584045,51,3263381180,false,false],[1566109259782641303,49,3384020557,false,false],[14979791939901740011,48,3946971715,false,false]],\"bumps\":[],\"checksum\":708642114,\"compacted\":63,\"complete_shards\":256,\"corrupt\":false,\"gap\":\"\",\"groups\":[\"/\",\"//data/\",\"/probe\"],\"heartbeats_after\":0,\"history_after\":63,\"names\":\"CwAvZGF0YS8wMDA3MQsAL2RhdGEvMDAwNjILAC9kYXRhLzAwMDY5CwAvZGF0YS8wMDA2OAsAL2RhdGEvMDAwNjcLAC9kYXRhLzAwMDY2CwAvZGF0YS8wMDA2MwsAL2RhdGEvMDAwNjQLAC9kYXRhLzAwMDYxCwAvZGF0YS8wMDAzOAsAL2RhdGEvMDAwNTkLAC9kYXRhLzAwMDU4CwAvZGF0YS8wMDA1NwsAL2RhdGEvMDAwNTYFAHByb2JlCwAvZGF0YS8wMDAyNgsAL2RhdGEvMDAwMzkLAC9kYXRhLzAwMDM3CwAvZGF0YS8wMDAzNgsAL2RhdGEvMDAwMDgLAC9kYXRhLzAwMDM0CwAvZGF0YS8wMDAzMwsAL2RhdGEvMDAwMzILAC9kYXRhLzAwMDMxCwAvZGF0YS8wMDAwNgsAL2RhdGEvMDAwMjkLAC9kYXRhLzAwMDI4CwAvZGF0YS8wMDAyNwsAL2RhdGEvMDAwMjMLAC9kYXRhLzAwMDI0CwAvZGF0YS8wMDAyMgsAL2RhdGEvMDAwMjELAC9kYXRhLzAwMDExCwAvZGF0YS8wMDAxOQsAL2RhdGEvMDAwMTgLAC9kYXRhLzAwMDE3CwAvZGF0YS8wMDAxNgsAL2RhdGEvMDAwMDcLAC9kYXRhLzAwMDE0CwAvZGF0YS8wMDAxMwsAL2RhdGEvMDAwMTILAC9kYXRhLzAwMDA5CwAvZGF0YS8wMDAwNAsAL2RhdGEvMDAwMDMLAC9kYXRhLzAwMDAyCwAvZGF0YS8wMDAwMQ==\",\"objects_after\":0,\"revision\":63,\"writes\":\"lkLNbA8oKj4/AAAAAAAAAD8AAAAAAAEA9ALFtQEAAACngsLvtBsMeD4AAAAAAAAANgAAAAAAAQCwSoodAgAAAJbCVEMT+kSwPQAAAAAAAAA9AAAAAAABADbfyDIBAAAA7cUKqtZ/Gmw8AAAAAAAAADwAAAAAAAEA20j03gEAAAAQYuk1xjCcZTsAAAAAAAAAOwAAAAAAAQCrRslDAQAAAM5peu249U9hOgAAAAAAAAA6AAAAAAABAJPhegsBAAAAaE9Z4iA+CZ05AAAAAAAAADcAAAAAAAEAvxycFgIAAABzJx0X+G2Z2zgAAAAAAAAAOAAAAAAAAQDyWm58AQAAAIKfSunUg6iKNQAAAAAAAAA1AAAAAAABADGfdG0BAAAAHxo4kGCn/200AAAAAAAAACoAAAAAAAEATShgcgIAAABmdNDKLEvUcDMAAAAAAAAAMwAAAAAAAQCQwZfLAQAAAPmv0qNa7eMjMgAAAAAAAAAyAAAAAAABAAZ6sBUBAAAAKk7s8+c8T+4xAAAAAAAAADEAAAAAAAEAgx82yAEAAAAXlOdvXfvFCDAAAAAAAAAAMAAAAAAAAQAhBwfZAQAAAM34ZGfJ7mx+LwAAAAAAAAACAAAAAAACAAAAAAAGAAAANj5xnzzk1RAsAAAAAAAAAB4AAAAAAAEAGKd1/AIAAADH0bHStkQ+XysAAAAAAAAAKwAAAAAAAQCofH3/AQAAAMjXI9HjYg0eKQAAAAAAAAApAAAAAAABAJCBBSEBAAAAKAlhW1QPNQ8oAAAAAAAAACgAAAAAAAEAspxEBQEAAAA/GLQHQKhWiycAAAAAAAAADAAAAAAAAQDdjpOGAwAAAJ7JNKXcJAkdJgAAAAAAAAAmAAAAAAABAKEzc3kBAAAAPaJBmCW4S+olAAAAAAAAACUAAAAAAAEA6tvMoAEAAAA/BZUn6huirSQAAAAAAAAAJAAAAAAAAQAai7RSAQAAAN9Bvs93Xxq1IwAAAAAAAAAjAAAAAAABAAtDQJUBAAAA8VlJUcF26FAiAAAAAAAAAAoAAAAAAAEAujAYLwIAAABWamipDeRkaiEAAAAAAAAAIQAAAAAAAQDfQp7gAQAAAJj71AGwSt3pIAAAAAAAAAAgAAAAAAABAML1Vr4BAAAAxld9iUKHSQ4fAAAAAAAAAB8AAAAAAAEABaZe3wEAAADNy5JktMy59x0AAAAAAAAAGwAAAAAAAQA+2Zb2AgAAAH75ubanaVzoHAAAAAAAAAAcAAAAAAABAATH5c0BAAAAuN89jga6VS0aAAAAAAAAABoAAAAAAAEAfjsC6AEAAABnKf+p02u5yRkAAAAAAAAAGQAAAAAAAQCjpsuYAQAAAEQkZHMQsbIoGAAAAAAAAAAPAAAAAAABAGoDP8ICAAAAVap9E1z54g4XAAAAAAAAABcAAAAAAAEABZFYlQEAAAAcEWERjcn+CRYAAAAAAAAAFgAAAAAAAQAGj7UJAQAAAHcbbIt85c+LFQAAAAAAAAAVAAAAAAABAKTC0eoBAAAAGNw1yoxLn7AUAAAAAAAAABQAAAAAAAEA/zv7cQEAAADuoMeftidJphMAAAAAAAAACwAAAAAAAQCYQXA0AgAAAKxKGZNfj9mfEgAAAAAAAAASAAAAAAABANMl4lQBAAAApbEO2+vgFhURAAAAAAAAABEAAAAAAAEAU08QdwEAAAA5tYdPVzQe7hAAAAAAAAAAEAAAAAAAAQD0Y/S9AQAAAMPqASBdZj4YDQAAAAAAAAANAAAAAAABAF3TB0sBAAAAqUjTa84yDxsJAAAAAAAAAAgAAAAAAAEA62MsxgIAAAA11hrXSXZxegcAAAAAAAAABwAAAAAAAQA3QNz6AQAAAMGZojxhuF7nBgAAAAAAAAAGAAAAAAABAK6AfZkBAAAAdMaiadq7HAQFAAAAAAAAAAUAAAAAAAEAKR7+QwEAAAA=\"}"
      data:
        state: present
        cluster_id: 0xfb2a1dda88565b
        version: 3005
        oldest_version: 3005
        size: 73728
        has_current_members: true
        is_database_checked: true
        confirmed_values: the WAL confirms all values
        summary:
          label: /var/lib/etcd
          cluster_id: 0xfb2a1dda88565b
          member_id: 0x69613aab7e17b22b
          member_name: m3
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
          last_change: last change 2027-01-01 18:01 UTC (file time; copying can reset it)
          has_backend: true
          consistent_index: 69
          revision: 62
          keys: "{\"auth\":[1,false],\"bumps\":[],\"checksum\":1647425727,\"compacted\":0,\"complete_shards\":256,\"corrupt\":false,\"gap\":\"\",\"groups\":[\"/\",\"//data/\",\"/probe\"],\"heartbeats_after\":0,\"history_after\":0,\"names\":\"CwAvZGF0YS8wMDAxNwsAL2RhdGEvMDAwNTQLAC9kYXRhLzAwMDUzCwAvZGF0YS8wMDA1MgsAL2RhdGEvMDAwNTELAC9kYXRhLzAwMDMyCwAvZGF0YS8wMDA0OQsAL2RhdGEvMDAwNDgLAC9kYXRhLzAwMDQ3CwAvZGF0YS8wMDA0NgsAL2RhdGEvMDAwMjQLAC9kYXRhLzAwMDQ0CwAvZGF0YS8wMDA0MwsAL2RhdGEvMDAwNDILAC9kYXRhLzAwMDQxBQBwcm9iZQsAL2RhdGEvMDAwMjYLAC9kYXRhLzAwMDM5CwAvZGF0YS8wMDAzOAsAL2RhdGEvMDAwMzcLAC9kYXRhLzAwMDM2CwAvZGF0YS8wMDAwOAsAL2RhdGEvMDAwMzQLAC9kYXRhLzAwMDMzCwAvZGF0YS8wMDAzMQsAL2RhdGEvMDAwMDYLAC9kYXRhLzAwMDI5CwAvZGF0YS8wMDAyOAsAL2RhdGEvMDAwMjcLAC9kYXRhLzAwMDIzCwAvZGF0YS8wMDAyMgsAL2RhdGEvMDAwMjELAC9kYXRhLzAwMDExCwAvZGF0YS8wMDAxOQsAL2RhdGEvMDAwMTgLAC9kYXRhLzAwMDE2CwAvZGF0YS8wMDAwNwsAL2RhdGEvMDAwMTQLAC9kYXRhLzAwMDEzCwAvZGF0YS8wMDAxMgsAL2RhdGEvMDAwMDkLAC9kYXRhLzAwMDA0CwAvZGF0YS8wMDAwMwsAL2RhdGEvMDAwMDILAC9kYXRhLzAwMDAx\",\"objects_after\":0,\"revision\":62,\"writes\":\"dxtsi3zlz4s+AAAAAAAAABUAAAAAAAEACFo9RgIAAACtabEtRSM61D0AAAAAAAAAPQAAAAAAAQCGmd5eAQAAAP5TSSp4/8KhPAAAAAAAAAA8AAAAAAABAE44VRIBAAAAnnBRO7NWePI7AAAAAAAAADsAAAAAAAEAakaCcAEAAAB/z5/VpZCkdjoAAAAAAAAAOgAAAAAAAQAh+90uAQAAAD8FlSfqG6KtOQAAAAAAAAAkAAAAAAABACaGSqMCAAAAu/U04DM63s44AAAAAAAAADgAAAAAAAEAWHXDzQEAAACsPnwVQ6UIkTcAAAAAAAAANwAAAAAAAQDzglfIAQAAAFo0bWQgAsYPNgAAAAAAAAA2AAAAAAABAEQHZyMBAAAAfsOqE9l1IR41AAAAAAAAADUAAAAAAAEAwHfQ5gEAAAB++bm2p2lc6DQAAAAAAAAAHAAAAAAAAQC7r8G2AgAAAK3BseoWl4rtMwAAAAAAAAAzAAAAAAABALw+g8IBAAAAcsjilWzCebIyAAAAAAAAADIAAAAAAAEAzFH2nwEAAACXVsv8EvC7FTEAAAAAAAAAMQAAAAAAAQBNDrTJAQAAAOtTGitn6eLPMAAAAAAAAAAwAAAAAAABAEMCQusBAAAAzfhkZ8nubH4vAAAAAAAAAAIAAAAAAAIAAAAAAAYAAADN+GRnye5sfi4AAAAAAAAAAgAAAAAAAgAAAAAABQAAAM34ZGfJ7mx+LQAAAAAAAAACAAAAAAACAAAAAAAEAAAANj5xnzzk1RAsAAAAAAAAAB4AAAAAAAEAGKd1/AIAAADH0bHStkQ+XysAAAAAAAAAKwAAAAAAAQCofH3/AQAAAB8aOJBgp/9tKgAAAAAAAAAqAAAAAAABALZSvtoBAAAAyNcj0eNiDR4pAAAAAAAAACkAAAAAAAEAkIEFIQEAAAAoCWFbVA81DygAAAAAAAAAKAAAAAAAAQCynEQFAQAAAD8YtAdAqFaLJwAAAAAAAAAMAAAAAAABAN2Ok4YDAAAAnsk0pdwkCR0mAAAAAAAAACYAAAAAAAEAoTNzeQEAAAA9okGYJbhL6iUAAAAAAAAAJQAAAAAAAQDq28ygAQAAAD8FlSfqG6KtJAAAAAAAAAAkAAAAAAABABqLtFIBAAAA30G+z3dfGrUjAAAAAAAAACMAAAAAAAEAC0NAlQEAAADxWUlRwXboUCIAAAAAAAAACgAAAAAAAQC6MBgvAgAAAFZqaKkN5GRqIQAAAAAAAAAhAAAAAAABAN9CnuABAAAAmPvUAbBK3ekgAAAAAAAAACAAAAAAAAEAwvVWvgEAAADGV32JQodJDh8AAAAAAAAAHwAAAAAAAQAFpl7fAQAAADY+cZ885NUQHgAAAAAAAAAeAAAAAAABABKqwqMBAAAAzcuSZLTMufcdAAAAAAAAABsAAAAAAAEAPtmW9gIAAAB++bm2p2lc6BwAAAAAAAAAHAAAAAAAAQAEx+XNAQAAAM3LkmS0zLn3GwAAAAAAAAAbAAAAAAABAJc+S2kBAAAAuN89jga6VS0aAAAAAAAAABoAAAAAAAEAfjsC6AEAAABnKf+p02u5yRkAAAAAAAAAGQAAAAAAAQCjpsuYAQAAAEQkZHMQsbIoGAAAAAAAAAAPAAAAAAABAGoDP8ICAAAAVap9E1z54g4XAAAAAAAAABcAAAAAAAEABZFYlQEAAAAcEWERjcn+CRYAAAAAAAAAFgAAAAAAAQAGj7UJAQAAAHcbbIt85c+LFQAAAAAAAAAVAAAAAAABAKTC0eoBAAAAGNw1yoxLn7AUAAAAAAAAABQAAAAAAAEA/zv7cQEAAADuoMeftidJphMAAAAAAAAACwAAAAAAAQCYQXA0AgAAAKxKGZNfj9mfEgAAAAAAAAASAAAAAAABANMl4lQBAAAApbEO2+vgFhURAAAAAAAAABEAAAAAAAEAU08QdwEAAAA5tYdPVzQe7hAAAAAAAAAAEAAAAAAAAQD0Y/S9AQAAAEQkZHMQsbIoDwAAAAAAAAAPAAAAAAABAN7VFsgBAAAAPxi0B0CoVosOAAAAAAAAAAwAAAAAAAEAgsrGHQIAAADD6gEgXWY+GA0AAAAAAAAADQAAAAAAAQBd0wdLAQAAAD8YtAdAqFaLDAAAAAAAAAAMAAAAAAABAGBcd+cBAAAA7qDHn7YnSaYLAAAAAAAAAAsAAAAAAAEAuAdCXAEAAADxWUlRwXboUAoAAAAAAAAACgAAAAAAAQCK5S+qAQAAAKlI02vOMg8bCQAAAAAAAAAIAAAAAAABAOtjLMYCAAAAqUjTa84yDxsIAAAAAAAAAAgAAAAAAAEAojLWaQEAAAA11hrXSXZxegcAAAAAAAAABwAAAAAAAQA3QNz6AQAAAMGZojxhuF7nBgAAAAAAAAAGAAAAAAABAK6AfZkBAAAAdMaiadq7HAQFAAAAAAAAAAUAAAAAAAEAKR7+QwEAAADN+GRnye5sfgQAAAAAAAAAAgAAAAAAAgAAAAAAAwAAAM34ZGfJ7mx+AwAAAAAAAAACAAAAAAACAAAAAAACAAAAzfhkZ8nubH4CAAAAAAAAAAIAAAAAAAIAAAAAAAEAAAA=\"}"
          samples: {4-32/4: 1, 34-46/2: 1, 47-62: 1}
          repair_loss: 0
          peer_urls: [http://10.77.0.3:2380]
          partner_urls: [http://10.77.0.1:2380, http://10.77.0.2:2380]
        repair: {is_possible: yes}
      process: {is_connected: no}
      configuration: {name: m3, file: /etc/systemd/system/etcd.service, quota: 2147483648}
      site:
        quota: 2147483648
        free_bytes: 373014528
        max_learners: 1
        advertised_peer_urls: [http://10.77.0.3:2380]
        listen_peer_urls: [http://10.77.0.3:2380]
        listens_on: {http://10.77.0.3:2380: yes}
      log: {command: tail -n 50 /var/log/etcd.log, supervisor_command: journalctl -n 50 -u etcd}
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
          - {command: etcdctl defrag --command-timeout=10m, place: {kind: here}}
          - {command: etcdctl alarm disarm, place: {kind: here}}
      checked: [database, WAL, alarms, free space, configuration, certificates, other members,
                "etcd's log"]
    advice: {cause: members-diverged, next: [look, look, look, compare]}
    apply: members-answer
    prints: |
      m3 has writes that its cluster lacks.
      evidence  the other members were emptied or rolled back, and serve older data
                keeping this disk loses 13 keys under /data/; and changes to 1 key
                under /data/. Keeping m1 loses 12 keys under /data/; and changes to 3
                keys under /data/
      data      term 2, index 69; a repair would lose nothing on this disk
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
        members: [m3, m1, m2]
        is_leader: true
        reads: yes
        revision: 63
        hash: {revision: 63, hash: 3971750406}
      others:
        - {member: m3, reach: down, reason: connection refused}
        - member: m2
          reach: has-leader
          cluster_id: 0xfb2a1dda88565b
          members: [m3, m1, m2]
          reads: yes
          cluster: {alarms: [], db_size: 73728, version: 3005, needs_login: no}
          revision: 63
          hash: {revision: 63, hash: 3971750406}
      data:
        summary:
          member_id: 0x69d88a3f5ae88b6f
          member_name: m1
          term: 3
          last_term: 3
          last_index: 73
          commit: 72
          terms:
            - {term: 1, first: 1, last: 3}
            - {term: 2, first: 4, last: 54}
            - {term: 3, first: 55, last: 73}
          entry_samples: {5-8/3: 1, 12-40/4: 1, 42-54/2: 1, 56-58/2: 2, 59-69: 2, 70-73: 1}
          consistent_index: 73
          revision: 63
          keys: "{\"auth\":[1,false],\"bumps\":[],\"checksum\":3530586436,\"compacted\":0,\"complete_shards\":256,\"corrupt\":false,\"gap\":\"\",\"groups\":[\"/\",\"//data/\",\"/probe\"],\"heartbeats_after\":0,\"history_after\":0,\"names\":\"CwAvZGF0YS8wMDA3MQsAL2RhdGEvMDAwNjILAC9kYXRhLzAwMDY5CwAvZGF0YS8wMDA2OAsAL2RhdGEvMDAwNjcLAC9kYXRhLzAwMDY2CwAvZGF0YS8wMDA2MwsAL2RhdGEvMDAwNjQLAC9kYXRhLzAwMDYxCwAvZGF0YS8wMDAzOAsAL2RhdGEvMDAwNTkLAC9kYXRhLzAwMDU4CwAvZGF0YS8wMDA1NwsAL2RhdGEvMDAwNTYFAHByb2JlCwAvZGF0YS8wMDAyNgsAL2RhdGEvMDAwMzkLAC9kYXRhLzAwMDM3CwAvZGF0YS8wMDAzNgsAL2RhdGEvMDAwMDgLAC9kYXRhLzAwMDM0CwAvZGF0YS8wMDAzMwsAL2RhdGEvMDAwMzILAC9kYXRhLzAwMDMxCwAvZGF0YS8wMDAwNgsAL2RhdGEvMDAwMjkLAC9kYXRhLzAwMDI4CwAvZGF0YS8wMDAyNwsAL2RhdGEvMDAwMjMLAC9kYXRhLzAwMDI0CwAvZGF0YS8wMDAyMgsAL2RhdGEvMDAwMjELAC9kYXRhLzAwMDExCwAvZGF0YS8wMDAxOQsAL2RhdGEvMDAwMTgLAC9kYXRhLzAwMDE3CwAvZGF0YS8wMDAxNgsAL2RhdGEvMDAwMDcLAC9kYXRhLzAwMDE0CwAvZGF0YS8wMDAxMwsAL2RhdGEvMDAwMTILAC9kYXRhLzAwMDA5CwAvZGF0YS8wMDAwNAsAL2RhdGEvMDAwMDMLAC9kYXRhLzAwMDAyCwAvZGF0YS8wMDAwMQ==\",\"objects_after\":0,\"revision\":63,\"writes\":\"lkLNbA8oKj4/AAAAAAAAAD8AAAAAAAEA9ALFtQEAAACngsLvtBsMeD4AAAAAAAAANgAAAAAAAQCwSoodAgAAAJbCVEMT+kSwPQAAAAAAAAA9AAAAAAABADbfyDIBAAAA7cUKqtZ/Gmw8AAAAAAAAADwAAAAAAAEA20j03gEAAAAQYuk1xjCcZTsAAAAAAAAAOwAAAAAAAQCrRslDAQAAAM5peu249U9hOgAAAAAAAAA6AAAAAAABAJPhegsBAAAAaE9Z4iA+CZ05AAAAAAAAADcAAAAAAAEAvxycFgIAAABzJx0X+G2Z2zgAAAAAAAAAOAAAAAAAAQDyWm58AQAAAGhPWeIgPgmdNwAAAAAAAAA3AAAAAAABAE/zZfMBAAAAp4LC77QbDHg2AAAAAAAAADYAAAAAAAEA45mq/QEAAACCn0rp1IOoijUAAAAAAAAANQAAAAAAAQAxn3RtAQAAAB8aOJBgp/9tNAAAAAAAAAAqAAAAAAABAE0oYHICAAAAZnTQyixL1HAzAAAAAAAAADMAAAAAAAEAkMGXywEAAAD5r9KjWu3jIzIAAAAAAAAAMgAAAAAAAQAGerAVAQAAACpO7PPnPE/uMQAAAAAAAAAxAAAAAAABAIMfNsgBAAAAF5Tnb137xQgwAAAAAAAAADAAAAAAAAEAIQcH2QEAAADN+GRnye5sfi8AAAAAAAAAAgAAAAAAAgAAAAAABgAAAM34ZGfJ7mx+LgAAAAAAAAACAAAAAAACAAAAAAAFAAAAzfhkZ8nubH4tAAAAAAAAAAIAAAAAAAIAAAAAAAQAAAA2PnGfPOTVECwAAAAAAAAAHgAAAAAAAQAYp3X8AgAAAMfRsdK2RD5fKwAAAAAAAAArAAAAAAABAKh8ff8BAAAAHxo4kGCn/20qAAAAAAAAACoAAAAAAAEAtlK+2gEAAADI1yPR42INHikAAAAAAAAAKQAAAAAAAQCQgQUhAQAAACgJYVtUDzUPKAAAAAAAAAAoAAAAAAABALKcRAUBAAAAPxi0B0CoVosnAAAAAAAAAAwAAAAAAAEA3Y6ThgMAAACeyTSl3CQJHSYAAAAAAAAAJgAAAAAAAQChM3N5AQAAAD2iQZgluEvqJQAAAAAAAAAlAAAAAAABAOrbzKABAAAAPwWVJ+oboq0kAAAAAAAAACQAAAAAAAEAGou0UgEAAADfQb7Pd18atSMAAAAAAAAAIwAAAAAAAQALQ0CVAQAAAPFZSVHBduhQIgAAAAAAAAAKAAAAAAABALowGC8CAAAAVmpoqQ3kZGohAAAAAAAAACEAAAAAAAEA30Ke4AEAAACY+9QBsErd6SAAAAAAAAAAIAAAAAAAAQDC9Va+AQAAAMZXfYlCh0kOHwAAAAAAAAAfAAAAAAABAAWmXt8BAAAANj5xnzzk1RAeAAAAAAAAAB4AAAAAAAEAEqrCowEAAADNy5JktMy59x0AAAAAAAAAGwAAAAAAAQA+2Zb2AgAAAH75ubanaVzoHAAAAAAAAAAcAAAAAAABAATH5c0BAAAAzcuSZLTMufcbAAAAAAAAABsAAAAAAAEAlz5LaQEAAAC43z2OBrpVLRoAAAAAAAAAGgAAAAAAAQB+OwLoAQAAAGcp/6nTa7nJGQAAAAAAAAAZAAAAAAABAKOmy5gBAAAARCRkcxCxsigYAAAAAAAAAA8AAAAAAAEAagM/wgIAAABVqn0TXPniDhcAAAAAAAAAFwAAAAAAAQAFkViVAQAAABwRYRGNyf4JFgAAAAAAAAAWAAAAAAABAAaPtQkBAAAAdxtsi3zlz4sVAAAAAAAAABUAAAAAAAEApMLR6gEAAAAY3DXKjEufsBQAAAAAAAAAFAAAAAAAAQD/O/txAQAAAO6gx5+2J0mmEwAAAAAAAAALAAAAAAABAJhBcDQCAAAArEoZk1+P2Z8SAAAAAAAAABIAAAAAAAEA0yXiVAEAAAClsQ7b6+AWFREAAAAAAAAAEQAAAAAAAQBTTxB3AQAAADm1h09XNB7uEAAAAAAAAAAQAAAAAAABAPRj9L0BAAAARCRkcxCxsigPAAAAAAAAAA8AAAAAAAEA3tUWyAEAAAA/GLQHQKhWiw4AAAAAAAAADAAAAAAAAQCCysYdAgAAAMPqASBdZj4YDQAAAAAAAAANAAAAAAABAF3TB0sBAAAAPxi0B0CoVosMAAAAAAAAAAwAAAAAAAEAYFx35wEAAADuoMeftidJpgsAAAAAAAAACwAAAAAAAQC4B0JcAQAAAPFZSVHBduhQCgAAAAAAAAAKAAAAAAABAIrlL6oBAAAAqUjTa84yDxsJAAAAAAAAAAgAAAAAAAEA62MsxgIAAACpSNNrzjIPGwgAAAAAAAAACAAAAAAAAQCiMtZpAQAAADXWGtdJdnF6BwAAAAAAAAAHAAAAAAABADdA3PoBAAAAwZmiPGG4XucGAAAAAAAAAAYAAAAAAAEAroB9mQEAAAB0xqJp2rscBAUAAAAAAAAABQAAAAAAAQApHv5DAQAAAM34ZGfJ7mx+BAAAAAAAAAACAAAAAAACAAAAAAADAAAAzfhkZ8nubH4DAAAAAAAAAAIAAAAAAAIAAAAAAAIAAADN+GRnye5sfgIAAAAAAAAAAgAAAAAAAgAAAAAAAQAAAA==\"}"
          samples: {4-32/4: 1, 34-46/2: 1, 48-62: 2, "63": 1}
          repair_loss: none
          peer_urls: [http://10.77.0.1:2380]
          partner_urls: [http://10.77.0.3:2380, http://10.77.0.2:2380]
        repair: {is_possible: unknown}
      process: {is_running: true, age: 3, is_connected: yes}
      configuration: {name: m1, version: 3005}
      site:
        free_bytes: 356343808
        advertised_peer_urls: [http://10.77.0.1:2380]
        listen_peer_urls: [http://10.77.0.1:2380]
        listens_on: {http://10.77.0.1:2380: yes}
      log: {lines: [" is starting a new election at term 2"]}
      commands:
        etcdctl_of_leader: ""
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - {command: etcdctl compact --physical 63 --command-timeout=10m, place: {kind: here}}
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
        - {member: m3, reach: down, reason: connection refused}
        - member: m1
          reach: has-leader
          cluster_id: 0xfb2a1dda88565b
          members: [m3, m1, m2]
          is_leader: true
          reads: yes
          cluster: {alarms: [], db_size: 73728, version: 3005, needs_login: no}
          revision: 63
          hash: {revision: 63, hash: 3971750406}
      data:
        summary:
          member_id: 0x79c4fb063b06262a
          member_name: m2
          peer_urls: [http://10.77.0.2:2380]
          partner_urls: [http://10.77.0.3:2380, http://10.77.0.1:2380]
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
          - {command: etcdctl compact --physical 63 --command-timeout=10m, place: {kind: here}}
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
                under /data/. Keeping m1 loses 12 keys under /data/; and changes to 3
                keys under /data/
      data      term 2, index 69; a repair would lose nothing on this disk
      note      only one history can be kept, so you have to choose
      next      on m1: etcd-rescue diagnose --json > m1.json
                on m2: etcd-rescue diagnose --json > m2.json
                here:  etcd-rescue diagnose /var/lib/etcd --json > m3.json
                copy the files to this machine, then compare them:
                here:  etcd-rescue compare m1.json m2.json m3.json
  - compare: [m1, m2, m3/2]
    advice: {keep: m1, next: [compare, stop, confirm, rejoin, diagnose]}
    prints: |
      Only one of these histories can be kept, and you have to choose.

      choice    m1 and m2 (serving now)
                last change 2027-01-01 18:01 UTC (file time; copying can reset it)
                keeping m1 loses 12 keys under /data/; and changes to 3 keys under
                /data/ (-v lists them)

      choice    m3
                last change 2027-01-01 18:01 UTC (file time; copying can reset it)
                keeping m3 loses 13 keys under /data/; and changes to 1 key under
                /data/ (-v lists them)
  - diagnose: m3/3
    like: m3
    observed:
      self:
        member: m3.2
        reach: has-leader
        cluster_id: 0xfb2a1dda88565b
        members: [m3.2, m1, m2]
        reads: yes
        revision: 64
        hash: {revision: 64, hash: 225393633}
      others:
        - member: m1
          reach: has-leader
          cluster_id: 0xfb2a1dda88565b
          members: [m3.2, m1, m2]
          is_leader: true
          reads: yes
          revision: 64
          hash: {revision: 64, hash: 225393633}
        - member: m2
          reach: has-leader
          cluster_id: 0xfb2a1dda88565b
          members: [m3.2, m1, m2]
          reads: yes
          revision: 64
          hash: {revision: 64, hash: 225393633}
      data:
        size: 61440
        summary:
          member_id: 0x4bc839b9af6f62a1
          term: 3
          last_term: 3
          last_index: 83
          commit: 82
          terms:
            - {term: 1, first: 1, last: 3}
            - {term: 2, first: 4, last: 54}
            - {term: 3, first: 55, last: 83}
          entry_samples: {5-8/3: 1, 16-52/4: 1, "54": 1, 56-68/2: 2, "69": 2, 70-75: 1, 77-79/2: 1,
                          80-82/2: 1, "83": 1}
          consistent_index: 83
          revision: 64
          keys: none
          samples: {4-32/4: 1, 34-46/2: 1, 48-62: 2, 63-64: 1}
          repair_loss: none
        repair: {is_possible: unknown}
      process: {is_running: true, age: 1, is_connected: yes}
      configuration: {version: 3005}
      site: {free_bytes: 308928512}
      commands:
        free_quota:
          - sentence: free space in the database, so that etcd accepts writes again
            is_one_line: true
          - {command: etcdctl compact --physical 64 --command-timeout=10m, place: {kind: here}}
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
      checked   hash compared with m1 and m2
      next      nothing to do
