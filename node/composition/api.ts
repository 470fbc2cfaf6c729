/** Puts together the API, and the services of the modules. */

import { join } from 'node:path';
import { publicKeyOf } from '#crypto';
import type { Fault } from '../../ledger/types/errors.ts';
import { type Guard, openGuard } from '../../server/auth/guard.ts';
import { openFilesLimit } from '../../server/open-files.ts';
import { removeCopies } from '../backup/leftovers.ts';
import { serviceDirectory } from '../home/directory.ts';
import { listenFault } from '../home/listen-fault.ts';
import { createLogThrottle } from '../log/log-throttle.ts';
import { nodeReader, poolReader, submitter } from '../rpc/adapters.ts';
import { type Server, startServer } from '../rpc/http/server.ts';
import { watchLag } from '../rpc/lag.ts';
import { type MethodPorts, methods } from '../rpc/methods/methods.ts';
import type { ServerReporter } from '../rpc/ports.ts';
import { prover } from '../rpc/prover.ts';
import { startService } from '../rpc/services.ts';
import type { Consensus } from './consensus.ts';
import type { Context } from './context.ts';
import type { Ledger } from './ledger.ts';
import { clientsAllowed } from './preflight.ts';

export function startServices(context: Context, { state }: Ledger, { reader: chain, agreement }: Consensus): void {
  const { home, scheduler, requestFaults, services, onStop } = context;
  const { config, genesis, dataDirectory } = home;
  const own = {
    home: home.path,
    nodeKey: publicKeyOf(home.nodeKey),
    network: agreement.network,
    recordError: requestFaults.record,
  };
  for (const { name, start } of context.modules.apis) {
    if (start === undefined) continue;
    const service = startService(name, start, {
      ...own,
      chain,
      state,
      scheduler,
      config,
      genesis,
      dataDirectory,
      removeCopies: () => removeCopies(dataDirectory, serviceDirectory(name), own.nodeKey),
    });
    services.set(name, service);
    onStop(() => service.stop());
  }
}

export function createApiPorts(context: Context, ledger: Ledger, consensus: Consensus): MethodPorts {
  const { home, requestFaults, scheduler } = context;
  const { spec } = context.module;
  const { chain, store, cache, versions } = ledger;
  const { agreement, clock, pool, intake, waiters, overdueMs } = consensus;
  const node = nodeReader({
    nodeKey: publicKeyOf(home.nodeKey),
    validator: home.validator,
    evidence: consensus.evidence.all,
    chain,
    store,
    inForce: ledger.inForce,
    agreement,
    clock,
    overdueMs,
    damageFound: requestFaults.damageFound,
    unwritable: context.writes.unwritable,
  });
  return {
    ledgerModules: context.modules.rules,
    chain: consensus.reader,
    state: ledger.state,
    submitter: submitter({ rules: chain.rules, chain, cache, pool, intake, waiters, scheduler, now: clock.now }),
    pool: poolReader(pool),
    prover: prover({ genesis: home.genesis, spec, chain, versions, store, scheduler }),
    node,
    lag: watchLag(consensus.reader, node, agreement.pauses),
    scheduler,
    services: context.services,
    log: context.log,
    readIndex: agreement.readIndex,
  };
}

export function startGuard({ home, log, onStop }: Context): Promise<Guard> {
  const stopping = new AbortController();
  onStop(() => stopping.abort());
  const shouldLog = createLogThrottle();
  function onFault(error: unknown): void {
    const { code, message, hint } = error as Fault;
    if (shouldLog(message)) log.error({ code, hint }, message);
  }
  return openGuard(home.path, home.config, { signal: stopping.signal, onFault });
}

export async function openApi(
  { home, modules, log, metrics, requestFaults }: Context,
  ports: MethodPorts,
  guard: Guard,
): Promise<Server> {
  const shouldLog = createLogThrottle();
  const reporter: ServerReporter = {
    recordCall: metrics.called,
    recordThrottling: metrics.throttled,
    recordRefusal(limit, address) {
      metrics.refused(limit);
      if (shouldLog(limit)) log.warn({ limit, address }, 'the API is at its limit of connections');
    },
    recordError: requestFaults.record,
  };
  const rpc = { ...home.config.rpc, connectionsMax: clientsAllowed(home.config, openFilesLimit(process.pid)) };
  try {
    return await startServer(rpc, {
      ...ports,
      methods: methods(ports, modules),
      modules,
      reporter,
      guard,
      genesisFile: join(home.path, 'genesis.json'),
    });
  } catch (error) {
    throw listenFault(error, 'rpc', rpc.listen) ?? error;
  }
}
