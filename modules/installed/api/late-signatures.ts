/**
 * Version 7 of the rules keeps no record of a request that has run, so late signatures would run it again, also after
 * the vote for version 8. A node finds those requests in its blocks, and does not admit a signature that reopens one.
 */
import { moduleNameOf } from '../../../ledger/module/installed.ts';
import { APPROVALS_RUN_ONCE, MODULES_INSTALLED } from '../../../ledger/rules-version.ts';
import { activeModules } from '../../../ledger/system/validators/module-change.ts';
import { changedAt } from '../../../ledger/system/validators/proposal.ts';
import { rulesVersionOf } from '../../../ledger/system/validators/rules.ts';
import type { Fault } from '../../../ledger/types/errors.ts';
import type { Hash, Height } from '../../../ledger/types/ids.ts';
import type { LedgerEvent } from '../../../ledger/types/receipt.ts';
import type { Coroutine } from '../../../ledger/types/support/coroutine.ts';
import type { ReceiptGuard, ServicePorts } from '../../../node/module.ts';
import type { LoadedModule } from '../realm/load.ts';
import { isOnRecord, SIGNATURE_LIFETIME_MS, signedKind } from '../rules/signers.ts';

const isSignature = ({ kind }: LedgerEvent): boolean => kind === signedKind(moduleNameOf(kind));

const alreadyRun = (height: Height): Fault => ({
  code: 'ALREADY_RUN',
  message: `this request has taken effect at height ${height}, and needs no further signature`,
  hint: 'to run the same payload again, a member that has signed it then has to sign first',
});

const lacksBlocks = (oldestHeight: Height): Fault => ({
  code: 'BLOCKS_NEEDED',
  message: `this node lacks the blocks before height ${oldestHeight}, in which this request may have taken effect`,
  hint: 'send the first signature of a request to a node that has the blocks of the last seven days',
});

export function guardLateSignatures(
  { chain, state, scheduler }: ServicePorts,
  find: (hash: Hash) => LoadedModule | null,
): ReceiptGuard {
  const signers = new Map<string, readonly string[]>();
  const runs = new Map<string, { readonly height: Height; readonly members: readonly string[] }>();
  const timeAt = (height: Height): number => chain.header(height)?.header.time ?? 0;
  let next: Height | undefined;
  let known: { readonly height: Height; readonly kinds: RegExp | null } | undefined;

  const firstUnrecorded = (): Height => (changedAt.get(state.newest(), String(MODULES_INSTALLED)) ?? 0) + 1;

  function lastUnrecorded(): Height {
    const view = state.newest();
    if (rulesVersionOf(view) < APPROVALS_RUN_ONCE) return chain.finalHeight;
    return changedAt.get(view, String(APPROVALS_RUN_ONCE)) ?? -1;
  }

  function guardedKinds(): RegExp | null {
    if (lastUnrecorded() < firstUnrecorded()) return null;
    const modules = activeModules.get(state.newest()) ?? [];
    const signed = modules.flatMap(({ hash }) => find(hash)?.declarations.operations.filter(o => o.hasSigners) ?? []);
    return signed.length === 0 ? null : new RegExp(signed.map(({ kind }) => RegExp.escape(kind)).join('|'));
  }

  /** Whether a request that this node cannot know of may have run while a signature for it was still expected. */
  function lacksRecentBlocks(): boolean {
    const lacking = Math.min(chain.oldestHeight - 1, lastUnrecorded());
    return lacking >= firstUnrecorded() && timeAt(lacking) + SIGNATURE_LIFETIME_MS >= timeAt(chain.finalHeight);
  }

  /** Reads each block once after a start, when the first signature arrives. */
  function* readBlocks(): Coroutine<void> {
    next ??= Math.max(firstUnrecorded(), chain.oldestHeight);
    for (const last = lastUnrecorded(); next <= last; yield) {
      const height = next++;
      for (const { attributes } of (chain.receipts(height) ?? []).flatMap(({ events }) => events.filter(isSignature))) {
        const request = attributes.request!;
        const members = [...(signers.get(request) ?? []), attributes.member!];
        if (attributes.missing === '0') runs.set(request, { height, members });
        signers.set(request, attributes.missing === '0' ? [] : members);
      }
    }
  }

  return {
    kinds() {
      if (known?.height !== chain.finalHeight) known = { height: chain.finalHeight, kinds: guardedKinds() };
      return known.kinds;
    },
    async refusalOf({ events }) {
      for (const { kind, attributes } of events.filter(isSignature)) {
        if (isOnRecord(state.newest(), moduleNameOf(kind), attributes.request as Hash)) continue;
        await scheduler.run('call', readBlocks());
        const run = runs.get(attributes.request!);
        if (run === undefined && lacksRecentBlocks()) return lacksBlocks(chain.oldestHeight);
        if (run !== undefined && !run.members.includes(attributes.member!)) return alreadyRun(run.height);
      }
      return null;
    },
  };
}
