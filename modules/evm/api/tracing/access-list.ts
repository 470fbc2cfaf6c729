/** Collects the addresses and slots that a run touches (EIP-2930). */
import { isPrecompile } from '../../queries/addresses.ts';
import { wordOf } from '../../rules/native/abi.ts';
import type { Hex, Message, TracedCall, TracedStep, Tracer } from '../../rules/port.ts';

const NAMES_ADDRESS = /^(BALANCE|EXTCODE|SELFDESTRUCT)/;

export class AccessListTracer implements Tracer {
  /** Whether the run has touched something that its own list lacks. */
  hasGrown = false;
  readonly #slots: Map<Hex, Set<Hex>>;
  /** Of each frame that is under way, the account whose storage it has. */
  readonly #owners: Hex[] = [];
  /** The two ends of the message, which are warm anyway. */
  #ends: readonly Hex[] = [];

  constructor(given: Message['accessList']) {
    this.#slots = new Map(given.map(({ address, storageKeys }) => [address, new Set(storageKeys)]));
  }

  enter({ kind, from, to }: TracedCall): void {
    if (this.#owners.length === 0) this.#ends = [from, to];
    if (kind.includes('CALL')) this.#addAddress(to);
    this.#owners.push(kind === 'DELEGATECALL' || kind === 'CALLCODE' ? from : to);
  }

  step({ name, stack, height }: TracedStep): boolean {
    if (height === 0) return true;
    const top = stack[height - 1]!;
    if (name === 'SLOAD' || name === 'SSTORE') this.#addSlot(this.#owners.at(-1)!, wordOf(top));
    else if (NAMES_ADDRESS.test(name)) this.#addAddress(`0x${wordOf(top).slice(-40)}`);
    return true;
  }

  exit(): void {
    this.#owners.pop();
  }

  accessList(): { address: Hex; storageKeys: Hex[] }[] {
    return [...this.#slots.keys()]
      .sort()
      .map(address => ({ address, storageKeys: [...this.#slots.get(address)!].sort() }));
  }

  #addAddress(address: Hex): void {
    if (this.#slots.has(address) || this.#ends.includes(address) || isPrecompile(address)) return;
    this.#slots.set(address, new Set());
    this.hasGrown = true;
  }

  #addSlot(address: Hex, slot: Hex): void {
    const slots = this.#slots.get(address) ?? new Set();
    this.hasGrown ||= !slots.has(slot);
    this.#slots.set(address, slots.add(slot));
  }
}
