/**
 * Before version 7, the ledger did not record who has admitted a lot, so its rules would add a repeated admission to
 * the first. A node finds the first in the history of the lot, and does not admit the repetition.
 */
import { LOTS_ADMITTED_ONCE } from '../../../ledger/rules-version.ts';
import { accounts } from '../../../ledger/system/members/account.ts';
import { rulesVersionOf } from '../../../ledger/system/validators/rules.ts';
import { decodeTrusted } from '../../../ledger/types/codec.ts';
import type { Fault } from '../../../ledger/types/errors.ts';
import type { MemberId } from '../../../ledger/types/ids.ts';
import type { Coroutine } from '../../../ledger/types/support/coroutine.ts';
import type { ReceiptGuard, ServicePorts } from '../../../node/module.ts';
import { supplyIndex } from '../indexes/supply-index.ts';
import { hashIn } from '../queries/events.ts';
import { admit } from '../rules/admit.ts';
import { readId } from '../rules/epcis/epc-id.ts';
import { keysUnder } from '../rules/recall/reader.ts';
import { eventRecords } from '../rules/record.ts';
import { segment } from '../rules/state-keys.ts';

const ADMIT = new RegExp(RegExp.escape(admit.kind));

export function guardEarlyAdmissions({ state, genesis, scheduler }: ServicePorts): ReceiptGuard {
  const reader = state.index(supplyIndex);

  function* findAdmission(member: MemberId, lots: ReadonlySet<string>): Coroutine<Fault | null> {
    for (const lot of lots) {
      for (const name of keysUnder(reader, `supply/history/${segment(lot)}/`)) {
        yield;
        const record = eventRecords.get(reader, hashIn(name));
        if (record?.type !== 'OpeningStock' || record.member !== member || record.void !== null) continue;
        return {
          code: 'LOT_ADMITTED',
          message: `${member} has admitted ${lot} in transaction ${record.transaction}`,
          hint: 'to correct the amount, retract that admission first; admit further stock with supply.admitMore',
        };
      }
    }
    return null;
  }

  // Before version 7, a repetition is the only way to add stock.
  const isNeeded = (): boolean =>
    genesis.rulesVersion < LOTS_ADMITTED_ONCE && rulesVersionOf(state.newest()) >= LOTS_ADMITTED_ONCE;
  return {
    kinds: () => (isNeeded() ? ADMIT : null),
    async refusalOf({ succeeded }, { sender, operations }) {
      const operation = operations.find(({ kind }) => kind === admit.kind);
      if (!succeeded || operation === undefined) return null;
      const { amounts } = decodeTrusted(admit.schema, operation.payload);
      const lots = new Set(amounts.map(({ lot }) => readId(lot, 'amounts').uri));
      return scheduler.run('call', findAdmission(accounts.get(state.newest(), sender)!.member, lots));
    },
  };
}
