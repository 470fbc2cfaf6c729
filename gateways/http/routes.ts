/** The table of routes, from which both the server and the OpenAPI document are made. */

import type { Nodes } from '../../cli/ledger/nodes.ts';
import type { Signatory } from '../../client/wallet/signing-key.ts';
import { declarationsOf } from '../../node/composition/declarations.ts';
import type { NodeModules } from '../../node/rpc/module-api.ts';
import { createLedger } from './ledger.ts';
import type { Gateway, ModuleHttp } from './module-http.ts';
import { documentRoutes } from './openapi/routes.ts';
import { readRoutes } from './reads.ts';
import type { Metrics } from './server/metrics.ts';
import type { Route } from './server/route.ts';
import { statusRoutes } from './status.ts';
import { Outcomes } from './transactions/outcomes.ts';
import { Payloads } from './transactions/payload.ts';
import { transactionRoutes } from './transactions/routes.ts';

export interface GatewayPorts {
  readonly modules: NodeModules;
  readonly parts: readonly ModuleHttp[];
  readonly nodes: Nodes;
  readonly wallet: Signatory;
  readonly metrics: Metrics;
  readonly stopped: AbortSignal;
  /** Learns of trouble that no caller is told any more. */
  onFault(error: unknown): void;
}

export function gatewayRoutes({ modules, parts, nodes, wallet, metrics, stopped, onFault }: GatewayPorts): Route[] {
  const ledger = createLedger(nodes);
  const outcomes = new Outcomes({ ledger, wallet, stopped, onFault });
  const payloads = new Payloads(parts.flatMap(({ checkLeaf }) => checkLeaf ?? []));
  const gateway: Gateway = { rules: modules.rules, nodes, wallet, ledger, payloads };
  const routes = [
    ...transactionRoutes(gateway, parts, outcomes),
    ...parts.flatMap(part => part.routes?.(gateway) ?? []),
    ...readRoutes(declarationsOf(modules).groups, ledger),
    ...statusRoutes({ ledger, metrics, outcomes, account: wallet.address }),
  ];
  return [...routes, ...documentRoutes(routes, parts, ledger)];
}
