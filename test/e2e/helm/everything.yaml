# Uses every value of the chart. Only the API server sees it: nothing connects to these hosts.
image:
  repository: registry.example:5000/north/quorate
  digest: sha256:0000000000000000000000000000000000000000000000000000000000000000
  pullSecrets: [registry]
genesisId: "1234567890123456789012345678901234567890123456789012345678901234"
peers: [/dns4/south.example/tcp/7400, /ip6/2001:db8::2/tcp/7400]
api:
  access: tls
  from: [{ podSelector: { matchLabels: { app: shop } } }]
  hosts: [ledger.north.example]
metrics:
  from: [{ namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: monitoring } } }]
  serviceMonitor: { enabled: true, labels: { release: prometheus } }
vault: { address: "https://vault.example:8200", namespace: bank/ledger, caSecret: vault-authority }
nodeDefaults:
  storage: { className: fast }
  settings:
    network: { dissemination: gossip, tls: true }
    rpc:
      {
        origins: ["https://a.example", "https://b.example"],
        proxies: [10.0.5.0/28],
        callsPerSecond: 1000000,
        limitLoopback: true,
        connectionsMax: 50,
      }
    auth: { keys: "https://login.example/certs", issuer: 'a "b": {{ c }} #d', audience: quorate, algorithms: [ES256] }
    log: { level: warn }
    sync: { replayBlocksMax: 1000000000 }
    verification: { workers: 2 }
    crypto: { wasm: true }
    storage: { stateCacheMb: 300, retention: 90d, accountHistory: true }
    collections: { memberMb: 5, repairMegabits: 8 }
validator:
  announce: north.example:7400
  service: { nodePort: 30740, annotations: { example.com/internal: "true" } }
  signer:
    {
      enabled: true,
      vaultKey: transit/north,
      publicKey: "ed25519:0000000000000000000000000000000000000000000000000000000000000000",
    }
  nodeSelector: { disk: ssd }
  tolerations: [{ key: ledger, operator: Exists }]
  affinity:
    { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [{ topologyKey: zone, labelSelector: {} }] } }
  podLabels: { team: ledger, app: other }
  podAnnotations: { note: "a: b" }
observers:
  search:
    stopped: true
    tlsSecret: search-tls
    storage: { size: 1Ti }
    settings: { storage: { retention: all, accountHistory: false }, verification: { workers: 0 } }
gateways:
  erp:
    kind: epcis
    from: [{ ipBlock: { cidr: 192.0.2.0/24 } }]
    hosts: [epcis.north.example]
    service: { type: LoadBalancer, annotations: { example.com/internal: "true" } }
    configMap: contexts
    options:
      onConflict: flag
      attributes: [colour]
      conceal: ["shop:price", "shop:cost"]
      webhookHosts: [erp.example]
      context: { "https://shop.example/context.jsonld": /etc/quorate/files/shop.jsonld }
  etcd:
    kind: etcd
    options:
      {
        namespace: apps,
        writers: [north],
        lockDelay: 10s,
        keepRevisions: 2000000,
        advertiseClientUrl: "https://etcd.example:2379",
      }
  zoo:
    kind: zookeeper
    secret: zoo
    vault: true
    options: { namespace: zoo, allowAnyone: true, allowPublicAcls: false }
  reports:
    { kind: sql, node: search, database: "postgres://reports@db.example:5432/ledger", options: { schema: ledger } }
  file: { kind: sql, node: search, database: sqlite }
  shop: { kind: commit, database: "postgres://shop@db.example/shop" }
  orders:
    kind: commit
    database: postgres://shop@db.example/orders
    options: { peer: { qr1south: "https://south.example:7500" }, peerKey: { qr1south: "ed25519:00" } }
  api: { kind: http, service: { type: NodePort, nodePort: 30760 } }
  events:
    kind: kafka
    node: search
    options:
      brokers: ["a.example:9093", "b.example:9093"]
      topic: ledger
      brokerTls: true
      brokerCa: /etc/quorate/secret/kafka-ca.crt
      brokerClientCert: /etc/quorate/secret/client.crt
      brokerClientKey: /etc/quorate/secret/client.key
      plaintext: false
      sasl: scram-sha-512
      user: exporter
      kind: [tokens.transferred]
      account: [qr1north]
      from: 2000000
  hook: { kind: webhook, node: search, options: { module: [tokens], from: "100:3" } }
