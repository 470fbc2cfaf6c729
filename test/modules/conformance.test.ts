/**
 * What every module must fulfil. The blocks are those that the tests of the rules have executed, from the recording of
 * the latest version.
 */
import { describe, expect, it } from 'vitest';
import { MODULES } from '../../app/rules.ts';
import { BlockExecution } from '../../ledger/execute.ts';
import { COMMON_REFUSALS, type LedgerModule } from '../../ledger/module/module.ts';
import { RULES_VERSION_MAX } from '../../ledger/rules-version.ts';
import { equalBytes, toHex } from '../../ledger/types/bytes.ts';
import { decode, encode } from '../../ledger/types/codec.ts';
import { shapeOf } from '../../ledger/types/shape.ts';
import { type Ledger, type RecordedBlock, readRecording, replay, startLedger, transactionOf } from '../rules/step.ts';

const { steps } = readRecording(`version-${RULES_VERSION_MAX}.json.br`);

const RECORD = `after adding a test, run node test/rules/record.ts version-${RULES_VERSION_MAX}`;

/** Reached by rules.test.ts and supply's refusals.test.ts, in blocks that a recording does not hold. */
const NOT_RECORDED = ['NOT_NEXT_VERSION', 'TOO_MANY_SHIPPERS'];

const ledgers = new Map<number, Ledger>();
function ledgerAfter(index: number): Ledger {
  const step = steps[index]!;
  if (!ledgers.has(index))
    ledgers.set(index, 'genesis' in step ? startLedger(step) : replay(ledgerAfter(step.parent), step).ledger);
  return ledgers.get(index)!;
}

/** The blocks with operations of one module alone, by what they show: the kinds of a transaction, and its result. */
const blocksOf = new Map(MODULES.map(({ name }) => [name, new Map<string, RecordedBlock>()]));
/** A payload of each kind. */
const samples = new Map<string, Uint8Array>();
for (const step of steps) {
  if ('genesis' in step) continue;
  const operations = step.transactions.map(hex => transactionOf(hex).body.operations);
  for (const { kind, payload } of operations.flat()) samples.set(kind, payload);
  const kinds = operations.map(some => [...new Set(some.map(({ kind }) => kind))]);
  const [name, ...others] = new Set(kinds.flat().map(kind => kind.split('.')[0]!));
  const blocks = others.length === 0 ? blocksOf.get(name!) : undefined;
  for (const [i, result] of step.results.entries()) {
    const shown = `${kinds[i]} ${[...new Set(result.split(', '))]}`;
    if (blocks && !blocks.has(shown)) blocks.set(shown, step);
  }
}

function execute({ parent, time, successors, transactions }: RecordedBlock) {
  const { rules, state } = ledgerAfter(parent);
  const execution = new BlockExecution(rules, state, time, successors);
  for (const hex of transactions) expect(execution.applyTransaction(transactionOf(hex)).ok).toBe(true);
  return execution.finish();
}

const patternOf = (key: string) => new RegExp(`^${key.replaceAll(/<.+?>/g, '.+')}$`, 's');

describe.each(MODULES.map(module => [module.name, module] as const))('the module %s', (name, module) => {
  const withUsed = MODULES.filter(other => other === module || module.uses.includes(other.name));
  const declared = <K extends 'state' | 'events' | 'refusals'>(part: K): LedgerModule[K] =>
    Object.assign({}, ...withUsed.map(other => other[part]));
  const blocks = [...new Set(blocksOf.get(name)!.values())];

  it('uses modules that exist, and keeps its state below its name', () => {
    expect(withUsed).toHaveLength(module.uses.length + 1);
    expect(Object.keys(module.state).filter(key => !key.startsWith(`${name}/`))).toEqual([]);
  });

  it('explains the refusals that its operations declare, and no others', () => {
    const known = { ...COMMON_REFUSALS, ...declared('refusals') };
    for (const { kind, refusals } of module.operations)
      expect(
        refusals?.filter(code => !(code in known)),
        kind,
      ).toEqual([]);
    const used = module.operations.flatMap(({ refusals }) => refusals);
    const ofOthers = MODULES.filter(other => other.uses.includes(name)).flatMap(other => other.operations);
    used.push(...ofOthers.flatMap(({ refusals }) => refusals));
    expect(Object.keys(module.refusals).filter(code => !used.includes(code))).toEqual([]);
    const elsewhere = MODULES.flatMap(other => (other === module ? [] : Object.keys(other.refusals)));
    expect(Object.keys(module.refusals).filter(code => elsewhere.includes(code))).toEqual([]);
    // Its sentence would replace that of the other module.
    expect(Object.keys(module.reasons ?? {}).filter(code => elsewhere.includes(code))).toEqual([]);
  });

  it('has payloads that describe themselves, and have one encoding', () => {
    for (const { kind, schema } of module.operations) {
      expect(JSON.stringify(shapeOf(schema)), kind).not.toContain('"custom"');
      const bytes = samples.get(kind) ?? expect.fail(`no recorded test executes ${kind}: ${RECORD}`);
      const altered = [...bytes.keys()]
        .slice(0, 300)
        .flatMap(at => [0, 1, 0x80].map(bits => bytes.with(at, bytes[at]! ^ bits)));
      for (const payload of [...altered, Uint8Array.of(...bytes, 0)]) {
        const decoded = decode(schema, payload);
        if (decoded.ok && !equalBytes(encode(schema, decoded.value), payload))
          expect.fail(`${kind} accepts a second encoding: ${toHex(payload)}`);
      }
    }
  });

  it('has tests that reach each of its refusals and events', () => {
    const results = steps.flatMap(step => ('genesis' in step ? [] : step.results));
    const reached = new Set(results.flatMap(result => result.split(', ').map(part => part.split(' ')[0])));
    for (const code of NOT_RECORDED) reached.add(code);
    const all = [...Object.keys(module.refusals), ...Object.keys(module.events)];
    expect(
      all.filter(result => !reached.has(result)),
      RECORD,
    ).toEqual([]);
  });

  it('refuses, emits and writes only what is declared', () => {
    const [events, state] = [declared('events'), Object.entries(declared('state'))];
    state.push(...MODULES.flatMap(other => (other.openBlock ? Object.entries(other.state) : [])));
    const keys = state.map(([key, { entry }]) => ({ pattern: patternOf(key), codec: entry.codec }));
    expect(blocks.length, RECORD).toBeGreaterThan(0);
    for (const block of blocks) {
      const { transactions, receipts, changes, failures } = execute(block);
      expect(failures).toEqual([]);
      for (const [i, { code, operation, events: emitted }] of receipts.entries()) {
        const { kind } = transactions[i]!.body.operations[operation]!;
        const { refusals } = module.operations.find(definition => definition.kind === kind)!;
        const ofExecution = code in COMMON_REFUSALS && code !== 'NOT_AUTHORISED';
        if (code !== '' && !ofExecution) expect(refusals, kind).toContain(code);
        for (const event of emitted)
          expect(Object.keys(event.attributes), event.kind).toEqual(Object.keys(events[event.kind] ?? {}));
      }
      for (const [key, value] of changes) {
        if (key.startsWith('transactions/')) continue;
        const fits = keys.some(({ pattern, codec }) => pattern.test(key) && (!value || decode(codec, value).ok));
        if (!fits) expect.fail(`${key} is not declared, or has another codec (test "${block.test}")`);
      }
    }
  });

  it('gives the same root for the same block, each time', () => {
    for (const block of blocks) expect(replay(ledgerAfter(block.parent), block).ledger.state.id).toBe(block.id);
  });
});
