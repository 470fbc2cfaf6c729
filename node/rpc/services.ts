/** The services of modules: what runs beside the ledger, with a store of its own and requests to its peers. */
import { join } from 'node:path';
import type { FinalBlock } from '../../ledger/chain.ts';
import { type Bytes, concatBytes, equalBytes } from '../../ledger/types/bytes.ts';
import { encode, text } from '../../ledger/types/codec.ts';
import type { FaultError, Result } from '../../ledger/types/errors.ts';
import type { PublicKey } from '../../ledger/types/ids.ts';
import type { Scheduler } from '../../server/scheduling/scheduler.ts';
import { serviceDirectory } from '../home/directory.ts';
import { storeDamaged } from '../home/disk-faults.ts';
import type { Home } from '../home/home.ts';
import type { ReceiptGuard } from '../intake/receipt-guard.ts';
import type { Network } from '../network/network.ts';
import type { RequestFailure } from '../network/requests.ts';
import { hasDatabase, type Level, openLevel } from '../storage/level/level.ts';
import type { ChainReader, Reporter, StateReader } from './ports.ts';

export interface Service {
  /** Yields the frames of the answer to a request of the same service on another node. Must not throw. */
  answer(question: Bytes, from: PublicKey): AsyncIterable<Bytes>;
  /** Is called with each block that has become final. Must be quick. */
  finalised?(block: FinalBlock): void;
  readonly guard?: ReceiptGuard;
  stop(): Promise<void>;
}

interface SharedPorts extends Pick<Reporter, 'recordError'> {
  readonly chain: ChainReader;
  readonly state: StateReader;
  readonly scheduler: Scheduler;
  readonly nodeKey: PublicKey;
  /** The path of the node's home. */
  readonly home: string;
  readonly config: Home['config'];
  readonly genesis: Home['genesis'];
  /** Must be awaited before an erasure counts as done: backups and restores can leave copies of the database. */
  removeCopies(): Promise<void>;
}

/** An open store: an ordered map of bytes. After a failed write, it takes no more until it is opened again. */
export type OpenStore = Pick<
  Level,
  'get' | 'page' | 'write' | 'flush' | 'compact' | 'close' | 'isNew' | 'finishCreation' | 'hasFailed' | 'path'
>;

/** The store of one service. Backups include it. Snapshots and recovery leave it alone. */
export interface ServiceStore {
  /** Whether it was created completely, in this run or an earlier one. */
  exists(): boolean;
  /** Creates it if necessary. Rejects with STORE_DAMAGED, and calls `onDamage` with what it finds later. */
  open(onDamage?: (fault: FaultError) => void): Promise<OpenStore>;
  /** The error STORE_DAMAGED, for damage that only the service can recognise. */
  damage(what: string): FaultError;
}

export const serviceStore = (directory: string): ServiceStore => ({
  exists: () => hasDatabase(directory),
  open: onDamage => openLevel(directory, onDamage),
  damage: what => storeDamaged(directory, what),
});

export interface ServicePorts extends SharedPorts {
  readonly store: ServiceStore;
  peers(): readonly PublicKey[];
  request(
    node: PublicKey,
    question: Bytes,
    signal: AbortSignal,
    bytesMax: number,
  ): AsyncIterable<Result<Bytes, RequestFailure>>;
}

/** No question of block sync begins with this byte. Earlier releases answer it with nothing. */
const MARK = 0x40;

const prefixOf = (name: string): Bytes => concatBytes(Uint8Array.of(MARK), encode(text(32), name));

/** Asks the service with this name on another node. */
export const requestOf =
  (name: string, network: Pick<Network, 'request'>): ServicePorts['request'] =>
  (node, question, signal, bytesMax) =>
    network.request(node, concatBytes(prefixOf(name), question), signal, undefined, bytesMax);

export function startService(
  name: string,
  start: (ports: ServicePorts) => Service,
  { network, dataDirectory, ...shared }: SharedPorts & { readonly network: Network; readonly dataDirectory: string },
): Service {
  return start({
    ...shared,
    store: serviceStore(join(dataDirectory, serviceDirectory(name))),
    peers: () => network.peers().map(({ key }) => key),
    request: requestOf(name, network),
  });
}

/** Returns null if the question is for no service. */
export function answerForService(
  services: ReadonlyMap<string, Service>,
  question: Bytes,
  from: PublicKey,
): AsyncIterable<Bytes> | null {
  if (question[0] !== MARK) return null;
  for (const [name, service] of services) {
    const prefix = prefixOf(name);
    if (equalBytes(question.subarray(0, prefix.length), prefix))
      return service.answer(question.subarray(prefix.length), from);
  }
  return null;
}
