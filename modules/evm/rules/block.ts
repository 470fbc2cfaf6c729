/** What this module does in each block, besides its operations. */
import type { BlockContext, OpenBlock } from '../../../ledger/module/module.ts';
import { ETHEREUM_HEADERS } from '../../../ledger/rules-version.ts';
import { parametersOf } from '../../../ledger/system/validators/parameters.ts';
import type { Address } from '../../../ledger/types/address.ts';
import type { Receipt } from '../../../ledger/types/receipt.ts';
import { unloggedIn } from './balance-events.ts';
import { Bloom, FULL_BLOOM } from './bloom.ts';
import { runIn } from './events.ts';
import { blockHashes, ethereumHash, genesisSummary, summaries } from './headers.ts';
import { linkAccount, linkedIn } from './link.ts';
import type { Hex } from './port.ts';
import { installPredeploys } from './predeploys.ts';

class SummedBlock implements OpenBlock {
  readonly #context: BlockContext;
  readonly #since: number;
  readonly #number: number;
  readonly #parentHash: Hex;
  readonly #gasMax: number;
  readonly #bloom = new Bloom();
  #gasUsed = 0;
  #hasRuns = false;
  /** The first block reports what accounts have from genesis. */
  #hasPayments: boolean;

  constructor(context: BlockContext) {
    const { state, height, parent } = context;
    const stored = summaries.get(state);
    if (stored === null) installPredeploys(state);
    const before = stored ?? (height === 1 ? genesisSummary(state) : null);
    this.#context = context;
    this.#since = before?.since ?? height;
    this.#number = before === null ? height : before.number + 1;
    this.#parentHash = before === null ? `0x${parent.id}` : ethereumHash(parent, before);
    // At the end of the block, the state has that of the next one.
    this.#gasMax = parametersOf(state).gasMax;
    this.#hasPayments = height === 1;
    blockHashes.set(state, this.#parentHash, height - 1);
  }

  add({ events }: Receipt): void {
    const { state, height } = this.#context;
    let hasRun = false;
    for (const { kind, attributes } of events) {
      if (kind === 'evm.executed') hasRun = true;
      else if (kind === 'members.accountAdded') linkAccount(this.#context, attributes.account as Address);
    }
    this.#hasPayments ||= unloggedIn(events).length > 0 || linkedIn(state, height, events).length > 0;
    if (!hasRun) return;
    const { gasUsed, logs } = runIn(events)!;
    this.#hasRuns = true;
    this.#gasUsed += gasUsed;
    if (!this.#hasPayments) for (const log of logs) this.#bloom.add(log);
  }

  close(): void {
    const hasPayments = this.#hasPayments;
    summaries.set(this.#context.state, {
      since: this.#since,
      number: this.#number,
      parentHash: this.#parentHash,
      bloom: hasPayments ? FULL_BLOOM : this.#bloom.bytes,
      gasMax: this.#gasMax,
      gasUsed: this.#gasUsed,
      hasRuns: this.#hasRuns,
      hasPayments,
    });
  }
}

export const openBlock = (context: BlockContext): OpenBlock | null =>
  context.rulesVersion < ETHEREUM_HEADERS ? null : new SummedBlock(context);
