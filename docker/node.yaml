# Runs the node of one organisation: see "A network of several organisations" in docs/operations.md.
# Build the image in a checkout, and create the keys of the node once. This prints the public ones:
#   docker build -f docker/Dockerfile -t quorate:0.4.0 .
#   docker compose -f docker/node.yaml run --rm node node create
# Put the genesis file into the volume, and list the other nodes in QUORATE_NETWORK_PEERS below. Then check and start the node:
#   docker compose -f docker/node.yaml run --rm -T --entrypoint tee node genesis.json < genesis.json
#   docker compose -f docker/node.yaml run --rm node doctor
#   docker compose -f docker/node.yaml up --detach
# It is unhealthy while /health/ready returns 503, as until enough of the other nodes are running. `docker inspect`
# shows the reason. Do not use anything that restarts unhealthy containers.
#
# Install a module (modules/installed/README.md), whether the node runs or has stopped. The volume keeps it:
#   docker compose -f docker/node.yaml run --rm -T --entrypoint sh node -c 'cat > /tmp/m.js && quorate module install /tmp/m.js' < counter.js
#
# - The node runs as user 1000. A directory that is mounted instead of the volume must belong to that user, or to the
#   one of --user.
# - keys/ can be mounted as a secret, whose files belong to root and are readable by a group of the node's user (0440).
#   Keep the volume in which the keys were created: see "A key that has never voted" in docs/recovery.md.
# - All callers through a published port, or through a proxy in another container, have one address for the node. They
#   share rpc.callsPerSecond and half of rpc.connectionsMax: raise both.
# - Nothing starts the container after a reboot: let the machine run `up --detach` as above. To upgrade the node,
#   build the new version, change the tag of the image below, and run that command.
name: quorate-node

services:
  node:
    image: quorate:0.4.0
    init: true
    read_only: true
    tmpfs:
      - /tmp
    logging:
      driver: local
    stop_grace_period: 30s
    environment:
      QUORATE_NETWORK_PEERS: /dns4/south.example/tcp/7400,/dns4/east.example/tcp/7400
      # Other containers in the network of this one call http://node:7401.
      QUORATE_RPC_HOSTS: node
      # They and this machine need no token. Remove both before you publish 7401 or 7402 beyond loopback: docs/access.md.
      QUORATE_RPC_OPEN: "true"
      QUORATE_METRICS_OPEN: "true"
    ports:
      - 7400:7400
      - 127.0.0.1:7401:7401
      - 127.0.0.1:7402:7402
    volumes:
      - home:/var/lib/quorate

volumes:
  # Contains the keys of the node, which `docker compose down --volumes` would delete.
  home:
