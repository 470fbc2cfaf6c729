# The fields of the Prometheus Operator's ServiceMonitor that the chart uses. The API server refuses all others.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: servicemonitors.monitoring.coreos.com
spec:
  group: monitoring.coreos.com
  names: { kind: ServiceMonitor, plural: servicemonitors }
  scope: Namespaced
  versions:
    - name: v1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          type: object
          properties:
            spec:
              type: object
              required: [selector, endpoints]
              properties:
                jobLabel: { type: string }
                selector:
                  type: object
                  properties:
                    matchLabels: { type: object, additionalProperties: { type: string } }
                endpoints:
                  type: array
                  items:
                    type: object
                    properties:
                      port: { type: string }
                      interval: { type: string }
                      scheme: { type: string, enum: [http, https] }
                      authorization:
                        type: object
                        properties:
                          credentials: &secretKey
                            type: object
                            required: [key]
                            properties: { name: { type: string }, key: { type: string } }
                      tlsConfig:
                        type: object
                        properties:
                          serverName: { type: string }
                          ca: { type: object, properties: { secret: *secretKey } }
