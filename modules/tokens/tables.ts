/** Transfers and balances follow the `holdingChanges` of all modules, so they include deals, staking and contracts. */
import type { HoldingPart } from '../../client/module.ts';
import { PLACE, type Row, type Rows, type Table, table } from '../../client/module-tables.ts';
import { holdingChangesOf } from '../../client/reading/balance-change.ts';
import { allocationsOf, type Transfer, tokenOfEvent, transferIn } from '../../client/reading/transfers.ts';
import { formatTimestamp } from '../../client/text/timestamp.ts';

const tokens = table({
  name: 'tokens',
  version: 1,
  text: 'Every token.',
  columns: {
    token: ['text', 'Its symbol.'],
    name: ['text', ''],
    decimals: ['integer', 'With 2, the amount 1250 is 12.50.'],
  },
  key: ['token'],
  atGenesis(rows, genesis) {
    for (const { symbol, name, decimals } of genesis.tokens) rows.insert({ token: symbol, name, decimals });
  },
  onTransaction(rows, { receipt }) {
    for (const { kind, attributes } of receipt.events)
      if (kind === 'tokens.created')
        rows.insert({ token: attributes.token!, name: attributes.name!, decimals: Number(attributes.decimals) });
  },
});

const columnsOf = ({ kind, token, from, to, amount }: Transfer) => ({
  kind,
  token,
  from_account: from,
  to_account: to,
  amount,
});

const transfers = table({
  name: 'transfers',
  version: 1,
  text:
    'Every change of the owner of tokens. What an account has received, less what it has paid, is the sum of its ' +
    'three amounts in `balances`. What the genesis gives has height 0, and no transaction.',
  columns: {
    ...PLACE,
    event_index: ['integer', 'The place of its event in the receipt, from 0.'],
    time: ['time', 'Of the block.'],
    kind: ['text', '`genesis`, or that of the event, such as `tokens.transferred`, `tokens.minted` or `deals.paid`.'],
    token: ['text', ''],
    from_account: ['text', 'Null for the genesis, minting and rewards.', 'or null'],
    to_account: ['text', 'Null if the tokens were burnt.', 'or null'],
    amount: ['amount', ''],
  },
  key: ['height', 'transaction_index', 'event_index'],
  atGenesis(rows, genesis) {
    const time = formatTimestamp(genesis.genesisTime);
    for (const [at, allocation] of allocationsOf(genesis).entries())
      rows.insert({ height: 0, transaction_index: 0, event_index: at, time, ...columnsOf(allocation) });
  },
  onTransaction(rows, { height, time, index, receipt }, genesis) {
    for (const [at, event] of receipt.events.entries()) {
      const transfer = transferIn(event, genesis);
      if (transfer !== null)
        rows.insert({ height, transaction_index: index, event_index: at, time, ...columnsOf(transfer) });
    }
  },
});

const BALANCE = {
  account: ['text', 'An address.'],
  token: ['text', ''],
  amount: ['amount', 'What it can spend, unless it is frozen.'],
  set_aside: ['amount', 'What it has in escrow for deals.'],
  staked: ['amount', 'What it has bonded, or cannot withdraw yet.'],
  frozen: ['boolean', ''],
} as const;

type Balance = Row<typeof BALANCE>;

const COLUMN_OF = { balance: 'amount', setAside: 'set_aside', staked: 'staked' } as const;

function update(rows: Rows<typeof BALANCE>, token: string, account: string, next: (before: Balance) => Balance): void {
  rows.change([account, token], before => {
    const after = next(before ?? { account, token, amount: 0n, set_aside: 0n, staked: 0n, frozen: false });
    return after.amount || after.set_aside || after.staked || after.frozen ? after : null;
  });
}

function add(rows: Rows<typeof BALANCE>, token: string, account: string, part: HoldingPart, amount: bigint): void {
  const column = COLUMN_OF[part];
  update(rows, token, account, before => ({ ...before, [column]: before[column] + amount }));
}

const balances = table({
  name: 'balances',
  version: 1,
  text: 'What each account has now. There is no row if it has nothing of a token, and is not frozen.',
  columns: BALANCE,
  key: ['account', 'token'],
  atGenesis(rows, genesis) {
    for (const { token, to, part, amount } of allocationsOf(genesis)) add(rows, token, to, part, amount);
  },
  onTransaction(rows, { receipt }, genesis) {
    for (const event of receipt.events) {
      const { kind, attributes } = event;
      for (const [party, part, sign] of holdingChangesOf(kind))
        add(rows, tokenOfEvent(event, genesis), attributes[party]!, part, BigInt(sign) * BigInt(attributes.amount!));
      const frozen = kind === 'tokens.frozen';
      if (frozen || kind === 'tokens.unfrozen')
        update(rows, attributes.token!, attributes.account!, before => ({ ...before, frozen }));
    }
  },
});

export const tokensTables: readonly Table[] = [tokens, transfers, balances];
