/**
 * A subscription is a cursor and a loop, not a queue: it reads final blocks from the store as fast as the client
 * receives their items. A slow client costs no more than its cursor, and a client that was away for a month still gets
 * everything.
 */

import * as v from 'valibot';
import { eventKindsOf } from '../../../client/reading/event-filter.ts';
import { isOfInstalledModule, moduleNameOf } from '../../../ledger/module/installed.ts';
import type { LedgerModule } from '../../../ledger/module/module.ts';
import { isAddress } from '../../../ledger/types/address.ts';
import { err, type Fault, ok } from '../../../ledger/types/errors.ts';
import { didYouMean } from '../../../ledger/types/support/edit-distance.ts';
import { badAddress, fault } from '../../../server/errors.ts';
import type { Scheduler, Slices, Waiter } from '../../../server/scheduling/scheduler.ts';
import { sleep } from '../../../server/scheduling/sleep.ts';
import { countNumber, oneOf, showing, text } from '../../../server/schemas.ts';
import type { TransactionPosition } from '../../storage/block-store.ts';
import { LARGE_BYTES, type Method, method } from '../method.ts';
import { noBlock } from '../methods/chain.ts';
import type { ModuleApi, ModuleMethodPorts, ModulePorts } from '../module-api.ts';
import type { ChainReader, NodeReader } from '../ports.ts';
import { type CatchUpQueue, createCatchUpQueue } from './catch-up-queue.ts';
import { type ConcernsFilter, concernsFilter } from './concerns-filter.ts';
import { createIdleSubscriptions, type WaitWhileIdle } from './idle-subscriptions.ts';
import type { BlockAge, Frame, Subscriber } from './subscriber.ts';
import { type Filter, filterObject, TOPICS, type Topic } from './topics.ts';

/**
 * After this time without an item, the client gets a notification with the current cursor. It could not tell a quiet
 * connection from a dead one otherwise.
 */
const HEARTBEAT_MS = 3_000;
/** Headers, or transactions, that count as one call when a subscription reads them. */
const READS_PER_CALL = 10;
/** Blocks that count as one call if nothing has to be read of them, because other subscriptions have done that. */
const BLOCKS_PER_CALL = 100;
/** A subscription waits for its caller's debt only after so much work, so that busy ones rarely hold up a quiet one. */
const CALLS_BETWEEN_PAUSES = 5;
/** So many of the newest blocks are read without waiting for subscriptions that catch up. */
const RECENT_BLOCKS = 16;
/**
 * A subscription reads on until it has an item, or has passed so many transactions: taking turns costs more than
 * passing a small block. With many more, those who catch up together would drift apart.
 */
const TRANSACTIONS_PER_TURN = 256;
/** Bytes of notifications that count as one call, if that is more. One transaction can write a hundred long values. */
const SENT_BYTES_PER_CALL = 8 * 1024;
/**
 * Bytes of notifications for one block that are in memory at once. Without this bound, a block with many events would
 * take several times its own size.
 */
const BLOCK_PART_BYTES_MAX = 4 * 1024 * 1024;

const cursorText = showing('100:0', text('a cursor: height:index, such as 100:0', /^\d{1,15}:\d{1,9}$/));
const cursorOf = ({ height, index }: TransactionPosition): string => `${height}:${index}`;

function parseCursor(cursor: string): TransactionPosition {
  const [height, index] = cursor.split(':').map(Number) as [number, number];
  return { height, index };
}

interface SubscriptionPorts extends ModulePorts {
  readonly ledgerModules: readonly LedgerModule[];
  readonly node: NodeReader;
  readonly scheduler: Scheduler;
}

export function subscriptionApi(
  { chain, state, node, scheduler, ledgerModules }: SubscriptionPorts,
  services: ModuleMethodPorts['services'],
  modules: readonly ModuleApi[],
): Pick<ModuleMethodPorts, 'feedOf'> & { readonly methods: readonly Method[] } {
  const slices = scheduler.slicesOf('call');
  const waitWhileIdle = createIdleSubscriptions(chain, slices);
  const shared = { chain, node, slices, catchUp: createCatchUpQueue(), waitWhileIdle };
  return {
    methods: [subscribe(shared, { state, services }, modules, ledgerModules), unsubscribe()],
    feedOf(topic, frame) {
      const from = { height: chain.finalHeight + 1, index: 0 };
      return (id, to) => new Sender(shared, { id, topic, filter: {}, concernFilter: null, from, frame }, to).run();
    },
  };
}

export const topicsOf = (modules: readonly ModuleApi[]): readonly Topic[] => [
  ...Object.values(TOPICS),
  ...modules.flatMap(module => module.topics ?? []),
];

function subscribe(
  shared: Shared,
  ports: KindPorts,
  modules: readonly ModuleApi[],
  ledgerModules: readonly LedgerModule[],
): Method {
  const { chain } = shared;
  const { state } = ports;
  const topics = new Map(topicsOf(modules).map(topic => [topic.name, topic]));
  const subjects = modules.flatMap(module => module.subjects ?? []);
  return method({
    name: 'subscribe',
    summary:
      'Delivers every item of a topic from a cursor on, as soon as it is final, in order and exactly once. Only ' +
      'available over a WebSocket.',
    notes: [
      'Without `from`, it starts with the next block; `1:0` delivers everything since genesis.',
      '`PRUNED` means that this node no longer has the blocks from `from` on: use another node.',
      'Subscriptions have a rate limit of their own. A block counts 1 for every ten headers or transactions that ' +
        'are read, or for every 8 KiB that are sent if that is more, and at least a hundredth.',
      'With `concerns`, `sender`, `prefix` or the `kind` of an event, only the transactions that match are read. ' +
        'All are read once more unless another subscriber has just done so, and for a member also each payload that ' +
        'names things. For `prefix` and `kind`, 256 comparisons count like a transaction: a prefix takes ten for ' +
        'every 1,024 texts of events, and one for each that matches.',
      ...subjects.map(({ summary }) => summary),
    ],
    example: { topic: 'transactions', filter: { succeeded: true }, from: '100:0' },
    needsWebSocket: true,
    params: {
      topic: oneOf(...topics.keys()),
      filter: v.optional(
        v.pipe(filterObject, v.description('an object of any of sender, concerns, prefix, kind and succeeded')),
      ),
      from: v.optional(cursorText),
    },
    result: v.object({ subscription: countNumber, next: cursorText }),
    errors: ['PRUNED', 'TOO_MANY_SUBSCRIPTIONS', ...subjects.flatMap(({ errors }) => errors)],
    handler({ topic: name, filter = {}, from }, { subscriptions }) {
      if (subscriptions === null) return err(needsWebSocket('subscribe'));
      const topic = topics.get(name)!;
      const problem = filterFault(topic, filter);
      if (problem) return err(problem);
      // A transaction concerns its sender, so the others need not be looked at.
      const concern = filter.concerns ?? filter.sender;
      const concerning = concern === undefined ? ok(null) : concernsFilter(concern, subjects, state);
      if (!concerning.ok) return concerning;
      const unknownKind = kindFault(topic, filter, ledgerModules, modules, ports);
      if (unknownKind) return err(unknownKind);
      const next = from === undefined ? { height: chain.finalHeight + 1, index: 0 } : parseCursor(from);
      // All headers are stored, even if this node started from a snapshot.
      if (topic !== TOPICS.blocks && next.height < chain.oldestHeight) return err(noBlock(next.height, chain));
      const subscription = subscriptions.add((id, to) =>
        new Sender(shared, { id, topic, filter, concernFilter: concerning.value, from: next }, to).run(),
      );
      return subscription === null ? err(tooManySubscriptions()) : ok({ subscription, next: cursorOf(next) });
    },
  });
}

function unsubscribe(): Method {
  return method({
    name: 'unsubscribe',
    summary: 'Ends a subscription of this connection. Returns false if it has none with that number.',
    needsWebSocket: true,
    params: { subscription: countNumber },
    result: v.boolean(),
    handler: ({ subscription }, { subscriptions }) =>
      subscriptions === null ? err(needsWebSocket('unsubscribe')) : ok(subscriptions.remove(subscription)),
  });
}

export const tooManySubscriptions = (): Fault =>
  fault('TOO_MANY_SUBSCRIPTIONS', 'this connection has the maximum number of subscriptions');

export const needsWebSocket = (name: string): Fault =>
  fault('METHOD_NOT_FOUND', `${name} needs a WebSocket`, { hint: 'open one at /ws of this port and call it there' });

/**
 * Returns a fault if no item could ever match the filter: otherwise, a typing error would look like a ledger on which
 * nothing happens. null if the filter is valid.
 */
function filterFault(topic: Topic, filter: Filter): Fault | null {
  const allowed: readonly string[] = topic.filter;
  const unsupported = Object.keys(filter).find(field => !allowed.includes(field));
  if (unsupported !== undefined) {
    const hint =
      allowed.length === 0 ? 'leave the filter out' : `a filter of ${topic.name} may have: ${allowed.join(', ')}`;
    return fault('INVALID_PARAMS', `${topic.name} cannot be filtered by ${unsupported}`, {
      hint,
      data: { parameter: 'filter' },
    });
  }
  const { sender, concerns } = filter;
  for (const [name, of] of Object.entries({ sender, concerns }))
    if (of?.startsWith('qr1') && !isAddress(of)) return badAddress(`filter.${name}`);
  return null;
}

type KindPorts = Pick<ModuleMethodPorts, 'state' | 'services'>;

function kindFault(
  topic: Topic,
  { kind }: Filter,
  modules: readonly LedgerModule[],
  apis: readonly ModuleApi[],
  ports: KindPorts,
): Fault | null {
  if (kind === undefined) return null;
  const [what, builtIn, listed]: ['event' | 'operation', readonly string[], string] =
    topic === TOPICS.events
      ? [
          'event',
          eventKindsOf(modules),
          'docs/reference/modules/ lists the events; for operations, subscribe to the topic transactions',
        ]
      : [
          'operation',
          modules.flatMap(({ operations }) => operations.map(operation => operation.kind)),
          'docs/reference/modules/ lists the operations; for events, subscribe to the topic events',
        ];
  const module = moduleNameOf(kind);
  const told = isOfInstalledModule(kind) ? apis.map(api => api.kindsOf?.(ports, module, what, kind)) : [];
  if (told.includes(null)) return null;
  const installed = told.flatMap(some => some ?? []);
  const kinds = [...builtIn, ...installed];
  if (kinds.includes(kind)) return null;
  const hint = didYouMean(kind, kinds, installed.length === 0 ? listed : `quorate module show ${module} lists them`);
  return fault('INVALID_PARAMS', `there is no ${what} of the kind that the filter names`, {
    hint,
    data: { parameter: 'filter' },
  });
}

/** What all subscriptions of a node have in common. */
interface Shared {
  readonly chain: ChainReader;
  readonly node: NodeReader;
  readonly catchUp: CatchUpQueue;
  readonly waitWhileIdle: WaitWhileIdle;
  readonly slices: Slices;
}

interface Subscription {
  readonly id: number;
  readonly topic: Pick<Topic, 'read'>;
  /** Set for another protocol, which has neither cursors nor heartbeats. */
  readonly frame?: Frame;
  readonly filter: Filter;
  readonly concernFilter: ConcernsFilter | null;
  readonly from: TransactionPosition;
}

/** Sends the items of a subscription to its subscriber until it ends. */
class Sender {
  readonly #shared: Shared;
  readonly #subscription: Subscription;
  readonly #to: Subscriber;
  #next: TransactionPosition;
  #callsSincePause = 0;
  /** Resolves once the items of the last block are written to the connection; undefined if it had none. */
  #written: Promise<void> | undefined;
  #lastSentAt = performance.now();

  constructor(shared: Shared, subscription: Subscription, to: Subscriber) {
    this.#shared = shared;
    this.#subscription = subscription;
    this.#to = to;
    this.#next = subscription.from;
  }

  async run(): Promise<void> {
    await Promise.all([this.#sendItems(), this.#subscription.frame ? null : this.#sendHeartbeats()]);
  }

  async #sendItems(): Promise<void> {
    const { chain, waitWhileIdle } = this.#shared;
    const { signal } = this.#to;
    // Otherwise a client could escape its debt by subscribing again.
    await this.#pauseForDebt();
    while (!signal.aborted) {
      if (this.#isPruned()) return this.#to.disconnect();
      if (this.#next.height > chain.finalHeight) await waitWhileIdle({ signal, skipBlocks: () => this.#skipBlocks() });
      else await (this.#nextAge() === 'recent' ? this.#sendRecent() : this.#sendOld());
    }
  }

  async #sendHeartbeats(): Promise<void> {
    const { signal } = this.#to;
    const { node } = this.#shared;
    while (!signal.aborted) {
      const leftMs = this.#lastSentAt + HEARTBEAT_MS - performance.now();
      if (leftMs > 0) await sleep(leftMs, signal);
      else await this.#to.send(this.#notification(node.unreadyReasons().length === 0 ? {} : { ready: false }));
    }
  }

  async #sendRecent(): Promise<void> {
    await this.#to.runExclusive('recent', async () => {
      // The client may have kept it waiting for long.
      if (this.#nextAge() === 'recent') await this.#readBlocks({ caller: this.#to.caller, isBackground: true });
      await this.#written;
    });
    await this.#throttle();
  }

  #sendOld(): Promise<void> {
    const { caller, signal } = this.#to;
    return this.#to.runExclusive('old', async () => {
      // Names no caller: other callers wait for this read's lane, so it must not queue behind its own caller's work.
      const read = () => this.#readBlocks({ isBackground: true });
      await this.#shared.catchUp({ height: this.#next.height, caller, signal, read, throttle: () => this.#throttle() });
      await this.#written;
    });
  }

  async #readBlocks(waiter: Waiter): Promise<void> {
    const { chain, slices } = this.#shared;
    for (let passed = 0; passed < TRANSACTIONS_PER_TURN && this.#callsSincePause < CALLS_BETWEEN_PAUSES;) {
      while (slices.shouldYield()) await slices.nextSlice(waiter);
      if (this.#to.signal.aborted || this.#isPruned()) return;
      if (this.#subscription.topic !== TOPICS.blocks) passed += chain.receipts(this.#next.height)?.length || 1;
      await this.#readBlock(waiter);
      if (this.#written || this.#next.height > chain.finalHeight) return;
    }
  }

  /** Sends the items of the next block, or as many as there is memory for. Does not wait for the client. */
  async #readBlock(waiter: Waiter): Promise<void> {
    const { slices } = this.#shared;
    const { height } = this.#next;
    let reads = 0;
    let bytes = 0;
    let reserved = 0;
    let lastSent: Promise<void> | null = null;
    let isComplete = true;
    for (const item of this.#nextItems()) {
      if (item === undefined) {
        reads++;
        while (slices.shouldYield()) await slices.nextSlice(waiter);
        isComplete = !this.#to.signal.aborted && !this.#isPruned();
        if (!isComplete) break;
        continue;
      }
      const { index, result } = item;
      if (bytes - reserved >= LARGE_BYTES) {
        isComplete = bytes < BLOCK_PART_BYTES_MAX && this.#to.tryReserve(bytes - reserved);
        if (!isComplete) break;
        reserved = bytes;
      }
      this.#next = { height, index: index + 1 };
      const text = this.#notification({ result });
      bytes += text.length;
      lastSent = this.#to.send(text);
    }
    if (isComplete) this.#next = { height: height + 1, index: 0 };
    this.#chargeBlock(reads, bytes);
    this.#written = lastSent?.then(() => this.#to.release(reserved));
  }

  #skipBlocks(): boolean {
    const { chain, slices } = this.#shared;
    while (this.#next.height <= chain.finalHeight) {
      // After a match, skip the probe: the next block probably matches too, and would be read twice.
      if (this.#written || this.#callsSincePause >= CALLS_BETWEEN_PAUSES) return false;
      if (this.#isPruned() || this.#nextAge() === 'old' || slices.shouldYield()) return false;
      if (!this.#probeBlock()) return false;
      this.#next = { height: this.#next.height + 1, index: 0 };
    }
    return true;
  }

  /** Returns whether the next block has no item. Gives up with false at the end of the slice. */
  #probeBlock(): boolean {
    let reads = 0;
    let isEmpty = true;
    for (const item of this.#nextItems()) {
      isEmpty = item === undefined && !this.#shared.slices.shouldYield();
      if (!isEmpty) break;
      reads++;
    }
    this.#chargeBlock(reads, 0);
    return isEmpty;
  }

  #nextItems(): ReturnType<Topic['read']> {
    const { topic, filter, concernFilter } = this.#subscription;
    return topic.read(this.#shared.chain, this.#next.height, this.#next.index, filter, concernFilter);
  }

  /** Whether this node no longer has the next block. Headers are always kept. */
  #isPruned(): boolean {
    return this.#subscription.topic !== TOPICS.blocks && this.#next.height < this.#shared.chain.oldestHeight;
  }

  /** Headers are small, and never count as old. */
  #nextAge(): BlockAge {
    if (this.#subscription.topic === TOPICS.blocks) return 'recent';
    return this.#next.height > this.#shared.chain.finalHeight - RECENT_BLOCKS ? 'recent' : 'old';
  }

  #notification(content: { readonly result?: unknown; readonly ready?: false }): string {
    const { id, frame } = this.#subscription;
    if (frame) return JSON.stringify(frame(id, content.result));
    this.#lastSentAt = performance.now();
    const params = { subscription: id, next: cursorOf(this.#next), ...content };
    return JSON.stringify({ jsonrpc: '2.0', method: 'subscription', params });
  }

  #chargeBlock(reads: number, bytes: number): void {
    const calls = Math.max(1 / BLOCKS_PER_CALL, reads / READS_PER_CALL, bytes / SENT_BYTES_PER_CALL);
    this.#to.chargeSubscription(calls);
    this.#callsSincePause += calls;
  }

  async #throttle(): Promise<void> {
    if (this.#callsSincePause >= CALLS_BETWEEN_PAUSES) await this.#pauseForDebt();
  }

  async #pauseForDebt(): Promise<void> {
    this.#callsSincePause = 0;
    const debtMs = this.#to.chargeSubscription(0);
    if (debtMs > 0) await sleep(debtMs, this.#to.signal);
  }
}
