about: A diverged member cannot rejoin under a NOSPACE alarm, so it is stopped while space is freed.
members:
  m1: {id: 1, name: m1, peer_urls: [http://10.0.0.1:2380]}
  m2: {id: 2, name: m2, peer_urls: [http://10.0.0.2:2380]}
  m3: {id: 3, name: m3, peer_urls: [http://10.0.0.3:2380]}
commands:
  - diagnose: m2
    observed:
      self:
        member: m2
        reach: has-leader
        cluster_id: 7
        members: [m1, m2, m3]
        is_leader: true
        hash: {revision: 129, hash: 1}
      others:
        - member: m1
          reach: has-leader
          cluster_id: 7
          members: [m1, m2, m3]
          hash: {revision: 129, hash: 2}
        - member: m3
          reach: has-leader
          cluster_id: 7
          members: [m1, m2, m3]
          hash: {revision: 129, hash: 1}
      commands: {rejoin: [{command: etcd-rescue rejoin, action: rejoin}]}
      process: {is_running: true}
      data: {state: present, cluster_id: 7}
    advice: {cause: members-diverged, next: [diagnose]}
  - diagnose: m2/2
    like: m2
    observed:
      data: {alarms: {no_space: true}}
    advice: {cause: members-diverged, next: [stop, rejoin]}
