/** Each instruction of a run, as the default tracer of go-ethereum gives it. */

import { hexOf } from '../../rules/addresses.ts';
import type { Execution } from '../../rules/execution.ts';
import { CODE_BYTE_GAS } from '../../rules/gas.ts';
import { wordOf } from '../../rules/native/abi.ts';
import type { Hex, Message, TracedCall, TracedResult, TracedStep, Tracer } from '../../rules/port.ts';
import { quantityOf } from '../schemas.ts';
import { TraceSize } from './trace-size.ts';

type Option<T> = T | null | undefined;

export interface StructLoggerOptions {
  readonly enableMemory?: Option<boolean>;
  readonly enableReturnData?: Option<boolean>;
  readonly disableStack?: Option<boolean>;
  readonly disableStorage?: Option<boolean>;
  readonly limit?: Option<number>;
}

interface StructLog {
  readonly pc: number;
  readonly op: string;
  readonly gas: number;
  gasCost: number;
  readonly depth: number;
  error?: string;
  stack?: Hex[];
  returnData?: Hex;
  memory?: Hex[];
  storage?: Record<Hex, Hex>;
  refund?: number;
}

interface OpenFrame {
  readonly call: TracedCall;
  /** The slots that have been read or written so far, of the account whose storage the code has. */
  readonly storage: Record<Hex, Hex>;
  /** Its last instruction, while the cost of that is not known. */
  last: StructLog | null;
  /** The slot that the instruction reads. */
  loading: Hex | null;
}

const WORD_BYTES = 32;
const STEP_BYTES = 80;
const SLOT_BYTES = 140;

export class StructLogger implements Tracer {
  readonly #options: StructLoggerOptions;
  readonly #size = new TraceSize('use callTracer, disableStack or limit');
  readonly #logs: StructLog[] = [];
  readonly #open: OpenFrame[] = [];
  readonly #storages = new Map<Hex, Record<Hex, Hex>>();

  constructor(options: StructLoggerOptions) {
    this.#options = options;
  }

  enter(call: TracedCall): void {
    const caller = this.#open.at(-1);
    // The cost of a call includes the gas that it passes on, and that of a creation does not.
    if (caller?.last) caller.last.gasCost = caller.last.gas - call.callerGas - (isCreation(call) ? call.gas : 0);
    if (caller) caller.last = null;
    const isDelegated = call.kind === 'DELEGATECALL' || call.kind === 'CALLCODE';
    const storage = isDelegated ? caller!.storage : this.#storages.getOrInsert(call.to, {});
    this.#open.push({ call, storage, last: null, loading: null });
  }

  step(step: TracedStep): boolean {
    const { pc, name, gas, fixedGas, depth, stack, height, refund } = step;
    const frame = this.#open.at(-1)!;
    this.#completeLast(frame, step);
    if (this.#size.bytes > (this.#options.limit || Number.POSITIVE_INFINITY)) return false;
    frame.last = { pc, op: name, gas, gasCost: fixedGas, depth: depth + 1, ...this.#detailsOf(step) };
    if (refund > 0) frame.last.refund = refund;
    this.#logs.push(frame.last);
    if (this.#options.disableStorage) return true;
    if (name === 'SLOAD' && height >= 1) frame.loading = wordOf(stack[height - 1]!);
    if (name === 'SSTORE' && height >= 2) this.#showSlot(frame, wordOf(stack[height - 1]!), stack[height - 2]!);
    return true;
  }

  exit({ outcome, reason, output, gasUsed }: TracedResult): void {
    const { call, last } = this.#open.pop()!;
    if (last === null) return;
    const deposit = isCreation(call) && outcome === 'success' ? CODE_BYTE_GAS * output.length : 0;
    if (outcome === 'halted') last.error = reason;
    else last.gasCost = last.gas - (call.gas - gasUsed) - deposit;
  }

  result(_message: Message, { gasUsed, outcome, output }: Execution): unknown {
    const returnValue = outcome === 'halted' ? '0x' : hexOf(output);
    return { gas: gasUsed, failed: outcome !== 'success', returnValue, structLogs: this.#logs };
  }

  /** The next instruction shows what the last one has cost, read and refunded. */
  #completeLast(frame: OpenFrame, { gas, stack, height, refund }: TracedStep): void {
    const { last, loading } = frame;
    if (last !== null) last.gasCost = last.gas - gas;
    if (last?.op === 'SSTORE' && refund > 0) last.refund = refund;
    else if (last?.op === 'SSTORE') delete last.refund;
    if (loading !== null) this.#showSlot(frame, loading, stack[height - 1]!);
    frame.last = null;
    frame.loading = null;
  }

  #showSlot({ storage, last }: OpenFrame, slot: Hex, value: bigint): void {
    storage[slot] = wordOf(value);
    this.#size.add(SLOT_BYTES * Object.keys(storage).length);
    last!.storage = { ...storage };
  }

  #detailsOf(step: TracedStep): Pick<StructLog, 'stack' | 'memory' | 'returnData'> {
    const { stack, height, returnData } = step;
    const memory = step.memory();
    const { disableStack, enableMemory, enableReturnData } = this.#options;
    const words = disableStack ? null : stack.slice(0, height).map(quantityOf);
    const memoryBytes = enableMemory ? memory.length : 0;
    const returnedBytes = enableReturnData ? returnData.length : 0;
    const stackBytes = words?.reduce((sum, word) => sum + word.length + 3, 0) ?? 0;
    this.#size.add(STEP_BYTES + stackBytes + 2.2 * memoryBytes + 2 * returnedBytes);
    const wordAt = (_: unknown, at: number): Hex => hexOf(memory.subarray(WORD_BYTES * at, WORD_BYTES * (at + 1)));
    return {
      ...(words && { stack: words }),
      ...(returnedBytes > 0 && { returnData: hexOf(returnData) }),
      ...(memoryBytes > 0 && { memory: Array.from({ length: memoryBytes / WORD_BYTES }, wordAt) }),
    };
  }
}

const isCreation = ({ kind }: TracedCall): boolean => kind === 'CREATE' || kind === 'CREATE2';
