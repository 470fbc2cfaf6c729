import {
  type Fields,
  type ModuleCli,
  matching,
  NOT_ASKED,
  NOT_KNOWN,
  type Nodes,
  type ProvableEntry,
  type StatementQuery,
  withNames,
} from '../../../cli/module.ts';
import type { ReceiptEvent } from '../../../client/api.ts';
import { valueIfAny } from '../../../client/rpc/node-faults.ts';
import type { Rpc } from '../../../client/rpc/rpc.ts';
import { fromBase64 } from '../../../ledger/module/json.ts';
import { RULES_VERSION_MAX } from '../../../ledger/rules-version.ts';
import { decode } from '../../../ledger/types/codec.ts';
import { isHash, type TransactionId } from '../../../ledger/types/ids.ts';
import type { Operation } from '../../../ledger/types/transaction.ts';
import { claimedDeal, readDeal, tokenSetAside } from '../client/terms.ts';
import { endedDeals, escrows, PAYMENTS_MAX } from '../rules/deal.ts';
import { type RemoteLedger, remoteLedgerFrom } from '../rules/remote-ledgers.ts';
import { setAside } from '../rules/set-aside.ts';
import { trust } from '../rules/trust.ts';
import { othersOption } from './ledgers.ts';

/** Fields that only programs read. They can be thousands of bytes long, so only their length is shown. */
const HIDDEN_FIELDS: readonly string[] = ['proof', 'encoding'];

const isPaymentNumber = (part: string): boolean => /^\d$/.test(part) && Number(part) < PAYMENTS_MAX;

export const dealsCli: ModuleCli = {
  name: 'deals',
  commands: [{ word: 'deal', after: 'token', load: async () => (await import('./deal.ts')).registerDeal }],
  hints: {
    DEAL_OVER: 'it has expired, or was settled: see quorate deal show, and ask for a new offer',
    DEAL_TOO_LONG: 'let it expire within 30 days',
    TOO_MANY_DEALS: 'end those that have expired: see quorate deal list and quorate deal settle',
    UNKNOWN_DEAL: 'it was already settled, or opened on another ledger: see quorate deal show',
    LEDGER_AWAITED:
      'first end its deals here: quorate tx follow --kind deals.setAside --from 1 lists them, ' +
      'quorate deal settle ends them; if that ledger is gone, run quorate deal distrust, ' +
      'and 30 days later quorate deal call-off. A new ledger needs a chain id of its own',
  },
  tokenOf: tokenSetAside,
  encodedFields: operation => claimedDeal(operation) ?? trustedGenesis(operation),
  referredFields: termsSetAsideFor,
  showField: (_kind, name, text) =>
    HIDDEN_FIELDS.includes(name) ? `${(fromBase64(text) ?? text).length} bytes` : null,
  eventText,
  setsAsideFor: 'deals',
  provable: [
    {
      // A payment's number is text in the key.
      entry: escrows as unknown as ProvableEntry['entry'],
      parts: { deal: matching(isHash), payment: matching(isPaymentNumber) },
    },
    { entry: endedDeals, parts: { deal: matching(isHash) }, command: 'quorate deal proof' },
  ],
  statement: {
    options: () => [othersOption('a node of another ledger, to show the references of the deals that it decides')],
    run: namesOfDeals,
  },
};

/** The id of the genesis in a `deals.trust` operation; null if it has no valid one, and for any other operation. */
function trustedGenesis({ kind, payload }: Operation): Pick<RemoteLedger, 'genesisId'> | null {
  const read = kind === trust.kind ? decode(trust.schema, payload) : null;
  if (!read?.ok || read.value.genesis === null) return null;
  const trusted = remoteLedgerFrom(read.value.ledger, read.value.genesis, RULES_VERSION_MAX);
  return trusted && { genesisId: trusted.genesisId };
}

async function termsSetAsideFor({ kind, which }: Fields, rpc: Rpc | null): Promise<Fields | null> {
  const { deal = null } = (kind === setAside.kind ? which : {}) as { readonly deal?: TransactionId };
  if (deal === null) return null;
  if (rpc === null) return { payments: NOT_ASKED };
  const known = await readDeal(rpc, deal);
  if (!known.ok) return { payments: NOT_KNOWN };
  if (known.value.open === null) return { payments: 'not known: the node says that this deal is not open' };
  const { until, payments } = known.value.open;
  return { until, payments };
}

function eventText({ kind, attributes }: ReceiptEvent, sign: number): string | undefined {
  const { deal, until, ledger, from, to, token, amount = '', outcome } = attributes;
  // The decimals of another ledger's tokens are unknown here, so their amounts are in base units.
  const sum = amount.endsWith(' base units') ? `${amount} of ${token}` : amount;
  const texts: Readonly<Record<string, string>> =
    sign === 0
      ? {
          'deals.opened': `deal ${deal} until ${until}: ${sum} from ${from} to ${to} on ${ledger}`,
          'deals.setAside': `${sum} set aside by ${from} for deal ${deal}`,
          'deals.paid': `${sum} paid to ${to} by deal ${deal}`,
          'deals.returned': `${sum} returned to ${from}, as deal ${deal} is off`,
          'deals.decided': `deal ${deal} is ${outcome}`,
        }
      : {
          'deals.setAside': `set aside for deal ${deal}`,
          'deals.paid': `by deal ${deal}`,
          'deals.returned': `returned, as deal ${deal} is off`,
        };
  return texts[kind];
}

/**
 * Returns the names under which the deals of events were opened, such as order numbers. Only the ledger that decides a
 * deal knows its name, and the payments of the deal are made by later transactions.
 */
async function namesOfDeals(
  events: readonly ReceiptEvent[],
  { rpc, options }: StatementQuery,
): Promise<ReadonlyMap<ReceiptEvent, string>> {
  const others: readonly Nodes[] = options.other ?? [];
  const eventsByDeal = Map.groupBy(events, ({ attributes }) => attributes.deal);
  const params = [...eventsByDeal.keys()].filter(id => id !== undefined).map(id => ({ id }));
  const names = new Map<ReceiptEvent, string>();
  for (const ledger of [rpc, ...others.map(nodes => nodes.rpc)]) {
    const openings = await ledger.callMany('tx_get', params);
    for (const [i, opening] of openings.entries()) {
      const named = withNames(valueIfAny(opening)?.receipt?.events ?? []);
      const name = named.find(([{ kind }]) => kind === 'deals.opened')?.[1];
      if (name) for (const event of eventsByDeal.get(params[i]!.id)!) names.set(event, name);
    }
  }
  return names;
}
