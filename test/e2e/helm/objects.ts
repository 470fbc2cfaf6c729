/** The fields of Kubernetes' objects that the tests read. */

type Texts = Readonly<Record<string, string>>;

interface Metadata {
  readonly name: string;
  readonly uid: string;
  readonly generation: number;
  readonly labels: Texts;
  readonly ownerReferences?: readonly object[];
}

export interface Probe {
  readonly exec?: { readonly command: readonly string[] };
  readonly tcpSocket?: { readonly port: string };
}

export interface SecretKey {
  readonly name: string;
  readonly key: string;
  readonly optional?: boolean;
}

export interface Variable {
  readonly name: string;
  readonly value?: string;
  readonly valueFrom?: { readonly fieldRef?: { readonly fieldPath: string }; readonly secretKeyRef?: SecretKey };
}

export interface Container {
  readonly name: string;
  readonly image: string;
  readonly command: readonly string[];
  readonly restartPolicy?: 'Always';
  readonly env?: readonly Variable[];
  readonly ports?: readonly { readonly name: string; readonly containerPort: number }[];
  readonly securityContext: { readonly readOnlyRootFilesystem: boolean };
  readonly volumeMounts: readonly { readonly name: string; readonly mountPath: string }[];
  readonly startupProbe?: Probe;
  readonly livenessProbe?: Probe;
  readonly readinessProbe?: Probe;
}

export interface Projection {
  readonly optional?: boolean;
  readonly defaultMode: number;
  readonly items?: readonly { readonly key: string; readonly path: string }[];
}

export interface Volume {
  readonly name: string;
  readonly persistentVolumeClaim?: { readonly claimName: string };
  readonly secret?: Projection & { readonly secretName: string };
  readonly configMap?: Projection & { readonly name: string };
}

export interface Pod {
  readonly metadata: Metadata;
  readonly spec: {
    readonly securityContext: object;
    readonly initContainers?: readonly Container[];
    readonly containers: readonly Container[];
    readonly volumes: readonly Volume[];
  };
}

interface Stored {
  readonly metadata: Metadata;
  readonly data: Texts;
}

/** By the names that kubectl has for them. */
export interface Objects {
  readonly pod: Pod;
  readonly secret: Stored;
  readonly configmap: Stored;
  readonly persistentvolumeclaim: { readonly metadata: Metadata; readonly spec: object };
  readonly statefulset: {
    readonly metadata: Metadata;
    readonly spec: { readonly template: Pod };
    readonly status: { readonly observedGeneration?: number; readonly updateRevision?: string };
  };
  readonly service: {
    readonly metadata: Metadata;
    readonly spec: {
      readonly type: string;
      readonly selector: Texts;
      readonly ports: readonly { readonly name: string; readonly port: number; readonly nodePort?: number }[];
    };
  };
  readonly networkpolicy: {
    readonly metadata: Metadata;
    readonly spec: {
      readonly podSelector: { readonly matchLabels: Texts };
      readonly ingress?: readonly {
        readonly from?: readonly object[];
        readonly ports: readonly { readonly port: number }[];
      }[];
    };
  };
  readonly servicemonitor: {
    readonly metadata: Metadata;
    readonly spec: {
      readonly jobLabel: string;
      readonly selector: { readonly matchLabels: Texts };
      readonly endpoints: readonly {
        readonly port: string;
        readonly scheme: string;
        readonly authorization: { readonly credentials: SecretKey };
        readonly tlsConfig: { readonly serverName: string; readonly ca: { readonly secret: SecretKey } };
      }[];
    };
  };
}

export const containersOf = ({ spec }: Pod): Container[] => [...(spec.initContainers ?? []), ...spec.containers];
