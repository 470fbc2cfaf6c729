/**
 * The composition root of a node. Parts are created in the order in which they depend on each other, each with the
 * narrow ports that it uses, and stopped in the reverse order. Everything impure is created here and passed down.
 */

import { withHandover } from '../consensus/handover/core.ts';
import { FaultError } from '../ledger/types/errors.ts';
import { exposureFault, unencryptedFault } from '../server/auth/exposure.ts';
import { removeLeftovers } from './backup/leftovers.ts';
import { unseal } from './backup/sealing.ts';
import { createApiPorts, openApi, startGuard, startServices } from './composition/api.ts';
import { startChanges } from './composition/changes.ts';
import { createConsensus } from './composition/consensus.ts';
import { openLedger } from './composition/ledger.ts';
import type { NodeModules } from './rpc/module-api.ts';
import { loadModules } from './rpc/module-api.ts';
import '../ledger/warm-up.ts';
import { engines } from '../consensus/registry.ts';
import { genesisId } from '../ledger/genesis/genesis.ts';
import { openFilesLimit } from '../server/open-files.ts';
import { createScheduler } from '../server/scheduling/scheduler.ts';
import { logReadiness } from './agreement/readiness.ts';
import { openFilesFault, sodiumFault, tlsFault } from './composition/preflight.ts';
import { clearFault, genesisTimeFault, type Home, loadHome, saveFault } from './home/home.ts';
import { memoryFault } from './home/resources.ts';
import { type Lifecycle, type Running, startLifecycle } from './lifecycle.ts';
import { createLog, type Log, type LogLevel } from './log/log.ts';
import { createMetrics, type Metrics } from './monitoring/metrics.ts';
import { startMetricsServer } from './monitoring/metrics-server.ts';
import { createRequestFaults } from './monitoring/request-faults.ts';
import { watchWrites } from './monitoring/write-watch.ts';
import { readiness } from './rpc/http/health.ts';
import type { Service } from './rpc/services.ts';

export interface StartOptions {
  readonly home: string;
  readonly modules: NodeModules;
  /** The operator's consent to vote without a record of earlier votes: see docs/recovery.md, "Lost votes". */
  readonly votesLost?: boolean;
}

interface Endpoints {
  readonly rpcUrl: string;
}

/** Starts the node of a home directory. Rejects with a {@link FaultError} if it cannot start. */
export async function startNode({ home: path, modules, votesLost = false }: StartOptions): Promise<Running<Endpoints>> {
  const home = loadHome(path, process.env);
  const exposure = exposureFault(home.config);
  if (exposure) throw new FaultError(exposure);
  const log = createLog({ level: home.config.log.level });
  for (const fault of [
    openFilesFault(home.config, openFilesLimit(process.pid)),
    memoryFault(home.config),
    tlsFault(home.config),
    unencryptedFault(home.config),
    sodiumFault(),
    genesisTimeFault(home.genesis, Date.now()),
  ])
    if (fault) log.warn({ code: fault.code, hint: fault.hint }, fault.message);
  return await startLifecycle({
    start: lifecycle => compose(home, modules, votesLost, log, lifecycle),
    started: () => clearFault(path),
    failed: cause => saveFault(path, cause),
    log,
  });
}

async function compose(
  home: Home,
  given: NodeModules,
  votesLost: boolean,
  log: Log & LogLevel,
  lifecycle: Lifecycle,
): Promise<Endpoints> {
  const { genesis } = home;
  const { onStop, restart, fatal } = lifecycle;
  const networkId = genesisId(genesis);
  const module = withHandover(engines.get(genesis.consensus.engine)!);
  const writes = watchWrites(home.dataDirectory);
  onStop(writes.stop);
  const requestFaults = createRequestFaults(log, writes.note);
  const metrics: Metrics = createMetrics(() => ({
    ...ledger,
    ...consensus,
    firstHeight,
    self: home.validator?.self ?? null,
    damageFound: requestFaults.damageFound(),
    unreadyReasons: () => readiness(ports.chain, ports.node).reasons,
  }));
  const scheduler = createScheduler();
  const services = new Map<string, Service>();
  const modules = { ...given, rules: await loadModules(given, home.path) };
  const context = {
    home,
    modules,
    networkId,
    module,
    log,
    metrics,
    requestFaults,
    writes,
    scheduler,
    services,
    onStop,
    restart,
    fatal,
  };

  // First, so that a mistake in its files does not cost the time of a start.
  const guard = await startGuard(context);
  const ledger = await openLedger(context);
  await removeLeftovers(home.dataDirectory);
  await unseal(home.dataDirectory, home.nodeKey);
  const firstHeight = ledger.chain.final.header.height;
  const consensus = await createConsensus(context, ledger, votesLost);
  await consensus.agreement.start();
  startServices(context, ledger, consensus);
  const ports = startChanges(context, ledger, consensus, createApiPorts(context, ledger, consensus));
  onStop(logReadiness(ports.node.unreadyReasons, log));
  const server = await openApi(context, ports, guard);
  onStop(() => server.close());
  if (home.config.metrics.enabled) {
    const access = { guard, hosts: home.config.rpc.hosts, isOpen: home.config.metrics.open };
    const metricsServer = await startMetricsServer(metrics, home.config.metrics.listen, scheduler, access);
    onStop(() => metricsServer.close());
  }
  onStop(() => consensus.waiters.close());
  const addresses = consensus.agreement.network.addresses();
  const { height } = ledger.chain.head.header;
  log.info({ rpc: server.url, addresses, genesisId: networkId, height }, 'the node is up');
  return { rpcUrl: server.url };
}
