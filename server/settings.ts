/** The sections of a `config.toml` that a node and a gateway both serve by. docs/reference/settings.md explains them. */
import type { Endpoint } from './endpoint.ts';

export interface ServerSettings {
  readonly rpc: {
    readonly listen: Endpoint;
    readonly open: boolean;
    readonly plainHttp: boolean;
    readonly hosts: readonly string[];
    readonly proxies: readonly string[];
    readonly callsPerSecond: number;
    readonly limitLoopback: boolean;
  };
  readonly auth: {
    readonly local: boolean;
    readonly keys: string | null;
    readonly issuer: string | null;
    readonly audience: string | null;
    readonly algorithms: readonly string[];
  };
  readonly tls: {
    readonly certificate: string | null;
    readonly key: string | null;
    readonly clientAuthorities: string | null;
  };
  readonly metrics: { readonly enabled: boolean; readonly listen: Endpoint; readonly open: boolean };
}
