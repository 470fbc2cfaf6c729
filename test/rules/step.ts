import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { brotliDecompressSync } from 'node:zlib';
import { loadInterpreter } from '#evm';
import { MODULES } from '../../app/rules.ts';
import type { Rules } from '../../ledger/admission.ts';
import type { BlockState } from '../../ledger/block-state.ts';
import { identify } from '../../ledger/crypto/ids.ts';
import { BlockExecution } from '../../ledger/execute.ts';
import { genesisBlock } from '../../ledger/genesis/block.ts';
import { genesis as genesisCodec, rulesOf } from '../../ledger/genesis/genesis.ts';
import { fromHex } from '../../ledger/types/bytes.ts';
import { decodeTrusted } from '../../ledger/types/codec.ts';
import type { Receipt } from '../../ledger/types/receipt.ts';
import type { Successor } from '../../ledger/types/succession.ts';
import { transaction } from '../../ledger/types/transaction.ts';
import { applyTransactions } from '../unit/ledger/fixtures.ts';

await loadInterpreter();

/** A recorded block: the first one of a ledger, or one that follows the block of an earlier step. */
export type Step = RecordedGenesis | RecordedBlock;

export interface RecordedGenesis {
  /** Encoded, in hex. */
  readonly genesis: string;
  /** The version of the rules for the first block. */
  readonly rulesVersion: number;
}

export interface RecordedBlock {
  /** The name of the test that executed it. */
  readonly test: string;
  /** Index of the step with its parent. */
  readonly parent: number;
  readonly time: number;
  readonly successors: readonly Successor[];
  /** Encoded, in hex. */
  readonly transactions: readonly string[];
  /** The block's id, which commits to the state after it and to all receipts. */
  readonly id: string;
  /** See {@link resultOf}. */
  readonly results: readonly string[];
  /** See {@link Replay}. Recorded since version 3, which limits them. */
  readonly accesses?: readonly number[];
  /** Recorded since version 4, which limits their sum. */
  readonly weights?: readonly number[];
}

/** What a release did, as far as later ones are compared with it. */
export interface Recording {
  readonly steps: readonly Step[];
  readonly payloads: readonly RecordedPayload[];
}

export const readRecording = (name: string): Recording =>
  JSON.parse(brotliDecompressSync(readFileSync(join(import.meta.dirname, name))).toString());

export interface RecordedPayload {
  readonly kind: string;
  /** In hex. */
  readonly payload: string;
  /** See `acceptedBytes`. */
  readonly accepted: readonly string[];
  /** See `largestNumbers`. */
  readonly largest: readonly number[];
}

/** The code of a refusal, or the events of a success, with the reasons of alerts. */
export const resultOf = ({ code, events }: Pick<Receipt, 'code' | 'events'>): string =>
  code || events.map(({ kind, attributes }) => [kind, attributes.reason].filter(Boolean).join(' ')).join(', ');

export interface Ledger {
  readonly rules: Rules;
  readonly state: BlockState;
}

/** What this release gets for a recorded block. */
export interface Replay {
  readonly ledger: Ledger;
  /** For each transaction the kinds of its operations. */
  readonly operations: readonly string[];
  readonly results: readonly string[];
  /** The accesses of each transaction, and their weight. Results show these only close to the limits. */
  readonly accesses: readonly number[];
  readonly weights: readonly number[];
}

/** By their encoding. Most recorded ledgers begin with the same few. */
const genesisStates = new Map<string, BlockState>();

export function startLedger({ genesis: encoded, rulesVersion }: RecordedGenesis): Ledger {
  const genesis = decodeTrusted(genesisCodec, fromHex(encoded)!);
  const state = genesisStates.get(encoded) ?? genesisBlock(genesis).state;
  genesisStates.set(encoded, state);
  // Recordings have no bundles. They keep the votes on modules, but no block that runs an operation of one.
  return { rules: { ...rulesOf(genesis, MODULES), host: () => ({}) }, state: { ...state, rulesVersion } };
}

export const transactionOf = (hex: string) => identify(decodeTrusted(transaction, fromHex(hex)!));

type Work = ReturnType<BlockExecution['lastWork']>;

/** Runs `execute`, and returns the work of each transaction that it applies. Executing a block again would be slow. */
function metered<T>(execute: () => T): { readonly result: T; readonly work: readonly Work[] } {
  const work: Work[] = [];
  const { prototype } = BlockExecution;
  const { applyTransaction } = prototype;
  prototype.applyTransaction = function (applied) {
    const receipt = applyTransaction.call(this, applied);
    work.push(this.lastWork());
    return receipt;
  };
  try {
    return { result: execute(), work };
  } finally {
    prototype.applyTransaction = applyTransaction;
  }
}

export function replay({ rules, state: parent }: Ledger, { time, successors, ...step }: RecordedBlock): Replay {
  const transactions = step.transactions.map(transactionOf);
  const { result, work } = metered(() => applyTransactions(rules, parent, transactions, time, successors));
  return {
    ledger: { rules, state: result.state },
    operations: transactions.map(({ body }) => body.operations.map(({ kind }) => kind).join(', ')),
    results: result.receipts.map(resultOf),
    accesses: work.map(({ accesses }) => accesses),
    weights: work.map(({ weight }) => weight),
  };
}
