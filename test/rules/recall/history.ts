/** The form of a recorded history, and how its questions are put to contracts and to installed modules. */
import { createHash } from 'node:crypto';
import { join } from 'node:path';
import type { Abi } from 'viem';
import { KEYS_LISTED } from '../../../ledger/rules-version.ts';
import { Overlay } from '../../../ledger/state/overlay.ts';
import type { Bytes } from '../../../ledger/types/bytes.ts';
import type { Codec } from '../../../ledger/types/codec.ts';
import { runToCompletion } from '../../../ledger/types/support/coroutine.ts';
import { ownArtifact } from '../../../modules/evm/cli/artifact.ts';
import { revertReasonOf } from '../../../modules/evm/queries/runs.ts';
import { bytesOf, LEDGER_ADDRESS } from '../../../modules/evm/rules/addresses.ts';
import { execute } from '../../../modules/evm/rules/execute.ts';
import { isRecalled } from '../../../modules/supply/rules/questions.ts';
import { dataOf, SIGNER } from '../../modules/evm/rules/harness.ts';
import { applyTransactions, CHAIN_ID, verdict } from '../../unit/ledger/fixtures.ts';
import { type Ledger, type RecordedGenesis, transactionOf } from '../step.ts';

export const RECORDING = join(import.meta.dirname, 'searches.json.br');

export interface History extends RecordedGenesis {
  readonly name: string;
  readonly steps: readonly HistoryStep[];
}

export type HistoryStep = Block | Upgrade | Question;

/** A block with one transaction. */
export interface Block {
  /** Encoded, in hex. */
  readonly transaction: string;
  /** `ok`, or the code of the refusal. */
  readonly result: string;
}

interface Upgrade {
  readonly rulesVersion: number;
}

export interface Question {
  readonly id: string;
  /** Null: the recalls of all members count. */
  readonly member: string | null;
  readonly contract: Answer & { readonly gas: number };
  /** Null before modules can be installed. */
  readonly module: Answer | null;
}

interface Answer {
  /** The result, or the code of the refusal. */
  readonly verdict: boolean | string;
  readonly weight: number;
  readonly accesses: number;
  /** SHA-256, cut to 8 bytes, of a line for each read: its key, a space, and the weight before it. */
  readonly reads: string;
}

/** A state that notes the order of reads, and of the charges between them. */
class ObservedState extends Overlay {
  readonly #reads = createHash('sha256');

  constructor({ state }: Ledger) {
    super(state.tree);
    // Without a limit, the meter ignores charges.
    this.meter.startOperations(null, 2 ** 30);
  }

  override get(key: string): Bytes | null {
    this.#reads.update(`${key} ${this.meter.weight}\n`);
    return super.get(key);
  }

  override read<T>(codec: Codec<T>, key: string): T | null {
    this.#reads.update(`${key} ${this.meter.weight}\n`);
    return super.read(codec, key);
  }

  answer(verdict: Answer['verdict']): Answer {
    const { weight, accesses } = this.meter;
    return { verdict, weight, accesses, reads: this.#reads.digest('hex').slice(0, 16) };
  }
}

const abi = ownArtifact('ILedger').abi as Abi;

function askContract(ledger: Ledger, id: string, member: string | null): Question['contract'] {
  const state = new ObservedState(ledger);
  const { rulesVersion } = ledger.state;
  const context = { chainId: CHAIN_ID, height: 1, time: 1, limits: ledger.rules.limits, rulesVersion, state };
  const data = bytesOf(member === null ? dataOf(abi, 'isRecalled', id) : dataOf(abi, 'isRecalledBy', id, member));
  const message = { from: SIGNER, to: LEDGER_ADDRESS, data, value: 0n, gasLimit: 2 ** 24, accessList: [] };
  const { outcome, output, gasUsed } = runToCompletion(execute(context, message));
  const result = outcome === 'success' ? output.at(-1) === 1 : (revertReasonOf(output) ?? outcome);
  return { ...state.answer(result), gas: gasUsed };
}

function askModule(ledger: Ledger, id: string, member: string | null): Question['module'] {
  if (ledger.state.rulesVersion < KEYS_LISTED) return null;
  const state = new ObservedState(ledger);
  const outcome = isRecalled(state, id, member);
  return state.answer(outcome.ok ? outcome.value : outcome.code);
}

export const ask = (ledger: Ledger, id: string, member: string | null): Question => ({
  id,
  member,
  contract: askContract(ledger, id, member),
  module: askModule(ledger, id, member),
});

export const upgraded = ({ rules, state }: Ledger, rulesVersion: number): Ledger => ({
  rules,
  state: { ...state, rulesVersion },
});

/** Executes a block, and also returns the keys that it has changed. */
export function afterBlock(
  { rules, state: parent }: Ledger,
  transaction: string,
): { readonly ledger: Ledger; readonly block: Block; readonly keys: Iterable<string> } {
  const time = parent.header.time + 100;
  const { state, receipts, executed } = applyTransactions(rules, parent, [transactionOf(transaction)], time);
  return {
    ledger: { rules, state },
    block: { transaction, result: verdict(receipts[0]!) },
    keys: executed.changes.keys(),
  };
}
