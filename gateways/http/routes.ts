/** The table of routes, from which both the server and the OpenAPI document are made. */

import type { Nodes } from '../../cli/ledger/nodes.ts';
import type { Signatory } from '../../client/wallet/signing-key.ts';
import { collectionRoutes } from '../../modules/collections/http/module.ts';
import { contractRoute } from '../../modules/evm/http/module.ts';
import { queryRoute } from '../../modules/installed/http/queries.ts';
import { declarationsOf } from '../../node/composition/declarations.ts';
import type { NodeModules } from '../../node/rpc/module-api.ts';
import { eventRoute } from './events.ts';
import { createLedger } from './ledger.ts';
import { documentRoutes } from './openapi/routes.ts';
import { readRoutes } from './reads.ts';
import type { Metrics } from './server/metrics.ts';
import type { Route } from './server/route.ts';
import { statusRoutes } from './status.ts';
import { Outcomes } from './transactions/outcomes.ts';
import { transactionRoutes } from './transactions/routes.ts';

export interface GatewayPorts {
  readonly modules: NodeModules;
  readonly nodes: Nodes;
  readonly wallet: Signatory;
  readonly metrics: Metrics;
  readonly stopped: AbortSignal;
  /** Learns of trouble that no caller is told any more. */
  onFault(error: unknown): void;
}

export function gatewayRoutes({ modules, nodes, wallet, metrics, stopped, onFault }: GatewayPorts): Route[] {
  const ledger = createLedger(nodes);
  const outcomes = new Outcomes({ ledger, wallet, stopped, onFault });
  const routes = [
    ...transactionRoutes({ modules: modules.rules, ledger, outcomes, account: wallet.address }),
    contractRoute(ledger, wallet.address),
    queryRoute(ledger),
    eventRoute(ledger, modules.rules),
    ...collectionRoutes(ledger, nodes, wallet),
    ...readRoutes(declarationsOf(modules).groups, ledger),
    ...statusRoutes({ ledger, metrics, outcomes, account: wallet.address }),
  ];
  return [...routes, ...documentRoutes(routes, ledger)];
}
