/** The classes of work of a node: where each gets its time, and how much of it runs at once. */

/**
 * Each of these has at most one slice in a turn of the event loop, and consensus waits for one slice of each. So add
 * one only for work that must not queue behind the others.
 */
export type SlicesName = 'clients' | 'input' | 'peers' | 'peerMessages' | 'peerBatches' | 'import';

/** How many pieces of work run at once: of all callers, and of each. */
export interface Bounds {
  readonly total: number;
  readonly perCaller: number;
}

export const WORK = {
  /** Calls, submitted transactions and subscriptions. Rate limits and quotas bound them. */
  call: { slices: 'clients' },
  /** A page of the state. Its entries arrive from the database outside the slices. */
  list: { slices: 'clients', total: 16, perCaller: 4 },
  /** A read of an index. It can wait for the database's writes, and must not hold up lists then. */
  index: { slices: 'clients', total: 16, perCaller: 8 },
  /** A page of a history, which keeps its items while it waits to read the next block. */
  history: { slices: 'clients', total: 8, perCaller: 2 },
  /** A search through blocks, which keeps the transactions of one and what it has parsed of them. */
  search: { slices: 'clients', total: 8, perCaller: 2 },
  /** A block with its transactions and receipts, which can take some 50 MB. */
  fullBlock: { slices: 'clients', total: 1, perCaller: 1 },
  /** A proof of work, which holds all headers. */
  workProof: { slices: 'clients', total: 1, perCaller: 1 },
  /** Rebuilding an earlier state, which can take 256 MiB. */
  rebuild: { slices: 'clients', total: 1, perCaller: 1 },
  /** Verifying a bearer token, on the threads that the log needs too. It can wait for the keys of a provider. */
  token: { slices: 'clients', total: 4, perCaller: 1 },
  /** Parsing what clients send. Behind long calls, the pieces of a large body would wait until it times out. */
  input: { slices: 'input' },
  /** Responses with many blocks, and snapshots, for nodes that catch up. */
  peerDownload: { slices: 'peers' },
  /** A response of one message. A vote may wait for it, so it must not queue behind downloads. */
  peerMessage: { slices: 'peerMessages' },
  /** Transactions from peers. A peer that sends many delays other batches, but no client and no vote. */
  peerBatch: { slices: 'peerBatches' },
  /** Blocks that this node catches up on. Small ones arrive by the hundred. */
  blockImport: { slices: 'import' },
} as const satisfies Record<string, { readonly slices: SlicesName } & Partial<Bounds>>;

/** A class of work that a module declares. It runs in the slices of clients. Its name is unique on a node. */
export interface ModuleWork extends Bounds {
  readonly name: string;
}

export type WorkClass = keyof typeof WORK | ModuleWork;

/** Bounds on work that takes no slices. Each database or connection has its own permits. */
export const LOCAL_WORK = {
  /**
   * Pages that are read from a database, whose buckets count as callers. They must leave some of the
   * `UV_THREADPOOL_SIZE` threads of `cli/quorate.js` to the log.
   */
  databasePage: { total: 20, perCaller: 16 },
  /** Inside LevelDB, a compaction that waits for another would hold one of the few threads that the log needs too. */
  compaction: { total: 1, perCaller: 1 },
  /** Subscriptions of a connection that hold a block in memory: one for recent blocks, and one for old ones. */
  feed: { total: 2, perCaller: 1 },
} as const satisfies Record<string, Bounds>;
