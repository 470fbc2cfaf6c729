import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { checkAgainstState, createAdmissionContext } from '../../../../ledger/admission.ts';
import type { BlockState } from '../../../../ledger/block-state.ts';
import { createDedupWindow } from '../../../../ledger/dedup-window.ts';
import { parseGenesis } from '../../../../ledger/genesis/file.ts';
import { genesis as genesisCodec } from '../../../../ledger/genesis/genesis.ts';
import { resumeState } from '../../../../ledger/restore.ts';
import { RULES_VERSION_MAX } from '../../../../ledger/rules-version.ts';
import { check } from '../../../../ledger/system/kv/check.ts';
import { ABSENT } from '../../../../ledger/system/kv/key-value.ts';
import { propose } from '../../../../ledger/system/validators/propose.ts';
import { rulesVersionOf } from '../../../../ledger/system/validators/rules.ts';
import { vote } from '../../../../ledger/system/validators/vote.ts';
import { utf8 } from '../../../../ledger/types/bytes.ts';
import { decode, encode } from '../../../../ledger/types/codec.ts';
import { findOperation, operationKinds } from '../../../support/modules.ts';
import {
  alice,
  applyTransactions,
  bob,
  createTestLedger,
  type GenesisJson,
  genesisJson,
  manager,
  op,
  readGenesis,
  stranger,
  transaction,
  verdict,
} from '../fixtures.ts';

const { rules, start } = createTestLedger(undefined, 1);
/** A release that only knows the first version, and one that also knows the next. */
const older = { ...rules, versionMax: 1 };
const newer = { ...older, versionMax: 2 };
const proposing = (version: number) => transaction(alice, [op(propose, { change: { type: 'rules', version } })]);

/** A proposal for a version of the rules, and the votes that decide it. */
function adopting(version: number) {
  const proposal = proposing(version);
  return [proposal, ...[bob, manager].map(each => transaction(each, [op(vote, { proposal: proposal.id })]))];
}
const adopt = (from: BlockState, version: number) => applyTransactions(newer, from, adopting(version));

/** The last version of the rules that a release knows. A new operation needs a later one. */
const RELEASED = 5;
/** The released operations of each module, and the version of the rules that introduced them. */
const INTRODUCED: readonly [version: number, module: string, operations: string][] = [
  [1, 'members', 'addMember updateMember addAccount updateAccount moveAccount rotateKeys'],
  [1, 'members', 'addPrefix removePrefix delegate addNode removeNode'],
  [1, 'validators', 'propose vote withdraw succeed'],
  [1, 'tokens', 'create setAdmins mint burn transfer freeze unfreeze'],
  [1, 'staking', 'declare bond unbond withdraw claim slash'],
  [1, 'supply', 'capture admit retract'],
  [1, 'kv', 'put delete check'],
  [1, 'deals', 'trust open setAside report callOff settle'],
  [2, 'validators', 'proposeReplacement'],
  [2, 'tokens', 'createWithTerms setMembers forceTransfer'],
  [5, 'deals', 'checkpoint'],
];

describe('the version of the rules', () => {
  it('is named by each operation that a later one introduced, and known to this release', () => {
    const operations = operationKinds().map(kind => findOperation(kind)!);
    const released = operations.filter(({ since = 1 }) => since <= RELEASED);
    // An upgraded node accepts an operation without `since` before the vote. All other nodes refuse its blocks.
    expect(Object.fromEntries(released.map(({ kind, since = 1 }) => [kind, since]))).toEqual(
      Object.fromEntries(
        INTRODUCED.flatMap(([version, module, names]) => names.split(' ').map(each => [`${module}.${each}`, version])),
      ),
    );
    expect(Math.max(...operations.map(({ since = 1 }) => since))).toBeLessThanOrEqual(RULES_VERSION_MAX);
  });

  it('changes once a quorum has voted for the next one', () => {
    expect(rulesVersionOf(start.tree)).toBe(1);
    const { state, receipts } = adopt(start, 2);
    expect(receipts.at(-1)!.events.at(-1)).toMatchObject({
      kind: 'validators.changed',
      attributes: { change: 'rules', concerns: '2' },
    });
    expect(rulesVersionOf(state.tree)).toBe(2);
  });

  it('cannot skip a version, or go back', () => {
    const refusalOf = (state: BlockState, version: number) =>
      applyTransactions(newer, state, [proposing(version)]).receipts.map(each => [verdict(each), each.concerns]);
    expect(refusalOf(start, 3)).toEqual([['NOT_NEXT_VERSION', '2']]);
    expect(refusalOf(adopt(start, 2).state, 2)).toEqual([['NOT_NEXT_VERSION', '3']]);
  });

  it('is named by genesis, which has the id that it always had if it names the first', () => {
    expect([createTestLedger(undefined, 2), createTestLedger()].map(net => rulesVersionOf(net.start.tree))).toEqual([
      2,
      RULES_VERSION_MAX,
    ]);
    const named = (change: (json: Partial<GenesisJson>) => void) => encode(genesisCodec, readGenesis(change));
    const [unnamed, first, second] = [
      named(json => delete json.rulesVersion),
      named(json => Object.assign(json, { rulesVersion: 1 })),
      named(json => Object.assign(json, { rulesVersion: 2 })),
    ];
    expect(first).toEqual(unnamed);
    // No staking, no parameters of the engine's own, version 2.
    expect(second).toEqual(new Uint8Array([...first, 0, 0, 2]));
    expect(decode(genesisCodec, second)).toMatchObject({ ok: true, value: { rulesVersion: 2 } });
    for (const tail of [[0], [0, 0], [0, 0, 0], [0, 0, 1], [0, 0, 2, 0]])
      expect(decode(genesisCodec, new Uint8Array([...first, ...tail])).ok).toBe(false);
  });

  it('is refused in a genesis file if only a newer release knows it', () => {
    const json = { ...genesisJson(), rulesVersion: RULES_VERSION_MAX + 1 };
    expect(parseGenesis(utf8(JSON.stringify(json)))).toMatchObject({ ok: false, error: { code: 'RULES_TOO_NEW' } });
  });

  it('stops an older release, which records the vote like all others, at the next block', () => {
    const transactions = adopting(2);
    const { state } = applyTransactions(older, start, transactions);
    expect(state.id).toBe(applyTransactions(newer, start, transactions).state.id);
    expect(() => applyTransactions(older, state, [])).toThrow(expect.objectContaining({ code: 'RULES_TOO_NEW' }));
    expect(() => applyTransactions(newer, state, [])).not.toThrow();
  });

  it('keeps an older release from continuing with the data of a newer one', () => {
    const { state } = adopt(start, 2);
    const stored = {
      header: state.header,
      tree: state.tree,
      history: start.history,
      dedupWindow: createDedupWindow([]),
    };
    expect(resumeState(newer, stored).ok).toBe(true);
    expect(resumeState(older, stored)).toMatchObject({ ok: false, error: { code: 'RULES_TOO_NEW' } });
  });

  it('decides which operations exist, without decoding what an unknown sender sends', () => {
    const decodes = vi.spyOn(check.schema, 'read');
    onTestFinished(() => decodes.mockRestore());
    const codeOf = (from: BlockState, sender = alice) => {
      const sent = transaction(sender, [op(check, { key: 'none', condition: ABSENT })]);
      const result = checkAgainstState(newer, createAdmissionContext(from, from.header.time + 1), sent);
      expect(decodes).not.toHaveBeenCalled();
      return result.ok ? 'ok' : result.error.code;
    };
    expect([codeOf(start), codeOf(start, stranger)]).toEqual(['ok', 'UNKNOWN_SENDER']);
    const { state } = adopt(start, 2);
    Object.assign(check, { since: 2 });
    try {
      expect([codeOf(start), codeOf(state)]).toEqual(['UNKNOWN_OPERATION', 'ok']);
    } finally {
      Object.assign(check, { since: undefined });
    }
  });
});
