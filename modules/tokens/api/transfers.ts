/** Finds the transfers of a token in the receipts. An index would be written for every payment, and seldom read. */
import * as v from 'valibot';
import { allocationsOf, GENESIS_KIND, type Transfer, transferIn } from '../../../client/reading/transfers.ts';
import { err, type Fault, ok, type Result } from '../../../ledger/types/errors.ts';
import type { Height, TransactionId } from '../../../ledger/types/ids.ts';
import type { Coroutine } from '../../../ledger/types/support/coroutine.ts';
import {
  addressText,
  amountText,
  type CallContext,
  type ChainReader,
  encodeCursor,
  formatTimestamp,
  heightNumber,
  named,
  note,
  notFinalYet,
  nullable,
  type Page,
  runSteps,
  textLike,
  timeText,
  transactionIdText,
  type ValueOf,
} from '../../../node/module.ts';

export const transferObject = named(
  'TokenTransfer',
  'A change of the owner of tokens, in base units.',
  v.object({
    kind: note(
      `\`${GENESIS_KIND}\`, or that of the event, such as \`tokens.minted\`, \`deals.paid\` or \`staking.claimed\`.`,
      textLike('tokens.transferred'),
    ),
    from: note('null: the amount was issued, or is a reward from the pool.', nullable(addressText)),
    to: note('null: the amount was destroyed.', nullable(addressText)),
    amount: amountText,
    forced: note('Whether an admin of the token has moved it.', v.boolean()),
    transaction: note('At height 0, which has no transactions, the id of the genesis.', transactionIdText),
    height: heightNumber,
    time: timeText,
  }),
);

type ListedTransfer = ValueOf<typeof transferObject>;
type TransferPage = Page<ListedTransfer> & { readonly oldestHeight: Height };

/** Without these bounds, a token that nobody uses would make the node read all that it has. */
export const BLOCKS_MAX = 10_000;
const RECEIPTS_MAX = 20_000;
export const READS_PER_CALL = 200;

/** Yields the transfers of a block with their transactions, the last first, and null for each receipt that it reads. */
function* transfersAt(chain: ChainReader, height: Height): Generator<readonly [Transfer, TransactionId] | null> {
  if (height === 0) {
    const id = chain.status().genesisId as TransactionId;
    for (const allocation of allocationsOf(chain.genesis).toReversed()) yield [allocation, id];
    return;
  }
  for (const { transaction, events } of chain.receipts(height)?.toReversed() ?? []) {
    yield null;
    for (const event of events.toReversed()) {
      const transfer = transferIn(event, chain.genesis);
      if (transfer !== null) yield [transfer, transaction];
    }
  }
}

/** A cursor is a height, and how many transfers of that block, from its end, the pages before had. */
export async function findTransfers(
  chain: ChainReader,
  token: string,
  limit: number,
  [start = chain.finalHeight, skipped = 0]: readonly number[] = [],
  context: CallContext,
): Promise<Result<TransferPage, Fault>> {
  if (start > chain.finalHeight) return err(notFinalYet(start, chain.finalHeight));
  const items: ListedTransfer[] = [];
  const read = { headers: 0, blocks: 0, receipts: 0, paid: 0 };
  const until = (next: string | null): Result<TransferPage, Fault> =>
    ok({ items, next: next && encodeCursor(next), oldestHeight: chain.oldestHeight });

  function pay(): Fault | null {
    const due = Math.floor((read.headers + read.blocks + read.receipts) / READS_PER_CALL) - read.paid;
    read.paid += due;
    return due > 0 ? context.charge(due) : null;
  }

  /** Returns the answer if the page ends within these blocks. */
  function* search(heights: readonly Height[]): Coroutine<Result<TransferPage, Fault> | null> {
    for (const height of heights) {
      if (read.blocks++ === BLOCKS_MAX || read.receipts >= RECEIPTS_MAX) return until(`${height}.0`);
      const limited = pay();
      if (limited) return err(limited);
      yield;
      const time = formatTimestamp(chain.header(height)!.header.time);
      let seen = 0;
      for (const found of transfersAt(chain, height)) {
        if (found === null) {
          read.receipts++;
          yield;
          continue;
        }
        const [{ token: moved, kind, from, to, amount }, transaction] = found;
        if (moved !== token || (seen++ < skipped && height === start)) continue;
        if (items.length === limit) return until(`${height}.${seen - 1}`);
        const forced = kind === 'tokens.transferForced';
        items.push({ kind, from, to, amount: `${amount}`, forced, transaction, height, time });
      }
    }
    return null;
  }

  for (let to = start; ;) {
    const { heights, next, headersRead } = await chain.nonEmptyHeights(to, READS_PER_CALL);
    read.headers += headersRead;
    const limited = pay();
    if (limited) return err(limited);
    // After a gap, the genesis would read as if nothing had happened in between.
    const reachesGenesis = next === null && chain.oldestHeight <= 1;
    const searched = await runSteps('search', context, search(reachesGenesis ? [...heights, 0] : heights));
    if (!searched.ok) return searched;
    if (searched.value !== null) return searched.value;
    if (next === null) return until(null);
    if (read.headers >= BLOCKS_MAX) return until(`${next}.0`);
    to = next;
  }
}
