/**
 * Version 7 of the rules keeps no record of a request that has run, so late signatures would run it again, also after
 * the vote for version 8. A node finds those requests in its blocks, or asks its peers if it lacks some, and does not
 * admit a signature that reopens one.
 */
import { moduleNameOf } from '../../../ledger/module/installed.ts';
import { APPROVALS_RUN_ONCE, MODULES_INSTALLED } from '../../../ledger/rules-version.ts';
import { activeModules, moduleVersions } from '../../../ledger/system/validators/module-change.ts';
import { changedAt } from '../../../ledger/system/validators/proposal.ts';
import { rulesVersionOf } from '../../../ledger/system/validators/rules.ts';
import type { Bytes } from '../../../ledger/types/bytes.ts';
import { type Codec, decode, encode, list, option, struct, text } from '../../../ledger/types/codec.ts';
import type { Fault } from '../../../ledger/types/errors.ts';
import { type Hash, type Height, hash, height, type PublicKey } from '../../../ledger/types/ids.ts';
import type { LedgerEvent } from '../../../ledger/types/receipt.ts';
import type { Coroutine } from '../../../ledger/types/support/coroutine.ts';
import type { ReceiptGuard, ServicePorts } from '../../../node/module.ts';
import type { LoadedModule } from '../realm/load.ts';
import { isOnRecord, signedKind } from '../rules/signers.ts';

interface Run {
  readonly height: Height;
  readonly members: readonly string[];
}

/** Asks for the last run of a request. Only a node that has searched these blocks answers. */
interface Search {
  readonly request: Hash;
  readonly from: Height;
  readonly to: Height;
}

const ANSWER_TIMEOUT_MS = 3_000;
const ANSWER_BYTES_MAX = 65_536;

const search: Codec<Search> = struct({ request: hash, from: height, to: height });
const lastRun: Codec<Run | null> = option(struct<Run>({ height, members: list(text(32), ANSWER_BYTES_MAX) }));

export interface LateSignatures extends ReceiptGuard {
  /** Resolves to null if it is another question, or this node lacks the blocks. */
  answer(question: Bytes): Promise<Bytes | null>;
}

const isSignature = ({ kind }: LedgerEvent): boolean => kind === signedKind(moduleNameOf(kind));

const alreadyRun = (run: Run): Fault => ({
  code: 'ALREADY_RUN',
  message: `this request has taken effect at height ${run.height}, and needs no further signature`,
  hint: 'to run the same payload again, a member that has signed it then has to sign first',
});

const lacksBlocks = ({ from, to }: Search): Fault => ({
  code: 'BLOCKS_NEEDED',
  message: `this request may have taken effect in the blocks ${from} to ${to}, and no node that has them has answered`,
  hint: 'try again, or send the first signature of a request to a node that has those blocks',
});

export function guardLateSignatures(
  { chain, state, scheduler, peers, request: askPeer }: ServicePorts,
  find: (hash: Hash) => LoadedModule | null,
): LateSignatures {
  const signers = new Map<string, readonly string[]>();
  const runs = new Map<string, Run>();
  let firstRead: Height = 0;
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

  /** Reads each block once after a start, when the first signature arrives. */
  function* readBlocks(): Coroutine<void> {
    next ??= firstUnrecorded();
    for (const last = lastUnrecorded(); next <= last; yield) {
      if (next < chain.oldestHeight) {
        firstRead = chain.oldestHeight;
        next = firstRead;
        continue;
      }
      const height = next++;
      for (const { attributes } of (chain.receipts(height) ?? []).flatMap(({ events }) => events.filter(isSignature))) {
        const request = attributes.request!;
        const members = [...(signers.get(request) ?? []), attributes.member!];
        if (attributes.missing === '0') runs.set(request, { height, members });
        signers.set(request, attributes.missing === '0' ? [] : members);
      }
    }
  }

  /** Yields nothing if the peer cannot tell. */
  async function* runsKnownTo(peer: PublicKey, asked: Search): AsyncGenerator<Run | null> {
    const timeout = AbortSignal.timeout(ANSWER_TIMEOUT_MS);
    for await (const frame of askPeer(peer, encode(search, asked), timeout, ANSWER_BYTES_MAX)) {
      const run = frame.ok ? decode(lastRun, frame.value) : frame;
      if (run.ok) yield run.value;
      return;
    }
  }

  async function refusalOf(module: string, request: Hash, member: string): Promise<Fault | null> {
    await scheduler.run('call', readBlocks());
    let found: (Run | null)[] = [runs.get(request) ?? null];
    const from = moduleVersions.get(state.newest(), module)?.[0]?.from ?? firstUnrecorded();
    const lacking = { request, from, to: Math.min(firstRead - 1, lastUnrecorded()) };
    if (found[0] === null && lacking.from <= lacking.to) {
      // All are asked, so that a dishonest one cannot hide a run.
      found = (await Promise.all(peers().map(peer => Array.fromAsync(runsKnownTo(peer, lacking))))).flat();
      if (found.length === 0) return lacksBlocks(lacking);
    }
    const missed = found.find(run => run !== null && !run.members.includes(member));
    return missed ? alreadyRun(missed) : null;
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
        const refusal = await refusalOf(module, request, attributes.member!);
        if (refusal !== null) return refusal;
      }
      return null;
    },
    async answer(question) {
      const asked = decode(search, question);
      if (!asked.ok || asked.value.to > lastUnrecorded()) return null;
      await scheduler.run('call', readBlocks());
      return asked.value.from < firstRead ? null : encode(lastRun, runs.get(asked.value.request) ?? null);
    },
  };
}
