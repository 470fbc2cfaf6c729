# Runs four validators on one machine. Create the network once; this prints the passphrase of the wallets:
#   docker compose -f docker/compose.yaml run --rm create
# Start the nodes:
#   docker compose -f docker/compose.yaml up --detach --wait
# Clients call http://127.0.0.1:7401.
#
# All four nodes share a volume here. In production each organisation has a volume of its own, with only its own keys.
# The volume also holds the wallets, for commands such as
#   docker compose -f docker/compose.yaml exec node0 quorate wallet balance treasury --home /var/lib/quorate/net
#
# Install a module (modules/installed/README.md) in each node, whether it runs or has stopped. The volume keeps it:
#   docker compose -f docker/compose.yaml run --rm -T --entrypoint sh node0 -c 'cat > /tmp/m.js && quorate module install /tmp/m.js' < counter.js
#
# There is no restart policy on purpose. If a node stops by itself, somebody usually has to find out why first (docs/recovery.md), and
# Docker cannot tell that from a crash. The second command above starts the node again. If a quorum was missing, the other nodes are still
# unhealthy, and the command fails although it starts the node: then leave out --wait.
#
# With Prometheus, and Grafana at http://127.0.0.1:3000/d/quorate:
#   docker compose -f docker/compose.yaml --profile monitoring up --detach --wait
name: quorate

x-node: &node
  image: quorate:0.4.0
  build:
    context: ..
    dockerfile: docker/Dockerfile
  # Forwards signals. Without it a node that is still loading would ignore them, as the first process of its container.
  init: true
  # Limits the size of the logs. By default Docker keeps every line.
  logging:
    driver: local
  stop_grace_period: 30s
  volumes:
    - network:/var/lib/quorate

# Callers need no token: the ports are published on loopback only, and no other container is in this network.
x-open: &open
  QUORATE_RPC_OPEN: "true"
  QUORATE_METRICS_OPEN: "true"

services:
  create:
    <<: *node
    profiles: ["create"]
    command: ["network", "create", "--validators", "4", "--engine", "pbft", "--out", "/var/lib/quorate/net", "--json"]

  node0:
    <<: *node
    environment:
      <<: *open
      QUORATE_HOME: /var/lib/quorate/net/node0
      QUORATE_NETWORK_PEERS: /dns4/node1/tcp/7400,/dns4/node2/tcp/7400,/dns4/node3/tcp/7400
      QUORATE_RPC_HOSTS: node0
    ports:
      - 127.0.0.1:7401:7401
      - 127.0.0.1:7402:7402

  node1:
    <<: *node
    environment:
      <<: *open
      QUORATE_HOME: /var/lib/quorate/net/node1
      QUORATE_NETWORK_PEERS: /dns4/node0/tcp/7400,/dns4/node2/tcp/7400,/dns4/node3/tcp/7400
      QUORATE_RPC_HOSTS: node1
    ports:
      - 127.0.0.1:7411:7401
      - 127.0.0.1:7412:7402

  node2:
    <<: *node
    environment:
      <<: *open
      QUORATE_HOME: /var/lib/quorate/net/node2
      QUORATE_NETWORK_PEERS: /dns4/node0/tcp/7400,/dns4/node1/tcp/7400,/dns4/node3/tcp/7400
      QUORATE_RPC_HOSTS: node2
    ports:
      - 127.0.0.1:7421:7401
      - 127.0.0.1:7422:7402

  node3:
    <<: *node
    environment:
      <<: *open
      QUORATE_HOME: /var/lib/quorate/net/node3
      QUORATE_NETWORK_PEERS: /dns4/node0/tcp/7400,/dns4/node1/tcp/7400,/dns4/node2/tcp/7400
      QUORATE_RPC_HOSTS: node3
    ports:
      - 127.0.0.1:7431:7401
      - 127.0.0.1:7432:7402

  prometheus:
    image: prom/prometheus:v3.15.0
    profiles: ["monitoring"]
    volumes:
      - ./prometheus.yml:/etc/prometheus/prometheus.yml:ro
      - ./alerts.yml:/etc/prometheus/alerts.yml:ro
    ports:
      - 127.0.0.1:9090:9090

  grafana:
    image: grafana/grafana:13.2.1
    profiles: ["monitoring"]
    environment:
      GF_AUTH_ANONYMOUS_ENABLED: "true"
    volumes:
      - ./grafana/datasource.yml:/etc/grafana/provisioning/datasources/quorate.yml:ro
      - ./grafana/dashboards.yml:/etc/grafana/provisioning/dashboards/quorate.yml:ro
      - ./grafana/quorate.json:/etc/quorate/quorate.json:ro
    ports:
      - 127.0.0.1:3000:3000

volumes:
  network:
