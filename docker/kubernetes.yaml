# Runs the node of one organisation on Kubernetes: see "A network of several organisations" in docs/operations.md.
# Build the image as docker/node.yaml says, push it to your registry, and replace the names of the image and of the other nodes below. Then
# create the keys of the node, and print the public ones:
#   kubectl apply --filename docker/kubernetes.yaml
#   kubectl logs quorate-0 --container prepare
# Start the node with the genesis file, and check it:
#   kubectl exec -i quorate-0 --container prepare -- sh -c 'cat > genesis.new && mv genesis.new genesis.json' < genesis.json
#   kubectl exec quorate-0 -- quorate doctor
# It is not ready until enough of the other nodes are running. Its metrics are at quorate:7402 meanwhile, too.
#
# Stop the node, run a command that opens its data (or a single `node start --votes-lost`), and start it:
#   kubectl set env statefulset/quorate STOPPED=1
#   kubectl exec -it quorate-0 --container prepare -- quorate node verify
#   kubectl set env statefulset/quorate STOPPED-
# Back it up, and restore the backup in a new volume after `kubectl apply`:
#   kubectl exec quorate-0 -- tar --create config.toml keys genesis.json > quorate.tar
#   kubectl exec -i quorate-0 --container prepare -- tar --extract < quorate.tar
# Kubernetes also restarts a node that has stopped by itself. Read why, and keep it stopped until the cause is removed:
#   kubectl logs quorate-0 --previous
# To try the demo of four validators in one pod instead, at http://127.0.0.1:7401:
#   kubectl run demo --image=quorate:0.3.0 -- demo
#   kubectl port-forward pod/demo 7401
apiVersion: v1
kind: Service
metadata:
  name: quorate
spec:
  selector:
    app: quorate
  # Without a quorum no node is ready, but each still has its metrics, and answers about the past.
  publishNotReadyAddresses: true
  ports:
    - name: rpc
      port: 7401
    - name: metrics
      port: 7402
---
apiVersion: v1
kind: Service
metadata:
  name: quorate-peers
spec:
  type: LoadBalancer
  # The node passes on the addresses from which others connect. Without this, they would be those of the cluster.
  externalTrafficPolicy: Local
  selector:
    app: quorate
  # Nodes become ready only by connecting to each other.
  publishNotReadyAddresses: true
  ports:
    - name: peers
      port: 7400
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: quorate
spec:
  # Not more: the next pod would be another node, with keys of its own.
  replicas: 1
  serviceName: quorate
  # By default, changes of this file would not reach a node that is not ready, although it may need them.
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      app: quorate
  template:
    metadata:
      labels:
        app: quorate
    spec:
      securityContext:
        runAsNonRoot: true
        fsGroup: 1000
        # By default, Kubernetes would open the keys to the group, and the node would refuse them.
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      initContainers:
        # Creates the keys, and waits for the genesis file. With the variable STOPPED it waits, too, so that commands can open the data.
        - &node
          name: prepare
          # With a version. Without one, any restart could pull another, and upgrade the validator.
          image: quorate:0.3.0
          command:
            - sh
            - -c
            - trap exit TERM; test -e keys || quorate node create; while test "$STOPPED" -o ! -e genesis.json; do sleep 1; done
          env:
            - name: QUORATE_NETWORK_PEERS
              value: /dns4/south.example/tcp/7400,/dns4/east.example/tcp/7400
            # Other pods in this namespace call http://quorate:7401.
            - name: QUORATE_RPC_HOSTS
              value: quorate
            # They need no token, and the NetworkPolicy below keeps out all others. If the cluster does not enforce such policies,
            # remove both, and give the node tokens and TLS: docs/access.md.
            - name: QUORATE_RPC_OPEN
              value: "true"
            - name: QUORATE_METRICS_OPEN
              value: "true"
          resources:
            requests:
              cpu: 500m
              memory: 2Gi
            limits:
              memory: 2Gi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: ["ALL"]
          volumeMounts:
            - name: home
              mountPath: /var/lib/quorate
            - name: tmp
              mountPath: /tmp
      containers:
        - <<: *node
          name: node
          command: ["quorate", "node", "start"]
          # An hour, because the node first reads its state.
          startupProbe:
            exec:
              command: ["quorate", "node", "health", "--live"]
            timeoutSeconds: 15
            failureThreshold: 360
          # Not whether it is ready: that would restart all nodes whenever the network has no quorum.
          livenessProbe:
            exec:
              command: ["quorate", "node", "health", "--live"]
            timeoutSeconds: 15
            failureThreshold: 6
          readinessProbe:
            exec:
              command: ["quorate", "node", "health"]
            timeoutSeconds: 15
      volumes:
        - name: tmp
          emptyDir:
            sizeLimit: 1Gi
  volumeClaimTemplates:
    # Contains the keys of the node. Kubernetes keeps it when the StatefulSet is deleted.
    - metadata:
        name: home
      spec:
        # For a single pod: two nodes with the same keys would contradict each other.
        accessModes: ["ReadWriteOncePod"]
        resources:
          requests:
            storage: 100Gi
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: quorate
spec:
  podSelector:
    matchLabels:
      app: quorate
  policyTypes: ["Ingress"]
  ingress:
    # The ledger decides which nodes may connect.
    - ports:
        - port: 7400
    # The pods of this namespace. Add a namespaceSelector for a Prometheus in another one.
    - from:
        - podSelector: {}
      ports:
        - port: 7401
        - port: 7402
