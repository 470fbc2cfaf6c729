/** The tokens of addresses. They follow the ledger's rule, whether contracts move them as ERC-20 or as ether. */
import type { Context } from '../../../ledger/module/operation.ts';
import type { StateReader } from '../../../ledger/state/overlay.ts';
import { AMOUNT_MAX, balanceOf, holdingOf } from '../../../ledger/system/tokens/token.ts';
import { transfer } from '../../../ledger/system/tokens/transfer.ts';
import type { Address } from '../../../ledger/types/address.ts';
import type { LedgerEvent } from '../../../ledger/types/receipt.ts';
import { keylessAccountOf } from './addresses.ts';
import type { NativeContext } from './native/abi.ts';
import type { Hex } from './port.ts';
import { accountAt } from './state.ts';

/** An account can have received tokens at its address before it was linked to it. */
export const accountsOf = (state: StateReader, owner: Hex): Address[] => [
  ...new Set([accountAt(state, owner), keylessAccountOf(owner)]),
];

export const balanceAt = (state: StateReader, token: string, owner: Hex): bigint =>
  accountsOf(state, owner).reduce((sum, account) => sum + balanceOf(state, token, account), 0n);

/** Returns the events of the payment, or the code of its refusal. The caller then rolls back. */
export function pay(context: NativeContext, token: string, from: Hex, to: Hex, amount: bigint): LedgerEvent[] | string {
  if (amount > AMOUNT_MAX) return 'INSUFFICIENT_BALANCE';
  const { state } = context;
  const events: LedgerEvent[] = [];
  const emit: Context['emit'] = (kind, attributes) => void events.push({ kind, attributes });
  // The rule reads nothing else of its context.
  const move = (payer: Address, payee: Address, paid: bigint) =>
    transfer.apply({ ...context, emit, sender: { address: payer } } as Context, { token, to: payee, amount: paid });
  const [payer, earlier] = accountsOf(state, from) as [Address, Address?];
  const received = earlier && holdingOf(state, token, earlier);
  // If this is refused, the tokens stay where they are.
  if (received && received.amount > 0n) move(earlier, payer, received.amount);
  const outcome = amount === 0n ? null : move(payer, accountAt(state, to), amount);
  return outcome?.ok === false ? outcome.code : events;
}
