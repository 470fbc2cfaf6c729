# README.md explains these values. None of them takes a secret: they only name Secrets that you create.

image:
  repository: quorate
  # Default: the version of the chart. `latest` is refused: any restart could pull another, and upgrade the validator.
  tag: ""
  # Such as sha256:…, in addition to the tag.
  digest: ""
  pullSecrets: []

# The nodes of other organisations, such as /dns4/south.example/tcp/7400. If it is empty, the validator keeps the peers
# in its config.toml.
peers: []

# Only for a genesis that does not fit into the ConfigMap RELEASE-genesis: its id. No pod needs the ConfigMap then.
genesisId: ""

api:
  # closed: the API and the metrics listen only inside each pod.
  # tls:    callers need a token, over TLS with the certificate in tlsSecret.
  # open:   callers need nothing. Only the NetworkPolicy keeps others out, if the cluster enforces it.
  access: closed
  # A Secret with tls.crt, tls.key and ca.crt. Default: RELEASE-tls.
  tlsSecret: ""
  # Who may connect to the API of the nodes, as in the `from` of a NetworkPolicy. Their own gateways always may.
  from: []
  # Names under which callers reach the nodes, besides those of their Services.
  hosts: []

metrics:
  # Who may connect to the port of the metrics.
  from: []
  serviceMonitor:
    enabled: false
    # Those by which your Prometheus selects ServiceMonitors.
    labels: {}
    interval: 15s

# There is no number of replicas: two nodes with one key would contradict each other.
validator:
  enabled: true
  # Keeps the pod in its container `prepare`, where commands can open the data.
  stopped: false
  # The host and port at which other organisations reach the Service below, such as north.example:7400.
  announce: ""
  service:
    # With NodePort, set nodePort too, unless `announce` has that port. It is open only on the machine that runs the pod.
    type: LoadBalancer
    annotations: {}
  # Keeps the validator's key in a container and a volume of its own. For every engine but pow.
  signer:
    enabled: false
    # Keeps the key in the vault below, under a name such as transit/north. The Secret RELEASE-vault has the token.
    vaultKey: ""
    # Only if the chart has not created the key together with the node: ed25519:…
    publicKey: ""
    storage:
      size: 1Gi
    resources:
      requests:
        cpu: 100m
        memory: 256Mi
      limits:
        memory: 256Mi

# Vault or OpenBao, for validator.signer.vaultKey and for gateways with `vault: true`.
vault:
  # Such as https://vault.example:8200.
  address: ""
  namespace: ""
  # A Secret with ca.crt, if the vault has an authority of its own.
  caSecret: ""

# By name, such as `search: {}`.
observers: {}

# By name, such as `erp: {kind: epcis}`. The kinds are http, epcis, etcd, zookeeper, commit, sql, kafka and webhook.
gateways: {}

# The validator and each observer can override these, and set tlsSecret, nodeSelector, tolerations, affinity,
# priorityClassName, podLabels and podAnnotations.
nodeDefaults:
  # Those of docs/reference/settings.md, such as `storage: {retention: 90d}`.
  settings: {}
  storage:
    size: 100Gi
    # Default: that of the cluster.
    className: ""
  resources:
    requests:
      cpu: 500m
      memory: 2Gi
    limits:
      memory: 2Gi

# Each gateway can override these, and set the same further values as a node.
gatewayDefaults:
  # Only the gateways for HTTP and EPCIS, and the exports to SQLite and to a webhook have a volume.
  storage:
    size: 10Gi
    className: ""
  resources:
    requests:
      cpu: 100m
      memory: 512Mi
    limits:
      # The largest document of EPCIS takes 1.1 GB.
      memory: 2Gi

clusterDomain: cluster.local
# `::` in a cluster with IPv6.
listenAddress: 0.0.0.0
