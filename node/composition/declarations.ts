/** The methods of the API without a node behind them, for what describes them or passes them on. */

import type { Method } from '../rpc/method.ts';
import { type MethodPorts, methods } from '../rpc/methods/methods.ts';
import type { ModuleMethodPorts, NodeModules } from '../rpc/module-api.ts';

export interface MethodGroup {
  /** `node`, or the name of a module. */
  readonly name: string;
  readonly methods: readonly Method[];
}

export interface Declarations {
  readonly methods: readonly Method[];
  /** Those of the node itself, then those of each module. */
  readonly groups: readonly MethodGroup[];
}

/** Their handlers must not be called. */
export function declarationsOf({
  rules,
  apis,
  clients,
}: Pick<NodeModules, 'rules' | 'apis' | 'clients'>): Declarations {
  /** Definitions only pass their ports on. This stands for any of them, and for whatever is taken from one. */
  const unused: unknown = new Proxy(() => {}, {
    get: (_, name) => (name === 'ledgerModules' ? rules : unused),
    apply: () => unused,
  });
  const ports = unused as MethodPorts & ModuleMethodPorts;
  const all = methods(ports, { apis, clients });
  const served = (some: readonly Method[]): Method[] => all.filter(({ name }) => some.some(own => own.name === name));
  const groups = [
    { name: 'node', methods: served(methods(ports, { apis: [], clients })) },
    ...apis.map(api => ({ name: api.name, methods: served(api.methods?.(ports) ?? []) })),
  ];
  return { methods: all, groups };
}
