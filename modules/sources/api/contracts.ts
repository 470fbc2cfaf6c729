/** What one state knows about contracts. Each call of the API has its own. */

import { LRUCache } from 'lru-cache';
import { Overlay } from '../../../ledger/state/overlay.ts';
import { rulesVersionOf } from '../../../ledger/system/validators/rules.ts';
import { fromUtf8 } from '../../../ledger/types/bytes.ts';
import type { Hash } from '../../../ledger/types/ids.ts';
import type { Coroutine } from '../../../ledger/types/support/coroutine.ts';
import { MIB, type ModulePorts, type StateVersion } from '../../../node/module.ts';
import { ledgerTokenAt } from '../../evm/queries/addresses.ts';
import { bytesOf, hexOf, LEDGER_ADDRESS, ZERO_ADDRESS, ZERO_HASH } from '../../evm/rules/addresses.ts';
import { execute } from '../../evm/rules/execute.ts';
import type { Execution } from '../../evm/rules/execution.ts';
import { GAS_PER_WEIGHT, gasLimitMin } from '../../evm/rules/gas.ts';
import { type Hex, type Message, StepTooHeavy } from '../../evm/rules/port.ts';
import { codes, evmAccounts, slots } from '../../evm/rules/state.ts';
import { abis, publicationOf } from '../rules/state.ts';
import { LEDGER_ABI, PROXY_EVENTS, SOLIDITY_ERRORS, TOKEN_ABI } from './built-in.ts';
import { type Interface, type Item, interfaceOf } from './interface.ts';

/** EIP-1967. */
const IMPLEMENTATION_SLOT = '0x360894a13ba1a3210667c828492db98dca3e2076cc3735a920a3ca505d382bbc';
const BEACON_SLOT = '0xa3f0ad74e5423aebfd80d3ef4346578335a9a72aeaee59ff6cb3582b35133d50';
/** The selector of a beacon's `implementation()`. */
const IMPLEMENTATION = '0x5c60da1b';
/** EIP-1167. Arguments may follow the code. */
const CLONE = /^0x363d3d373d3d3d363d73([\da-f]{40})5af43d82803e903d91602b57fd5bf3/;
/** A Safe's proxy is short, answers `masterCopy()` itself, and has that address in slot 0. */
const MASTER_COPY = /a619486e/;
const SAFE_PROXY_BYTES_MAX = 512;
/** A clone of a proxy takes two. */
const STEPS_MAX = 3;

/** Runs a function without arguments, and returns its result as a number. */
export type ReadWord = (contract: Hex, selector: Hex) => Coroutine<bigint | null>;

export const addressIn = (word: bigint | null): Hex | null =>
  word && word >> 160n === 0n ? `0x${word.toString(16).padStart(40, '0')}` : null;

/** Whichever code runs, the storage is that of `proxy`. */
function* nextOf(state: StateVersion, proxy: Hex, running: Hex, readWord: ReadWord): Coroutine<Hex | null> {
  const code = codes.get(state, evmAccounts.get(state, running)!.codeHash!)!;
  const start = hexOf(code.subarray(0, SAFE_PROXY_BYTES_MAX));
  const cloned = CLONE.exec(start)?.[1];
  if (cloned !== undefined) return `0x${cloned}`;
  const slot = (key: Hex): Hex | null => addressIn(slots.get(state, proxy, key));
  if (code.length <= SAFE_PROXY_BYTES_MAX && MASTER_COPY.test(start)) return slot(ZERO_HASH);
  const beacon = slot(BEACON_SLOT);
  return slot(IMPLEMENTATION_SLOT) ?? (beacon && addressIn(yield* readWord(beacon, IMPLEMENTATION)));
}

/** The contracts whose code a call of `address` runs, beginning with itself. Empty if it has no code. */
function* delegatesOf(state: StateVersion, address: Hex, readWord: ReadWord): Coroutine<Hex[]> {
  const found: Hex[] = [];
  let next: Hex | null = address;
  while (next !== null && !found.includes(next) && evmAccounts.get(state, next)?.codeHash) {
    found.push(next);
    next = found.length > STEPS_MAX ? null : yield* nextOf(state, address, next, readWord);
    yield;
  }
  return found;
}

export interface Contract {
  readonly address: Hex;
  /** For a proxy, that of its implementation if it is published. */
  readonly name: string | null;
  /** The token of the ledger that it is. */
  readonly token: string | null;
  /** Its own address, and those of the code that it delegates to. Empty for what is built in. */
  readonly delegates: readonly Hex[];
}

/** Enough for `decimals()` behind a beacon, with the weight of the largest code. */
const PROBE_GAS = 1_000_000;
/** All runs of one call together have what one `eth_call` may use. */
const GAS_MAX = 100_000_000;
/** No step may keep a node from voting. */
const STEP_WEIGHT_MAX = 3_000;

/** By the hash of the metadata, so nothing is ever outdated. The size is that of the JSON. */
const interfaces = new LRUCache<string, Interface>({ maxSize: 4 * MIB });
const BUILT_IN_BYTES = 2_048;

function* cached(key: string, read: () => readonly [abi: readonly unknown[], size: number]): Coroutine<Interface> {
  const known = interfaces.get(key);
  if (known !== undefined) return known;
  const [abi, size] = read();
  const parsed = yield* interfaceOf(abi);
  interfaces.set(key, parsed, { size: Math.max(size, BUILT_IN_BYTES) });
  return parsed;
}

export const solidityErrors = (): Coroutine<Interface> => cached('errors', () => [SOLIDITY_ERRORS, 0]);

export const abiTextOf = (state: StateVersion, build: Hash): string => fromUtf8(abis.get(state, build)!)!;

export class Contracts {
  readonly state: StateVersion;
  readonly #context: Omit<Parameters<typeof execute>[0], 'state'>;
  readonly #found = new Map<Hex, Contract | null>();
  #gasLeft = GAS_MAX;

  constructor({ state, chain }: ModulePorts) {
    const { chainId, now, limits, finalHeight } = chain.status();
    this.state = state.newest();
    this.#context = { chainId, limits, height: finalHeight + 1, time: now, rulesVersion: rulesVersionOf(this.state) };
  }

  /** Null if the address has no code. */
  *at(address: Hex): Coroutine<Contract | null> {
    if (!this.#found.has(address)) this.#found.set(address, yield* this.#find(address));
    return this.#found.get(address) ?? null;
  }

  *#find(address: Hex): Coroutine<Contract | null> {
    const token = ledgerTokenAt(this.state, address);
    if (token !== null || address === LEDGER_ADDRESS)
      return { address, name: token ?? 'ILedger', token, delegates: [] };
    const delegates = yield* delegatesOf(this.state, address, (contract, selector) => this.word(contract, selector));
    const name = delegates.map(each => publicationOf(this.state, each)).findLast(Boolean)?.name ?? null;
    return delegates.length === 0 ? null : { address, name, token: null, delegates };
  }

  /** In the order in which they get a call. */
  *interfacesOf({ token, delegates }: Contract): Coroutine<Interface[]> {
    if (token !== null) return [yield* cached('token', () => [TOKEN_ABI, 0])];
    if (delegates.length === 0) return [yield* cached('ledger', () => [LEDGER_ABI, 0])];
    const found: Interface[] = [];
    for (const address of delegates) {
      const build = publicationOf(this.state, address)?.build;
      if (build === undefined) continue;
      found.push(
        yield* cached(build, () => {
          const json = abiTextOf(this.state, build);
          return [JSON.parse(json), json.length];
        }),
      );
    }
    return delegates.length > 1 ? [...found, yield* cached('proxy', () => [PROXY_EVENTS, 0])] : found;
  }

  *item(contract: Contract, type: 'functions' | 'events' | 'errors', key: string): Coroutine<Item | null> {
    for (const each of yield* this.interfacesOf(contract)) if (each[type].has(key)) return each[type].get(key)!;
    return null;
  }

  *views(contract: Contract): Coroutine<Item[]> {
    const all = (yield* this.interfacesOf(contract)).flatMap(({ functions }) => [...functions.values()]);
    const reached = [...Map.groupBy(all, ({ selector }) => selector).values()].map(([first]) => first!);
    return reached.filter(({ isView }) => isView);
  }

  /** Runs a call that is not recorded. Null if it may not take that much work. */
  *run(to: Hex, data: Hex, gas: number): Coroutine<Execution | null> {
    const gasLimit = Math.min(gas, this.#gasLeft);
    const message: Message = { from: ZERO_ADDRESS, to, data: bytesOf(data), value: 0n, gasLimit, accessList: [] };
    if (gasLimit < gasLimitMin(message)) return null;
    const state = new Overlay(this.state);
    state.meter.startOperations(null, Number.MAX_SAFE_INTEGER);
    this.#gasLeft -= gasLimit;
    yield;
    try {
      const limits = { weightMax: Math.floor(gasLimit / GAS_PER_WEIGHT), stepWeightMax: STEP_WEIGHT_MAX };
      const run = yield* execute({ ...this.#context, state }, { ...message, isGasCut: true }, limits);
      this.#gasLeft += Math.max(0, gasLimit - Math.max(run.grossGas, state.meter.weight * GAS_PER_WEIGHT));
      return run;
    } catch (error) {
      if (error instanceof StepTooHeavy) return null;
      throw error;
    }
  }

  /** What a function without arguments returns; null if it fails. */
  *probe(to: Hex, selector: string): Coroutine<Hex | null> {
    const run = yield* this.run(to, selector as Hex, PROBE_GAS);
    return run?.outcome === 'success' && run.output.length <= 128 ? hexOf(run.output) : null;
  }

  *word(to: Hex, selector: string): Coroutine<bigint | null> {
    const output = yield* this.probe(to, selector);
    return output?.length === 66 ? BigInt(output) : null;
  }
}
