/** The `Transfer` logs for the changes of balances that no run has logged. With them, a token's logs add up. */
import { aliases, evmAddressOf } from '../../../ledger/system/members/alias.ts';
import { balanceOf } from '../../../ledger/system/tokens/token.ts';
import type { Address } from '../../../ledger/types/address.ts';
import type { Height, TransactionId } from '../../../ledger/types/ids.ts';
import type { Receipt } from '../../../ledger/types/receipt.ts';
import type { ModulePorts, StateVersion } from '../../../node/module.ts';
import { TOKENS_PREFIX, tokenIndex } from '../indexes/past.ts';
import { keylessAccountOf, LEDGER_ADDRESS, ZERO_ADDRESS } from '../rules/addresses.ts';
import { BALANCE_EVENTS, unloggedIn } from '../rules/balance-events.ts';
import type { RecordedLog } from '../rules/events.ts';
import { linkedIn, linkHeights } from '../rules/link.ts';
import { wordOf } from '../rules/native/abi.ts';
import { TRANSFER_TOPIC } from '../rules/native/token.ts';
import type { Hex } from '../rules/port.ts';
import { contractOf } from '../rules/state.ts';

export interface PaymentLog extends RecordedLog {
  readonly quorateTransaction?: TransactionId;
}

/** null stands for work that has given no log, so that the reader can pause. */
export type Logs = Iterable<PaymentLog | null>;

/** `OpeningBalances()`. A block whose bloom is not empty must have a log, also if no new account has any tokens. */
export const OPENING_TOPIC = '0x217e90f30abe52342563023b61e3c2783b70fd7a1feb26d19892c86bbff53ad9';
const OPENING: PaymentLog = { address: LEDGER_ADDRESS, topics: [OPENING_TOPIC], data: '0x' };
const NOBODY = wordOf(ZERO_ADDRESS);
const TOKENS_PER_PAGE = 100;

/** The address whose `balanceOf` counts an account after a block, as a topic; 0 if there is none. Links never change. */
function topicOf(state: StateVersion, account: Address, height: Height): Hex {
  const at = evmAddressOf(account);
  const isLinked = aliases.get(state, at) === account && (linkHeights.get(state, at) ?? 0) <= height;
  return isLinked || account === keylessAccountOf(at) ? wordOf(at) : NOBODY;
}

const transferLog = (state: StateVersion, token: string, from: Hex, to: Hex, amount: bigint): PaymentLog => ({
  address: contractOf(state, token),
  topics: [TRANSFER_TOPIC, from, to],
  data: wordOf(amount),
});

function* tokensOf({ state }: ModulePorts): Generator<string> {
  for (let after: string | null = null; ;) {
    const rows = state.index(tokenIndex).list(TOKENS_PREFIX, after, TOKENS_PER_PAGE);
    for (const { key } of rows) yield key.slice(TOKENS_PREFIX.length);
    if (rows.length < TOKENS_PER_PAGE) return;
    after = rows.at(-1)!.key;
  }
}

/** What the accounts had that begin to count with a block: those of genesis in the first, and those that it links. */
function* openingLogs(ports: ModulePorts, height: Height, receipts: readonly Receipt[]): Logs {
  const newest = ports.state.newest();
  const linked = new Set(receipts.flatMap(({ events }) => linkedIn(newest, height, events)));
  if (height > 1 && linked.size === 0) return;
  yield OPENING;
  for (const { symbol, holders } of height === 1 ? ports.chain.genesis.tokens : [])
    for (const { address, amount } of holders) {
      const to = topicOf(newest, address, 0);
      yield to === NOBODY ? null : transferLog(newest, symbol, NOBODY, to, amount);
    }
  const before = ports.state.past.at(height - 1);
  for (const account of linked)
    for (const token of tokensOf(ports)) {
      const amount = balanceOf(before, token, account);
      yield amount === 0n ? null : transferLog(newest, token, NOBODY, wordOf(evmAddressOf(account)), amount);
    }
}

export function* paymentLogs(ports: ModulePorts, height: Height, receipts: readonly Receipt[]): Logs {
  yield* openingLogs(ports, height, receipts);
  const newest = ports.state.newest();
  for (const { transaction, events } of receipts)
    for (const { kind, attributes } of unloggedIn(events)) {
      const [from, to] = BALANCE_EVENTS.get(kind)!.map(party =>
        party === null ? NOBODY : topicOf(newest, attributes[party] as Address, height),
      );
      // The events of staking name no token.
      const token = attributes.token ?? ports.chain.genesis.staking!.token;
      yield {
        ...transferLog(newest, token, from!, to!, BigInt(attributes.amount!)),
        quorateTransaction: transaction,
      };
    }
}
