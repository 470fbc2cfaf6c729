/** The tree of a run's calls, as the `callTracer` of go-ethereum gives it. */

import { revertReasonOf } from '../../queries/runs.ts';
import { hexOf } from '../../rules/addresses.ts';
import type { Execution } from '../../rules/execution.ts';
import type { Hex, Log, Message, TracedCall, TracedResult, Tracer } from '../../rules/port.ts';
import { quantityOf } from '../schemas.ts';
import { TraceSize } from './trace-size.ts';

interface FrameLog extends Omit<Log, 'data'> {
  readonly data: Hex;
  /** The number of calls that the frame had made before. */
  readonly position: Hex;
  /** Among the logs of the block. */
  readonly index: Hex;
}

interface CallFrame {
  readonly type: TracedCall['kind'];
  readonly from: Hex;
  to?: Hex;
  readonly value?: Hex;
  gas: Hex;
  gasUsed?: Hex;
  readonly input: Hex;
  output?: Hex;
  error?: string;
  revertReason?: string;
  calls?: CallFrame[];
  logs?: FrameLog[];
}

export interface CallTracerOptions {
  readonly onlyTopCall?: boolean | null | undefined;
  readonly withLog?: boolean | null | undefined;
}

/** About what a frame or log takes in JSON besides its bytes. */
const FRAME_BYTES = 300;

export const errorOf = ({ reason }: Pick<Execution, 'reason'>): string => reason || 'execution reverted';

function dropLogs(frame: CallFrame): void {
  delete frame.logs;
  // Those that have failed have dropped theirs.
  for (const callee of frame.calls ?? []) if (callee.error === undefined) dropLogs(callee);
}

export class CallTracer implements Tracer {
  readonly #options: CallTracerOptions;
  readonly #size = new TraceSize('ask for onlyTopCall');
  /** The frames that are under way; null for those that are left out. */
  readonly #open: (CallFrame | null)[] = [];
  /** For each of them, the index that the next log had when it began. */
  readonly #firstLogs: number[] = [];
  #first: CallFrame | null = null;
  #nextLog: number;

  constructor(options: CallTracerOptions, firstLogIndex: number) {
    this.#nextLog = firstLogIndex;
    this.#options = options;
  }

  enter({ kind, from, to, value, gas, data }: TracedCall): void {
    this.#firstLogs.push(this.#nextLog);
    if (this.#first !== null && this.#options.onlyTopCall) return void this.#open.push(null);
    this.#size.add(FRAME_BYTES + 2 * data.length);
    const sent = kind !== 'STATICCALL' && { value: quantityOf(value) };
    const frame: CallFrame = { type: kind, from, to, ...sent, gas: quantityOf(gas), input: hexOf(data) };
    const caller = this.#open.at(-1);
    if (caller) caller.calls ??= [];
    caller?.calls?.push(frame);
    this.#first ??= frame;
    this.#open.push(frame);
  }

  log({ address, topics, data }: Log): void {
    const frame = this.#open.at(-1);
    const index = quantityOf(this.#nextLog++);
    if (!frame || !this.#options.withLog) return;
    this.#size.add(FRAME_BYTES + 2 * data.length);
    frame.logs ??= [];
    frame.logs.push({ address, topics, data: hexOf(data), index, position: quantityOf(frame.calls?.length ?? 0) });
  }

  exit(result: TracedResult): void {
    const { outcome, output, gasUsed } = result;
    const frame = this.#open.pop();
    const firstLog = this.#firstLogs.pop()!;
    if (outcome !== 'success') this.#nextLog = firstLog;
    if (!frame) return;
    this.#size.add(2 * output.length);
    frame.gasUsed = quantityOf(gasUsed);
    if (output.length > 0) frame.output = hexOf(output);
    if (outcome === 'success') return;
    frame.error = errorOf(result);
    const reason = revertReasonOf(output);
    if (reason) frame.revertReason = reason;
    if (frame.type.startsWith('CREATE')) delete frame.to;
    dropLogs(frame);
  }

  /** The first frame has the gas of the whole transaction. */
  result({ gasLimit }: Message, { gasUsed }: Execution): unknown {
    return { ...this.#first, gas: quantityOf(gasLimit), gasUsed: quantityOf(gasUsed) };
  }
}
