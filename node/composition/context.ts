import type { CoreModule } from '../../consensus/core.ts';
import type { Hash } from '../../ledger/types/ids.ts';
import type { Scheduler } from '../../server/scheduling/scheduler.ts';
import type { Home } from '../home/home.ts';
import type { Lifecycle } from '../lifecycle.ts';
import type { Log, LogLevel } from '../log/log.ts';
import type { Metrics } from '../monitoring/metrics.ts';
import type { createRequestFaults } from '../monitoring/request-faults.ts';
import type { WriteWatch } from '../monitoring/write-watch.ts';
import type { NodeModules } from '../rpc/module-api.ts';
import type { Service } from '../rpc/services.ts';

/** What every part of a node can use. */
export interface Context extends Pick<Lifecycle, 'onStop' | 'restart' | 'fatal'> {
  readonly home: Home;
  readonly modules: NodeModules;
  readonly networkId: Hash;
  readonly module: CoreModule<unknown>;
  readonly log: Log & LogLevel;
  readonly metrics: Metrics;
  readonly requestFaults: ReturnType<typeof createRequestFaults>;
  readonly writes: WriteWatch;
  readonly scheduler: Scheduler;
  /** Filled once the network runs. */
  readonly services: Map<string, Service>;
}
