/**
 * Records what the rules of the ledger do, as a reference for later releases: runs the unit tests of the ledger, and
 * keeps a few blocks of each test, with the blocks before them.
 *
 *     node test/rules/record.ts version-1
 */
import { spawnSync } from 'node:child_process';
import { globSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { brotliCompressSync } from 'node:zlib';
import { fromHex, toHex } from '../../ledger/types/bytes.ts';
import { decodeTrusted } from '../../ledger/types/codec.ts';
import { type Operation, transaction } from '../../ledger/types/transaction.ts';
import { operationKinds } from '../support/modules.ts';
import { acceptedBytes, largestNumbers } from './accepted-payloads.ts';
import {
  type Ledger,
  type RecordedPayload,
  type Recording,
  type Replay,
  replay,
  type Step,
  startLedger,
} from './step.ts';

/** How many blocks to keep for each combination of operations and result in the tests of one name. */
const BLOCKS_EACH = 4;
/** How many blocks to keep from the tests of one name. Tests with random operations have thousands. */
const TEST_BLOCKS_MAX = 60;
/** How many payloads of each operation to describe. */
const PAYLOADS_EACH = 6;
const PAYLOAD_BYTES_MAX = 400;

const MODULE_TESTS = globSync('test/modules/*/rules', { cwd: join(import.meta.dirname, '../..') });

const [name] = process.argv.slice(2);
if (!name) throw new Error('usage: node test/rules/record.ts version-N');

const directory = mkdtempSync(join(tmpdir(), 'quorate-recording-'));
try {
  const vitest = join(import.meta.dirname, '../../node_modules/vitest/vitest.mjs');
  const environment = { ...process.env, QUORATE_RECORDING: directory, TEST_LONG: 'true' };
  const { status } = spawnSync(process.execPath, [vitest, 'run', 'test/unit/ledger', ...MODULE_TESTS], {
    env: environment,
    stdio: 'inherit',
  });
  if (status !== 0) throw new Error('record only what passes its tests');
  const selected: Step[] = [];
  const counts = new Map<string, number>();
  for (const file of readdirSync(directory)) {
    const lines = readFileSync(join(directory, file), 'utf8').trimEnd().split('\n');
    select(
      lines.map(line => JSON.parse(line)),
      counts,
      selected,
    );
  }
  const operations = operationsIn(selected);
  const missing = operationKinds().filter(kind => operations.every(each => each.kind !== kind));
  if (missing.length > 0) throw new Error(`no block was recorded that contains ${missing.join(', ')}`);
  const recording: Recording = { steps: selected, payloads: describePayloads(operations) };
  writeFileSync(join(import.meta.dirname, `${name}.json.br`), brotliCompressSync(JSON.stringify(recording)));
} finally {
  rmSync(directory, { recursive: true, force: true });
}

/**
 * Adds blocks to `selected`, each after its parent, up to the limits above. Leaves out blocks with another result
 * than the released operations have, because some tests replace these.
 */
function select(steps: readonly Step[], counts: Map<string, number>, selected: Step[]): void {
  const ledgers: (Ledger | null)[] = [];
  const indexes = new Map<number, number>();
  const work = new Map<number, Pick<Replay, 'accesses' | 'weights'>>();
  function add(at: number): number {
    const step = steps[at]!;
    const known = indexes.get(at);
    if (known !== undefined) return known;
    const added = 'genesis' in step ? step : { ...step, parent: add(step.parent), ...work.get(at) };
    indexes.set(at, selected.length);
    return selected.push(added) - 1;
  }
  for (const [at, step] of steps.entries()) {
    if ('genesis' in step) {
      ledgers.push(startLedger(step));
      continue;
    }
    const parent = ledgers[step.parent];
    const replayed = parent ? replay(parent, step) : null;
    ledgers.push(replayed?.ledger.state.id === step.id ? replayed.ledger : null);
    if (!ledgers[at]) continue;
    work.set(at, { accesses: replayed!.accesses, weights: replayed!.weights });
    const combinations = replayed!.operations.map((each, i) => `${step.test}: ${each}: ${step.results[i]}`);
    const isFull = (counts.get(step.test) ?? 0) >= TEST_BLOCKS_MAX;
    if (isFull || !combinations.some(each => (counts.get(each) ?? 0) < BLOCKS_EACH)) continue;
    for (const each of [step.test, ...combinations]) counts.set(each, (counts.get(each) ?? 0) + 1);
    add(at);
  }
}

function operationsIn(steps: readonly Step[]): readonly Operation[] {
  const transactions = steps.flatMap(step => ('genesis' in step ? [] : step.transactions));
  return transactions.flatMap(each => decodeTrusted(transaction, fromHex(each)!).body.operations);
}

/** Describes payloads with different fields, such as each variant of a change. */
function describePayloads(operations: readonly Operation[]): RecordedPayload[] {
  const described = new Map<string, RecordedPayload>();
  const counts = new Map<string, number>();
  for (const { kind, payload } of operations) {
    const count = counts.get(kind) ?? 0;
    if (count === PAYLOADS_EACH || payload.length > PAYLOAD_BYTES_MAX) continue;
    const largest = largestNumbers(kind, payload);
    const form = `${kind} ${largest}`;
    if (described.has(form)) continue;
    described.set(form, { kind, payload: toHex(payload), accepted: acceptedBytes(kind, payload), largest });
    counts.set(kind, count + 1);
  }
  return [...described.values()];
}
