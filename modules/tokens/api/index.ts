import * as v from 'valibot';
import { allocationsOf, GENESIS_KIND, type Transfer, transferIn } from '../../../client/reading/transfers.ts';
import { formatTimestamp } from '../../../client/text/timestamp.ts';
import { rewardPool, stakingParams } from '../../../ledger/system/staking/params.ts';
import { holdingOf, isTokenId, TOKEN_TERMS, tokens } from '../../../ledger/system/tokens/token.ts';
import type { Address } from '../../../ledger/types/address.ts';
import { err, type Fault, ok, type Result } from '../../../ledger/types/errors.ts';
import type { Height, TransactionId } from '../../../ledger/types/ids.ts';
import type { Coroutine } from '../../../ledger/types/support/coroutine.ts';
import {
  type CallContext,
  type ChainReader,
  encodeCursor,
  entriesPage,
  historyObject,
  type Method,
  type ModuleApi,
  type ModulePorts,
  memberIdText,
  method,
  numericCursor,
  type Page,
  pageObject,
  pageParams,
  runInTurn,
  runSteps,
  type StateVersion,
} from '../../../node/module.ts';
import { fault, notFinalYet } from '../../../server/errors.ts';
import {
  addressText,
  amountText,
  countNumber,
  heightNumber,
  named,
  note,
  nullable,
  oneOf,
  showing,
  text,
  textLike,
  timeText,
  tokenText,
  transactionIdText,
  type ValueOf,
} from '../../../server/schemas.ts';

const transferObject = named(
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
const BLOCKS_MAX = 10_000;
const RECEIPTS_MAX = 20_000;
const READS_PER_CALL = 200;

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

/**
 * Searches the receipts: an index would be written for every payment, and seldom read. A cursor is a height, and how
 * many transfers of that block, from its end, the pages before had.
 */
async function findTransfers(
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

const tokenObject = named(
  'TokenState',
  'A token.',
  v.object({
    token: tokenText,
    name: textLike('Quorate token'),
    decimals: countNumber,
    supply: note('What all holders have, set aside and staked amounts included, and `rewardPool`.', amountText),
    rewardPool: note(
      'The part of the supply that no account has yet: the rewards for stake are paid from it.',
      showing('0', amountText),
    ),
    admins: note('The accounts that may mint, freeze and unfreeze the token.', v.array(addressText)),
    creator: note(
      'The account that created it; null if that was at genesis, or under version 1 of the rules.',
      nullable(addressText),
    ),
    terms: note(
      'What the creator decided for good. With `forcedTransfers` the admins can move the token between accounts, ' +
        'with `membersOnly` only accounts of members can receive it, with `listedMembersOnly` only those of ' +
        '`members`.',
      v.array(oneOf(...TOKEN_TERMS)),
    ),
    members: showing([], v.array(memberIdText)),
  }),
);

function tokenOf(state: StateVersion, id: string): ValueOf<typeof tokenObject> | null {
  const token = isTokenId(id) ? tokens.get(state, id) : null;
  if (token === null) return null;
  const pool = stakingParams.get(state)?.token === id ? rewardPool.get(state) : null;
  return { token: id, ...token, supply: `${token.supply}`, rewardPool: `${pool ?? 0n}` };
}

const holderObject = named(
  'TokenHolder',
  'What an account has of a token, in base units.',
  v.object({
    address: addressText,
    amount: note('What it can spend.', amountText),
    setAside: note('What it has set aside for deals, besides.', amountText),
    staked: note('What it has staked, besides.', amountText),
    frozen: v.boolean(),
  }),
);

const symbolText = text('a symbol of at most 16 characters', /^.{0,16}$/su);

const noToken = (token: string) =>
  err(fault('NOT_FOUND', `no token ${JSON.stringify(token)}; symbols are case-sensitive`));

function tokenMethods({ state, chain }: ModulePorts): Method[] {
  return [
    method({
      name: 'token_get',
      summary:
        'Returns a token by its symbol. Amounts are in base units; `decimals` is the number of decimal places that ' +
        'people see.',
      example: { token: 'QRT' },
      params: { token: symbolText },
      result: tokenObject,
      errors: ['NOT_FOUND'],
      handler({ token }) {
        const found = tokenOf(state.newest(), token);
        return found ? ok(found) : noToken(token);
      },
    }),
    method({
      name: 'token_list',
      summary: 'Lists all tokens in the order of their symbols.',
      params: pageParams,
      result: pageObject(tokenObject),
      handler(request, context) {
        return entriesPage(state, 'tokens/token/', request, context, view => id => tokenOf(view, id));
      },
    }),
    method({
      name: 'token_listHolders',
      summary: 'Lists the accounts that have some of a token, or are frozen for it, in the order of their addresses.',
      notes: ['Their three amounts and the `rewardPool` of `token_get` add up to the supply.'],
      example: { token: 'QRT' },
      params: { token: symbolText, ...pageParams },
      result: pageObject(holderObject),
      errors: ['NOT_FOUND'],
      handler({ token, ...request }, context) {
        if (tokenOf(state.newest(), token) === null) return noToken(token);
        return entriesPage(state, `tokens/balance/${token}/`, request, context, view => rest => {
          const address = rest as Address;
          const { amount, setAside, staked, frozen } = holdingOf(view, token, address);
          return { address, amount: `${amount}`, setAside: `${setAside}`, staked: `${staked}`, frozen };
        });
      },
    }),
    method({
      name: 'token_listTransfers',
      summary: 'Lists every change of the owner of a token, newest first.',
      notes: [
        'These are transfers, also by contracts, the payments of deals and atomic commits, issues, destructions, rewards, ' +
          'slashed stake, and last what the genesis gave. What an account has received, less what it has paid, is the ' +
          'sum of its amounts in `token_listHolders`: tokens that are set aside or staked keep their owner.',
        `A call reads at most ${BLOCKS_MAX} blocks with transactions, so a page can be short or empty although there ` +
          'is more.',
      ],
      cost: `1, and 1 for every ${READS_PER_CALL} blocks or transactions that are read`,
      example: { token: 'QRT' },
      params: { token: symbolText, ...pageParams, cursor: numericCursor(2) },
      result: historyObject(transferObject),
      errors: ['NOT_FOUND', 'NOT_FINAL_YET', 'RATE_LIMITED'],
      handler({ token, limit, cursor }, context) {
        if (tokenOf(state.newest(), token) === null) return noToken(token);
        return runInTurn('search', context, () => findTransfers(chain, token, limit, cursor, context));
      },
    }),
  ];
}

export const tokensApi: ModuleApi = { name: 'tokens', methods: tokenMethods };
