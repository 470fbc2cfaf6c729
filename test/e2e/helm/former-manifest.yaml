# The manifest that the chart has replaced, without its peers. Those who run it must keep their volume.
apiVersion: v1
kind: Service
metadata:
  name: quorate
spec:
  selector:
    app: quorate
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
  externalTrafficPolicy: Local
  selector:
    app: quorate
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
  replicas: 1
  serviceName: quorate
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
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      initContainers:
        - &node
          name: prepare
          image: quorate:0.3.0
          command:
            - sh
            - -c
            - trap exit TERM; test -e keys || quorate node create; while test "$STOPPED" -o ! -e genesis.json; do sleep 1; done
          env:
            - name: QUORATE_RPC_HOSTS
              value: quorate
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
          startupProbe:
            exec:
              command: ["quorate", "node", "health", "--live"]
            timeoutSeconds: 15
            failureThreshold: 360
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
    - metadata:
        name: home
      spec:
        accessModes: ["ReadWriteOncePod"]
        resources:
          requests:
            storage: 100Gi
