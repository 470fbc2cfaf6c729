import { type Table, table } from '../../client/module-tables.ts';
import { addressOf } from '../../ledger/genesis/genesis.ts';

const accounts = table({
  name: 'accounts',
  version: 1,
  text: 'The registered accounts. Other addresses can hold tokens, too.',
  columns: {
    address: ['text', ''],
    member: ['text', 'The id of the member that it belongs to now.'],
  },
  key: ['address'],
  atGenesis(rows, { members }) {
    for (const { id, accounts } of members)
      for (const account of accounts) rows.insert({ address: addressOf(account), member: id });
  },
  onTransaction(rows, { receipt }) {
    for (const { kind, attributes } of receipt.events)
      if (kind === 'members.accountAdded' || kind === 'members.accountMoved')
        rows.put({ address: attributes.account!, member: attributes.member! });
  },
});

export const membersTables: readonly Table[] = [accounts];
