/** What pages, commands and the export ask `sources_decode`. */
import type { Decoded, Receipt, TransactionJson } from '../../../client/api.ts';
import { type Fault, ok, type Result } from '../../../ledger/types/errors.ts';
import { DATA_LENGTH_MAX, type Encoded, shortened } from '../../evm/client/encoded.ts';
import { messageOf } from '../../evm/client/messages.ts';
import { runsIn } from '../../evm/queries/runs.ts';
import type { RecordedLog } from '../../evm/rules/events.ts';
import type { Hex } from '../../evm/rules/port.ts';

export type Question = Encoded;

export const QUESTIONS_MAX = 100;
export const TOTAL_LENGTH_MAX = 16 * DATA_LENGTH_MAX;

/** What was not asked, or is not known, has no entry. */
export type Answers = ReadonlyMap<Question | null, Decoded>;

type Ask = (items: readonly Question[]) => Promise<Result<readonly (Decoded | null)[], Fault>>;

/** Asks in as many calls as it takes, up to `callsMax`. The questions beyond get no answer. */
export async function askAll(
  ask: Ask,
  questions: readonly Question[],
  callsMax: number = Number.POSITIVE_INFINITY,
): Promise<Result<Answers, Fault>> {
  const answers = new Map<Question, Decoded>();
  for (let from = 0, calls = 0; from < questions.length && calls < callsMax; calls++) {
    const items: Question[] = [];
    let length = 0;
    for (const item of questions.slice(from, from + QUESTIONS_MAX).map(shortened)) {
      length += item.data.length;
      if (length <= TOTAL_LENGTH_MAX) items.push(item);
    }
    const answer = await ask(items);
    if (!answer.ok) return answer;
    for (const [at, decoded] of answer.value.entries()) if (decoded) answers.set(questions[from + at]!, decoded);
    from += items.length;
  }
  return ok(answers);
}

/** A call or deployment of a transaction, with all that can be decoded of it. */
export interface Call {
  /** The place of its operation. */
  readonly operation: number;
  /** Null for a deployment that has not succeeded. */
  readonly input: Question | null;
  readonly revert: Question | null;
  readonly logs: readonly Question[];
}

const logQuestion = ({ address, topics, data }: RecordedLog): Question => ({ type: 'log', address, topics, data });

export function callsIn({ operations }: TransactionJson, receipt: Receipt | null): Call[] {
  const runs = runsIn(receipt?.events ?? []);
  const calls: Call[] = [];
  for (const [operation, each] of operations.entries()) {
    const message = messageOf(each);
    if (message === null) continue;
    const run = runs[calls.length];
    const address: Hex | null = message.to ?? run?.created ?? null;
    const hasReverted = receipt?.code === 'REVERTED' && receipt.operation === operation;
    calls.push({
      operation,
      input: address && { type: message.to === null ? 'deployment' : 'call', address, data: message.data },
      revert: hasReverted && address ? { type: 'revert', address, data: receipt.concerns } : null,
      logs: run?.logs.map(logQuestion) ?? [],
    });
  }
  return calls;
}

/** Arguments without a name go by their position. Null if the data does not fit them. */
export const valuesByName = ({ arguments: given }: Decoded): object | null =>
  given && Object.fromEntries(given.map(({ name, value }, at) => [name || at, value]));
