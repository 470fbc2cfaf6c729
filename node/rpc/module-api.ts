/**
 * What a module adds to a node. Each module declares it in `modules/<name>/api`, and `app/api.ts` lists them. No
 * other file of the node knows which modules there are.
 */

import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import type { ModuleClients } from '../../client/module.ts';
import type { ModulePages } from '../../explorer/module-pages.ts';
import type { InstalledModule } from '../../ledger/module/installed.ts';
import type { LedgerModule } from '../../ledger/module/module.ts';
import type { Bytes } from '../../ledger/types/bytes.ts';
import type { LedgerEvent } from '../../ledger/types/receipt.ts';
import type { StateIndex } from '../state/ordered/state-index.ts';
import type { BlockIndex, BlockIndexReader } from '../storage/indexes/block-index.ts';
import type { StoredIndexes } from '../storage/indexes/module-indexes.ts';
import { nonEmptyIndex } from '../storage/indexes/non-empty-blocks.ts';
import type { HistoryIndex } from '../storage/indexes/transaction-names.ts';
import type { PastIndex } from '../storage/past/past-state.ts';
import type { Lag } from './lag.ts';
import type { CallContext, Method } from './method.ts';
import type { ChainReader, NodeReader, PoolReader, Reporter, StateReader, Submitter } from './ports.ts';
import type { Service, ServicePorts } from './services.ts';
import type { PayloadMention, Subjects } from './subscriptions/concerns-filter.ts';
import type { Feed, Frame } from './subscriptions/subscriber.ts';
import type { Topic } from './subscriptions/topics.ts';

export type { BlockIndex, BlockIndexReader, HistoryIndex, PayloadMention, StateIndex, Subjects, Topic };

/** All that the modules of a program give a node. */
export interface NodeModules {
  readonly rules: readonly LedgerModule[];
  readonly apis: readonly ModuleApi[];
  readonly clients: ModuleClients;
  readonly pages: readonly ModulePages[];
  /** The scripts of the explorer: file name → code. */
  loadScripts(): Promise<ReadonlyMap<string, string>>;
}

export interface ModuleApi {
  readonly name: string;
  /** Loads what its rules need and cannot wait for, such as WebAssembly. No block is executed before. */
  load?(): Promise<void>;
  /** Rules that depend on the files in the home of a node. */
  rulesIn?(home: string): LedgerModule;
  /** For the module with `rulesIn`, whose host has returned both versions of the installed module `name`. */
  checkVersion?(name: string, next: InstalledModule, running: InstalledModule | null): VersionCheck;
  /** Must not read from the ports before a call: the reference is generated without a node. */
  methods?(ports: ModuleMethodPorts): readonly Method[];
  /** Starts what runs beside the ledger, with a database and peers of its own. */
  start?(ports: ServicePorts): Service;
  readonly topics?: readonly Topic[];
  /** Adds HTTP routes. The checks of host and origin, and the limits of connections, apply to them. */
  routes?(app: FastifyInstance, ports: RoutePorts): void;
  /** Read with `chain.index`, `state.index`, `historyPage` and `state.past`. */
  readonly indexes?: readonly (BlockIndex | StateIndex | HistoryIndex | PastIndex)[];
  /** What the filter `concerns` finds besides the attributes of events. */
  readonly subjects?: Subjects;
  readonly purpose?: Purpose;
  /**
   * The kinds that a filter may name of a module that is not built in, or some of them that include `wanted`. Null if
   * this node cannot know them all.
   */
  kindsOf?(
    ports: Pick<ModuleMethodPorts, 'state' | 'services'>,
    module: string,
    what: 'event' | 'operation',
    wanted: string,
  ): readonly string[] | null;
}

/** Why a version of an installed module cannot follow the one that runs. Each is null if nothing is wrong. */
export interface VersionCheck {
  /** What their declarations show. */
  readonly problem: string | null;
  /** What would become of one entry that the module has stored. */
  problemOf(key: string, value: Bytes): string | null;
}

export interface ModulePorts {
  readonly chain: ChainReader;
  readonly state: StateReader;
}

export interface ModuleMethodPorts extends ModulePorts {
  /** For the transactions of another protocol, which come signed by their sender. */
  readonly submitter: Submitter;
  readonly pool: PoolReader;
  readonly node: Pick<NodeReader, 'peers' | 'info'>;
  /** What `start` has returned, by the name of the module. */
  readonly services: ReadonlyMap<string, Service>;
  /** For the subscriptions of another protocol: sends the items of a topic from the next block on, each in a frame. */
  feedOf(topic: Pick<Topic, 'read'>, frame: Frame): Feed;
}

export interface RoutePorts extends ModulePorts, Pick<Reporter, 'recordCall'> {
  /** A route that answers about the present has to ask it first. */
  readonly lag: Lag;
  /** The caller of a request, its quota and its cancellation. */
  contextOf(request: FastifyRequest, reply: FastifyReply): CallContext;
  /** Call it when a request arrives, and its result for the header `Quorate-Final-Height` of the answer. */
  beginHeader(): () => string;
}

/** Events that say what the next ones of a receipt are for. The history of an account shows them with those. */
export interface Purpose {
  isStatedBy(event: LedgerEvent): boolean;
  appliesTo(event: LedgerEvent, sender: string): boolean;
}

/** The indexes of all modules and the node's own, by their type. */
export function indexesOf(modules: readonly ModuleApi[]): StoredIndexes & { readonly state: readonly StateIndex[] } {
  const indexes = modules.flatMap(module => module.indexes ?? []);
  return {
    blocks: [...indexes.filter(index => index.type === 'blocks'), nonEmptyIndex],
    histories: indexes.filter(index => index.type === 'history'),
    past: indexes.filter(index => index.type === 'past'),
    state: indexes.filter(index => index.type === 'state'),
  };
}

/** Returns the rules of the node with this home, once they can run. */
export async function loadModules({ rules, apis }: NodeModules, home: string): Promise<readonly LedgerModule[]> {
  await Promise.all(apis.map(api => api.load?.()));
  return [...rules, ...apis.flatMap(api => api.rulesIn?.(home) ?? [])];
}
