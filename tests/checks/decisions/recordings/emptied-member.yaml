about: A member that has lost its data rejoins the two that still have a leader.
members:
  m1: {id: 1, name: m1, peer_urls: [http://10.0.0.1:2380]}
  m2: {id: 2, name: m2, peer_urls: [http://10.0.0.2:2380]}
  m3: {id: 3, name: m3, peer_urls: [http://10.0.0.3:2380]}
commands:
  - diagnose: m1
    observed:
      self: {member: m1}
      others:
        - {member: m2, reach: has-leader, cluster_id: 7, members: [m1, m2, m3], is_leader: true}
        - {member: m3, reach: has-leader, cluster_id: 7, members: [m1, m2, m3]}
      data: {state: empty}
      commands: {rejoin: [{command: etcd-rescue rejoin, action: rejoin}]}
    advice: {cause: member-emptied, next: [rejoin]}
