import * as v from 'valibot';
import { formatTimestamp } from '../../../client/text/timestamp.ts';
import { ACCOUNT_PREFIX } from '../../../ledger/system/members/account.ts';
import { hasAny, holdingOf, tokens } from '../../../ledger/system/tokens/token.ts';
import { type Address, isAddress } from '../../../ledger/types/address.ts';
import { err, ok } from '../../../ledger/types/errors.ts';
import type { LedgerEvent } from '../../../ledger/types/receipt.ts';
import { badAddress } from '../../../server/errors.ts';
import {
  addressText,
  amountText,
  countNumber,
  extended,
  finalReceiptObject,
  named,
  note,
  nullable,
  showing,
  text,
  timeText,
  tokenText,
  type ValueOf,
} from '../../../server/schemas.ts';
import { accountRecordObject, accountRecordOf } from '../accounts.ts';
import { HISTORY_COST, HISTORY_ERRORS, HISTORY_NOTE, historyObject, historyPage, historyParams } from '../history.ts';
import { type Method, method } from '../method.ts';
import type { ModulePorts, Purpose } from '../module-api.ts';
import { entriesPage, memoryPage, type Page, pageParams } from '../pagination.ts';
import type { ChainReader, RecordedTransaction, StateVersion } from '../ports.ts';

const balanceObject = named(
  'Balance',
  'What an account has of a token.',
  v.object({
    token: tokenText,
    amount: note('What it can spend, in base units. `formatAmount` converts it with `decimals`.', amountText),
    decimals: countNumber,
    frozen: v.boolean(),
    setAside: note('What it has set aside in escrow, in addition to `amount`.', amountText),
    staked: note('What it has staked on validators, in addition to `amount`.', amountText),
  }),
);

const accountObject = named(
  'AccountState',
  'An account with a page of its balances.',
  extended(accountRecordObject, {
    address: addressText,
    balances: v.array(balanceObject),
    next: note('The `cursor` of the next page of balances; null on the last one.', showing(null, nullable(v.string()))),
  }),
);

function presentBalance(view: StateVersion, token: string, of: Address): ValueOf<typeof balanceObject> {
  const { amount, frozen, setAside, staked } = holdingOf(view, token, of);
  const decimals = tokens.get(view, token)?.decimals ?? 0;
  return { token, amount: `${amount}`, decimals, frozen, setAside: `${setAside}`, staked: `${staked}` };
}

const historyItem = named(
  'HistoryItem',
  'A transaction that concerns an account. Of another sender’s transaction, `events` only has those that name the ' +
    'account, and the one that sets their idempotency key, which says what they are for.',
  extended(finalReceiptObject, {
    time: note('The time of the block.', timeText),
    sender: addressText,
  }),
);

/** The events that name an account. One that states their purpose comes before the first that it applies to. */
function eventsNaming(
  events: readonly LedgerEvent[],
  of: Address,
  sender: Address,
  purposes: readonly Purpose[],
): LedgerEvent[] {
  const found: LedgerEvent[] = [];
  let stated: { readonly purpose: Purpose; readonly event: LedgerEvent } | null = null;
  for (const event of events) {
    const purpose = purposes.find(({ isStatedBy }) => isStatedBy(event));
    if (purpose) stated = { purpose, event };
    else if (Object.values(event.attributes).includes(of)) {
      if (stated?.purpose.appliesTo(event, sender)) {
        found.push(stated.event);
        stated = null;
      }
      found.push(event);
    }
  }
  return found;
}

/**
 * A history item of an account. It has all events if the account sent the transaction, otherwise only those that name
 * the account.
 */
function presentHistoryItem(
  { transaction, receipt, height, index, time }: RecordedTransaction,
  of: Address,
  purposes: readonly Purpose[],
  chain: ChainReader,
) {
  const { sender } = transaction.body;
  const events = sender === of ? receipt.events : eventsNaming(receipt.events, of, sender, purposes);
  return { ...chain.outcomeOf(receipt), events, height, index, time: formatTimestamp(time), sender };
}

function getHistory(chain: ChainReader, purposes: readonly Purpose[]): Method {
  return method({
    name: 'account_getHistory',
    summary:
      'Lists what an account sent and received, newest first: its own transactions, and from those of others the ' +
      'events that name it, with what they were done for. The history starts at block `oldestHeight`.',
    notes: [
      'What a payment is for is in the last event before it that writes an idempotency key, such as ' +
        '`qr1…/once/invoice-4711`. This does not apply to the end of an atomic swap, to a forced transfer, or to ' +
        'any other payment to which the sender is no party.',
      HISTORY_NOTE,
    ],
    cost: HISTORY_COST,
    params: { address: addressText, ...historyParams },
    result: named('AccountHistory', 'A page of the history of an account.', historyObject(historyItem)),
    errors: HISTORY_ERRORS,
    async handler({ address, ...request }, context) {
      if (!isAddress(address)) return err(badAddress('address'));
      return historyPage(chain, address, request, context, recorded =>
        presentHistoryItem(recorded, address, purposes, chain),
      );
    },
  });
}

export function accountMethods({ state, chain }: ModulePorts, purposes: readonly Purpose[]): Method[] {
  return [
    method({
      name: 'account_get',
      summary: 'Returns the member, roles and keys of an account, and a page of its balances in the order of tokens.',
      params: { address: addressText, ...pageParams },
      result: accountObject,
      handler({ address, ...request }, context) {
        if (!isAddress(address)) return err(badAddress('address'));
        const present = ({ items, next }: Page<string>) => {
          const view = state.newest();
          const balances = items.map(token => presentBalance(view, token, address));
          return ok({ address, ...accountRecordOf(view, address), balances, next });
        };
        const held = state.tokens()?.filter(token => hasAny(holdingOf(state.newest(), token, address)));
        if (held) return present(memoryPage(held, token => token, request));
        const listed = entriesPage(state, `tokens/held/${address}/`, request, context, () => token => token);
        return listed.then(page => (page.ok ? present(page.value) : page));
      },
    }),
    findAccounts(state),
    getHistory(chain, purposes),
  ];
}

/** Entries that are read of each kind. An account has one for each of its tokens. */
const FOUND_MAX = 500;

function findAccounts(state: ModulePorts['state']): Method {
  return method({
    name: 'account_find',
    summary:
      'Lists the addresses that begin with a text, such as a shortened one, and belong to a member or hold a token. ' +
      `It reads up to ${FOUND_MAX} accounts and as many balances.`,
    example: { start: 'qr1qyqp548' },
    params: { start: text('the first 7 or more characters of an address', /^qr1[0-9a-z]{4,61}$/) },
    result: v.object({ addresses: v.array(addressText), isComplete: v.boolean() }),
    async handler({ start }, context) {
      const found = new Set<string>();
      let isComplete = true;
      for (const prefix of [ACCOUNT_PREFIX, 'tokens/held/']) {
        const addressOf = (rest: string): string => start + rest.split('/')[0];
        const page = await entriesPage(state, prefix + start, { limit: FOUND_MAX }, context, () => addressOf);
        if (!page.ok) return page;
        for (const address of page.value.items) found.add(address);
        isComplete &&= page.value.next === null;
      }
      return ok({ addresses: [...found], isComplete });
    },
  });
}
