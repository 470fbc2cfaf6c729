import { type Bytes, EMPTY } from '../../../../ledger/types/bytes.ts';
import { GAS_PER_WEIGHT } from '../../rules/gas.ts';
import type { CallKind, Environment, Hex, Log, Run, Tracer, World } from '../../rules/port.ts';
import { addressIn, toIndex } from '../words.ts';
import { type Halt, OUT_OF_GAS, OUT_OF_GAS_BY_WEIGHT, TOO_MUCH_WORK, WRITE_PROTECTED } from './halt.ts';
import { Memory } from './memory.ts';
import type { Account, Checkpoint, Substate } from './substate.ts';

/** What all frames of a run share. */
export interface RunContext {
  readonly world: World;
  readonly environment: Environment;
  readonly substate: Substate;
  readonly origin: Account;
  readonly tracer: Tracer | null;
  /** The code that has been read and weighed, by its hash. */
  readonly codes: Map<Hex, Bytes>;
  /** The same for code that has run. It is weighed once, so it must not be decoded again if the cache drops it. */
  readonly programs: Map<Hex, DecodedCode>;
  readonly stepWeightMax: number;
  /** Whether the tracer still takes instructions. */
  isStepping: boolean;
  /** The gas of what has been executed, and the weight as gas. The gas that a halt uses up is no work. */
  work: number;
  /** Infinite in a run without a `weightMax`. */
  readonly workMax: number;
  /** What ends all frames. */
  failure: Halt | null;
  /** See `Run.mayDeviate`. */
  mayDeviate: boolean;
}

/** See `program.ts`. */
export interface DecodedCode {
  readonly code: Bytes;
  readonly stream: Int32Array;
  readonly constants: readonly bigint[];
  destination(pc: number): number;
}

export interface Call {
  readonly kind: CallKind;
  readonly caller: Account;
  /** Whose storage and balance the code has. */
  readonly account: Account;
  /** Who was called. It differs from `account` for DELEGATECALL and CALLCODE. */
  readonly target: Account;
  readonly value: bigint;
  /** The input, or the init code of a creation. */
  readonly data: Bytes;
  readonly isStatic: boolean;
  readonly gas: number;
  readonly freeWeight: number;
  /** See {@link Frame.mayLackGas}. */
  readonly mayLackGas: boolean;
}

/** One call or creation that is under way. Its methods throw a `Halt` if it cannot go on. */
export class Frame {
  readonly context: RunContext;
  readonly call: Call;
  readonly parent: Frame | null;
  readonly depth: number;
  readonly memory = new Memory();
  /** Its first `height` items count. The one that it begins with keeps V8 from making it an array of integers. */
  readonly stack: bigint[] = [0n];
  height = 0;
  gas: number;
  /** Weight that costs no gas. It is negative if the frame has ended with work that it could not pay for. */
  freeWeight: number;
  /** Whether it might have more gas on Ethereum: the ledger has cut its limit, or has set the price of a call. */
  mayLackGas: boolean;
  /** Null until the frame has begun. */
  checkpoint: Checkpoint | null = null;
  program: DecodedCode | null = null;
  /** Where in the program's stream it goes on. */
  position = 0;
  /** The frame that it waits for, and the part of its memory that is for that frame's output. */
  callee: Frame | null = null;
  outputAt = 0;
  outputSize = 0;
  returnData: Bytes = EMPTY;
  /** Null until it has ended. */
  outcome: Run['outcome'] | null = null;
  output: Bytes = EMPTY;
  reason = '';

  constructor(context: RunContext, call: Call, parent: Frame | null) {
    this.context = context;
    this.call = call;
    this.parent = parent;
    this.depth = parent === null ? 0 : parent.depth + 1;
    this.gas = call.gas;
    this.freeWeight = call.freeWeight;
    this.mayLackGas = call.mayLackGas;
  }

  get isCreation(): boolean {
    return this.call.kind === 'CREATE' || this.call.kind === 'CREATE2';
  }

  get data(): Bytes {
    return this.isCreation ? EMPTY : this.call.data;
  }

  // The height of the stack is checked for a whole basic block.
  push(word: bigint): void {
    this.stack[this.height++] = word;
  }

  pop(): bigint {
    return this.stack[--this.height]!;
  }

  popIndex(): number {
    return toIndex(this.pop());
  }

  popAccount(): Account {
    return this.context.substate.account(addressIn(this.pop()));
  }

  /** Pops an offset and a size, and returns a view of that memory. */
  popBytes(): Bytes {
    const at = this.popIndex();
    const size = this.popIndex();
    this.expand(at, size);
    return this.memory.view(at, size);
  }

  useGas(gas: number): void {
    if (gas > this.gas) throw OUT_OF_GAS;
    this.gas -= gas;
    this.#countWork(gas);
  }

  #countWork(gas: number): void {
    const { context } = this;
    context.work += gas;
    if (context.work > context.workMax) throw TOO_MUCH_WORK;
  }

  /** Pays for a range of the memory. */
  expand(at: number, size: number): void {
    if (size === 0 || at + size <= this.memory.size) return;
    this.useGas(this.memory.gasFor(at + size));
    this.memory.growTo(at + size);
  }

  /** Pays for work before it is done: from the free weight, and then with gas. */
  weigh(weight: number): void {
    this.checkAffordable(weight);
    this.settle(weight);
  }

  checkAffordable(weight: number): void {
    if (weight > this.freeWeight + this.gas / GAS_PER_WEIGHT) throw OUT_OF_GAS_BY_WEIGHT;
  }

  /** Pays for the accesses so far, and for `weight`. What it cannot pay, its caller will. */
  settle(weight = 0): void {
    const due = weight + this.context.world.takeWeight();
    this.freeWeight -= due;
    this.#countWork(due * GAS_PER_WEIGHT);
    if (this.freeWeight >= 0) return;
    this.context.mayDeviate = true;
    const bought = Math.min(-this.freeWeight, Math.floor(this.gas / GAS_PER_WEIGHT));
    this.gas -= bought * GAS_PER_WEIGHT;
    this.freeWeight += bought;
    if (this.freeWeight < 0) throw OUT_OF_GAS_BY_WEIGHT;
  }

  checkWritable(): void {
    if (this.call.isStatic) throw WRITE_PROTECTED;
  }

  log(log: Log): void {
    this.context.substate.logs.push(log);
    this.context.tracer?.log?.(log);
  }

  end(outcome: Run['outcome'], output: Bytes): void {
    this.outcome = outcome;
    this.output = output;
  }
}
