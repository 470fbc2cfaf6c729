/** The events that change what `balanceOf` returns. */
import type { LedgerEvent } from '../../../ledger/types/receipt.ts';

/** By kind, the attributes with the account whose balance falls and the one whose balance rises. */
export const BALANCE_EVENTS: ReadonlyMap<string, readonly [payer: string | null, payee: string | null]> = new Map([
  ['tokens.transferred', ['from', 'to']],
  ['tokens.transferForced', ['from', 'to']],
  ['tokens.minted', [null, 'to']],
  ['tokens.burnt', ['from', null]],
  ['staking.bonded', ['account', null]],
  ['staking.withdrawn', [null, 'account']],
  ['staking.claimed', [null, 'account']],
  ['deals.setAside', ['from', null]],
  ['deals.paid', [null, 'to']],
  ['deals.returned', [null, 'from']],
]);

/** Those of a receipt that no log of a run reports. */
export function unloggedIn(events: readonly LedgerEvent[]): LedgerEvent[] {
  const unlogged: LedgerEvent[] = [];
  let beforeRun = 0;
  for (const event of events) {
    if (event.kind === 'evm.executed') beforeRun = unlogged.length;
    else if (event.kind === 'evm.returned') unlogged.length = beforeRun;
    else if (BALANCE_EVENTS.has(event.kind)) unlogged.push(event);
  }
  return unlogged;
}
