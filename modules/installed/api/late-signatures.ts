/**
 * Version 7 of the rules keeps no record of a request that has run, so late signatures would run it again, also after
 * the vote for version 8. A node does not admit a signature that reopens one.
 */
import { moduleNameOf } from '../../../ledger/module/installed.ts';
import { activeModules } from '../../../ledger/system/validators/module-change.ts';
import type { Fault } from '../../../ledger/types/errors.ts';
import type { Hash, Height } from '../../../ledger/types/ids.ts';
import type { ReceiptGuard, ServicePorts } from '../../../node/module.ts';
import type { LoadedModule } from '../realm/load.ts';
import { isOnRecord } from '../rules/signers.ts';
import { isSignature, type Run, type UnrecordedRuns } from './unrecorded-runs.ts';

const alreadyRun = ({ height }: Run): Fault => ({
  code: 'ALREADY_RUN',
  message: `this request has taken effect at height ${height}, and needs no further signature`,
  hint: 'to run the same payload again, a member that has signed it then has to sign first',
});

const lacksBlocks = (oldestHeight: Height): Fault => ({
  code: 'BLOCKS_NEEDED',
  message: `this request may have taken effect before height ${oldestHeight}, and no node with those blocks has answered`,
  hint: 'try again, or send the first signature of a request to a node that has them',
});

export function guardLateSignatures(
  { chain, state }: ServicePorts,
  runs: UnrecordedRuns,
  find: (hash: Hash) => LoadedModule | null,
): ReceiptGuard {
  let known: { readonly height: Height; readonly kinds: RegExp | null } | undefined;

  function guardedKinds(): RegExp | null {
    if (!runs.arePossible) return null;
    const modules = activeModules.get(state.newest()) ?? [];
    const signed = modules.flatMap(({ hash }) => find(hash)?.declarations.operations.filter(o => o.hasSigners) ?? []);
    return signed.length === 0 ? null : new RegExp(signed.map(({ kind }) => RegExp.escape(kind)).join('|'));
  }

  return {
    kinds() {
      if (known?.height !== chain.finalHeight) known = { height: chain.finalHeight, kinds: guardedKinds() };
      return known.kinds;
    },
    async refusalOf({ events }) {
      for (const { kind, attributes } of events.filter(isSignature)) {
        const module = moduleNameOf(kind);
        const request = attributes.request as Hash;
        if (isOnRecord(state.newest(), module, request)) continue;
        const found = await runs.find(module, request);
        if (found === null) return lacksBlocks(chain.oldestHeight);
        const missed = found.find(({ members }) => !members.includes(attributes.member!));
        if (missed !== undefined) return alreadyRun(missed);
      }
      return null;
    },
  };
}
