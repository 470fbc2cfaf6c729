/**
 * Reads the final blocks of one network in order, for whatever copies them elsewhere. It changes nodes as needed, and
 * ends with a code rather than leave a gap or mix two histories.
 */
import type { Receipt, RecordedTransaction } from '../../client/api.ts';
import { blocksFrom, type FullBlock } from '../../client/reading/block-stream.ts';
import { otherNetworkFault } from '../../client/rpc/node-faults.ts';
import type { CallOptions, Rpc } from '../../client/rpc/rpc.ts';
import { RULES_VERSION_MAX } from '../../ledger/rules-version.ts';
import { checkRulesKnown } from '../../ledger/system/validators/rules.ts';
import { assert } from '../../ledger/types/assert.ts';
import { type Fault, FaultError, unwrap } from '../../ledger/types/errors.ts';
import type { Height } from '../../ledger/types/ids.ts';

/** Where reading goes on. */
export interface Cursor {
  readonly height: Height;
  /** Of the next event, among all events of that block. */
  readonly index: number;
  /** The block that was read last: that at `height` if `index` is above 0, and else its parent. Null if unknown. */
  readonly lastBlock: string | null;
}

export interface FinalBlock extends FullBlock {
  readonly transactions: readonly (RecordedTransaction & { readonly receipt: Receipt })[];
}

export interface FollowerOptions {
  readonly rpc: Rpc;
  /** By default, that of the first node that answers. */
  readonly genesisId?: string | undefined;
  /** Without it, reading ends at the block that was final when the follower was opened. */
  readonly follow: boolean;
  readonly signal: AbortSignal;
  /** How long to wait for nodes that are down; without end by default. */
  readonly retryTimeoutMs?: number;
  /** For a reader that leaves it to the node to understand blocks. */
  readonly acceptsAnyRules?: true;
  /** For hints: how to begin again, if the network was created again. */
  readonly anew?: string;
  onRetry?(fault: Fault): void;
}

/** How old the known final height may be while blocks are read. The lag that users see is computed from it. */
const FINAL_HEIGHT_AGE_MS_MAX = 1_000;
const LONG_POLL_MS = 10_000;

export const cursorAfter = ({ id, header }: FullBlock): Cursor => ({
  height: header.height + 1,
  index: 0,
  lastBlock: id,
});

/** Several readers may share one. */
export class Follower {
  readonly follows: boolean;
  /** For other calls that go with reading. They wait for nodes as the follower does. */
  readonly callOptions: CallOptions & { readonly signal: AbortSignal };
  readonly #rpc: Rpc;
  readonly #acceptsAnyRules: boolean;
  readonly #anew: string;
  #genesisId: string | undefined;
  #finalHeight: Height = -1;
  /** The id of the newest block, once its network and rules are checked. */
  #checkedBlock: string | null = null;
  #askedAt = 0;

  /** Unless it follows, it gives up on nodes that have never answered: their address may be wrong. */
  static async open(options: FollowerOptions): Promise<Follower> {
    const follower = new Follower(options);
    await follower.refresh(options.follow ? follower.callOptions : { signal: options.signal });
    return follower;
  }

  /** Asks no node yet, so that a server can start while they are down. Call {@link refresh} before anything else. */
  constructor(options: FollowerOptions) {
    const { signal, onRetry, retryTimeoutMs = Number.POSITIVE_INFINITY } = options;
    this.#genesisId = options.genesisId;
    this.follows = options.follow;
    this.callOptions = { retryTimeoutMs, signal, ...(onRetry && { onRetry }) };
    this.#rpc = options.rpc;
    this.#acceptsAnyRules = options.acceptsAnyRules ?? false;
    this.#anew = options.anew ?? 'begin anew';
  }

  get genesisId(): string {
    assert(this.#genesisId !== undefined, 'a follower is refreshed before it is used');
    return this.#genesisId;
  }

  /** The last final block that is known. */
  get finalHeight(): Height {
    return this.#finalHeight;
  }

  /** Returns the newest final block. Throws OTHER_NETWORK, or RULES_TOO_NEW: later rules may move tokens unseen. */
  async refresh(options: CallOptions = this.callOptions): Promise<Pick<FullBlock, 'id' | 'header'>> {
    // A node that is behind or cut off tells its status, but not its newest block.
    const { id, header } = unwrap(await this.#rpc.call('chain_getBlock', {}, options));
    if (id !== this.#checkedBlock) await this.#checkNetwork(options);
    this.#checkedBlock = id;
    this.#finalHeight = Math.max(this.#finalHeight, header.height);
    this.#askedAt = performance.now();
    return { id, header };
  }

  /** Resolves when the block is final, or after some seconds. */
  async waitFor(height: Height): Promise<void> {
    await this.#blockAt(height, LONG_POLL_MS);
  }

  /** Throws OTHER_HISTORY unless the nodes still have a block that was read. A pruned one cannot be compared. */
  async checkHistory(height: Height, id: string, anew: string): Promise<void> {
    const block = await this.#blockAt(height, 0);
    if (block !== 'PRUNED') checkSameBlock(height, id, block === 'NOT_FOUND' ? null : block.id, anew);
  }

  async #blockAt(height: Height, timeoutMs: number): Promise<Pick<FullBlock, 'id'> | 'NOT_FOUND' | 'PRUNED'> {
    const options = { ...this.callOptions, longPollMs: timeoutMs };
    const block = await this.#rpc.call('chain_getBlock', { height, timeoutMs }, options);
    const code = block.ok ? null : block.error.code;
    return code === 'NOT_FOUND' || code === 'PRUNED' ? code : unwrap(block);
  }

  #withHint({ code, message, data = {} }: Fault): FaultError {
    const hint = `give nodes of the former network in --rpc; if it was created again, ${this.#anew}`;
    return new FaultError({ code, message, hint, data });
  }

  async *#blocksFrom(height: Height, options: CallOptions): AsyncGenerator<FullBlock, void> {
    try {
      yield* blocksFrom(this.#rpc, height, { ...options, genesisId: this.genesisId });
    } catch (error) {
      throw error instanceof FaultError && error.code === 'OTHER_NETWORK' ? this.#withHint(error) : error;
    }
  }

  async #checkNetwork(options: CallOptions): Promise<void> {
    const { genesisId, rulesVersion } = unwrap(await this.#rpc.call('chain_getStatus', {}, options));
    this.#genesisId ??= genesisId;
    if (genesisId !== this.genesisId)
      throw this.#withHint(otherNetworkFault('the node that answers', this.genesisId, genesisId));
    if (!this.#acceptsAnyRules) unwrap(checkRulesKnown(rulesVersion, RULES_VERSION_MAX));
  }

  /**
   * Yields the block at the cursor, and all later ones. Throws as {@link refresh} does, PRUNED, or OTHER_HISTORY if they
   * do not continue the cursor.
   */
  async *blocks(from: Cursor, stopped?: AbortSignal): AsyncGenerator<FinalBlock, void> {
    if (this.#isPastEnd(from)) return;
    const signal = stopped ? AbortSignal.any([this.callOptions.signal, stopped]) : this.callOptions.signal;
    const options = { ...this.callOptions, signal };
    let cursor = from;
    for await (const block of this.#blocksFrom(from.height, options)) {
      const { height } = block.header;
      const isOutdated = height > this.#finalHeight || performance.now() - this.#askedAt > FINAL_HEIGHT_AGE_MS_MAX;
      if (this.follows && isOutdated) await this.refresh({ ...options, minHeight: height });
      checkContinues(cursor, block);
      yield withReceipts(block);
      cursor = cursorAfter(block);
      if (this.#isPastEnd(cursor)) return;
    }
  }

  #isPastEnd({ height }: Cursor): boolean {
    return !this.follows && height > this.#finalHeight;
  }
}

/** Throws OTHER_NETWORK unless `what`, which is stored with `storedId`, is of the network that is read. */
export function checkSameNetwork(what: string, storedId: string, genesisId: string, anew: string): void {
  if (storedId === genesisId) return;
  throw new FaultError({
    code: 'OTHER_NETWORK',
    message: `${what} is of the network with the genesis ${storedId}, not ${genesisId}`,
    hint: `give nodes of that network, or ${anew}`,
    data: { genesisId: storedId },
  });
}

/** Throws OTHER_HISTORY unless the node has the block that was read at this height. */
function checkSameBlock(height: Height, readId: string, foundId: string | null, anew: string): void {
  if (readId === foundId) return;
  throw new FaultError({
    code: 'OTHER_HISTORY',
    message: `the block ${readId} was read at height ${height}, but the node has ${foundId ?? 'none'}`,
    hint: `compare that block with other members; if the network has continued from an earlier one, ${anew}`,
    data: { height },
  });
}

/** Throws OTHER_HISTORY unless the block, which is that at the cursor, is of the history that was read before. */
export function checkContinues({ height, index, lastBlock }: Cursor, { id, header }: FullBlock): void {
  const [at, found] = index === 0 ? [height - 1, header.parent] : [height, id];
  if (lastBlock !== null) checkSameBlock(at, lastBlock, found, 'begin a new copy');
}

function withReceipts(block: FullBlock): FinalBlock {
  if (block.transactions.every(({ receipt }) => receipt !== null)) return block as FinalBlock;
  throw new FaultError({
    code: 'PRUNED',
    message: `the node no longer has the receipts of block ${block.header.height}`,
    hint: 'use --rpc with a node that keeps more',
  });
}
