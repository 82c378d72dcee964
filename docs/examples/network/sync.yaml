repository: network.git
cache_dir: var/clones
interval: 5s
# Clients skip endpoints that are down, so the store can move while they run.
endpoints: ["127.0.0.1:8401", "127.0.0.1:8402", "127.0.0.1:8403", "127.0.0.1:8404",
            "127.0.0.1:8405", "127.0.0.1:8406", "127.0.0.1:8407", "127.0.0.1:8408"]
areas:
  - {folder: nodes, owner: git}
  - {folder: routes, owner: git}
  - {folder: topology, owner: git}
  - {folder: users, owner: core, secrets: ["*.token"]}
  - {folder: status/core1, owner: core1, winner: store}
  - {folder: status/core2, owner: core2, winner: store}
  - {folder: status/core3, owner: core3, winner: store}
  - {folder: status/core4, owner: core4, winner: store}
  - {folder: status/core5, owner: core5, winner: store}
