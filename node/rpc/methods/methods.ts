import * as v from 'valibot';
import { familyOf } from '../../../client/rpc/consistency.ts';
import { type LedgerModule, operationsByKind } from '../../../ledger/module/module.ts';
import { err, type Fault, ok } from '../../../ledger/types/errors.ts';
import { scopeFault } from '../../../server/auth/scopes.ts';
import { fault } from '../../../server/errors.ts';
import type { Scheduler } from '../../../server/scheduling/scheduler.ts';
import type { LogLevel } from '../../log/log.ts';
import type { ReadIndex } from '../../read-index/read-index.ts';
import { withConsistency } from '../consistency.ts';
import type { Lag } from '../lag.ts';
import type { Method } from '../method.ts';
import { method } from '../method.ts';
import type { ModuleMethodPorts, ModulePorts, NodeModules } from '../module-api.ts';
import { openRpcDocument } from '../openrpc/document.ts';
import type { NodeReader, PoolReader, Prover, Submitter } from '../ports.ts';
import { subscriptionApi } from '../subscriptions/subscription.ts';
import { accountMethods } from './account.ts';
import { chainMethods } from './chain.ts';
import { mempoolMethods } from './mempool.ts';
import { nodeMethods, pollValidators, promote } from './node.ts';
import { stateMethods } from './state.ts';
import { txMethods } from './tx.ts';

function discover(methods: readonly Method[], modules: readonly LedgerModule[]): Method {
  // Generated on the first request, since most nodes never get one.
  let document: Readonly<Record<string, unknown>> | null = null;
  return method({
    name: 'rpc.discover',
    summary: 'Returns this API as an OpenRPC document, from which tools can generate clients and documentation.',
    notes: [
      'It has named types in `components.schemas`, the payload of each operation under `OperationJson`, and an ' +
        'example of each method.',
    ],
    params: {},
    result: v.record(v.string(), v.unknown()),
    handler() {
      document ??= openRpcDocument(methods, modules);
      return ok(document);
    },
  });
}

function encryptedOnly(method: Method): Method {
  const refusal = (): Fault => fault('TLS_NEEDED', 'private values do not travel over plain HTTP');
  return {
    ...method,
    call: (given, context) =>
      context.isPlain ? err(scopeFault(context.scopes, method.scope) ?? refusal()) : method.call(given, context),
  };
}

export interface MethodPorts extends ModulePorts {
  readonly ledgerModules: readonly LedgerModule[];
  readonly submitter: Submitter;
  readonly pool: PoolReader;
  readonly prover: Prover;
  readonly node: NodeReader;
  readonly scheduler: Scheduler;
  /** None by default. */
  readonly services?: ModuleMethodPorts['services'];
  readonly log: LogLevel;
  readonly lag: Lag;
  /** null if no block is ever certain under the engine. */
  readonly readIndex: Pick<ReadIndex, 'confirm' | 'rollCall'> | null;
}

/** Returns all methods of the API: those of the node, and those of the modules. */
export function methods(
  ports: MethodPorts,
  { apis: modules, clients }: Pick<NodeModules, 'apis' | 'clients'>,
): Method[] {
  const { chain, state, pool, prover, node, submitter, lag, services = new Map() } = ports;
  const { methods: subscriptions, feedOf } = subscriptionApi(ports, services, modules);
  const purposes = modules.flatMap(module => module.purpose ?? []);
  const operations = operationsByKind(ports.ledgerModules);
  const all = [
    ...chainMethods(chain, lag, operations),
    ...txMethods(ports, operations),
    ...stateMethods(state, prover),
    ...accountMethods(ports, purposes),
    ...modules.flatMap(module => module.methods?.({ chain, state, submitter, pool, node, feedOf, services }) ?? []),
    ...mempoolMethods(pool),
    ...nodeMethods(node, ports.log),
    pollValidators(ports.readIndex),
    promote(node, chain),
    ...subscriptions,
  ].map(method => {
    const family = familyOf(method.name, clients);
    return withConsistency(family?.arePrivate ? encryptedOnly(method) : method, family, ports);
  });
  return [discover(all, ports.ledgerModules), ...all];
}
