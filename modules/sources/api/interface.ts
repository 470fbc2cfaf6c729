/** A published ABI, ready for looking up selectors. Items that are malformed are left out. */
import { keccak256 } from '../../../ledger/crypto/keccak.ts';
import { utf8 } from '../../../ledger/types/bytes.ts';
import type { Coroutine } from '../../../ledger/types/support/coroutine.ts';
import { type Parameter, parametersIn, typesOf } from '../../evm/abi/parameters.ts';
import { hexOf } from '../../evm/rules/addresses.ts';
import { isIdentifier } from '../rules/metadata.ts';

export interface Item {
  readonly name: string;
  readonly signature: string;
  readonly selector: string;
  readonly inputs: readonly Parameter[];
  readonly outputs: readonly Parameter[];
  /** For each input of an event, whether it is a topic. */
  readonly indexed: readonly boolean[];
  readonly isView: boolean;
}

export interface Interface {
  readonly functions: ReadonlyMap<string, Item>;
  readonly errors: ReadonlyMap<string, Item>;
  /** By {@link eventKey}. */
  readonly events: ReadonlyMap<string, Item>;
  readonly constructorInputs: readonly Parameter[];
}

const hashOf = (signature: string): string => hexOf(keccak256(utf8(signature)));
export const selectorOf = (signature: string): string => hashOf(signature).slice(0, 10);

/** The `Transfer` of ERC-20 and that of ERC-721 differ only in the number of their topics. */
export const eventKey = (topic: string, topicCount: number): string => `${topic} ${topicCount}`;

export function* interfaceOf(abi: readonly unknown[]): Coroutine<Interface> {
  const functions = new Map<string, Item>();
  const errors = new Map<string, Item>();
  const events = new Map<string, Item>();
  let constructorInputs: readonly Parameter[] = [];
  for (const each of abi) {
    yield;
    const given = Object(each);
    const { type, name } = given;
    const inputs = parametersIn(given.inputs);
    const outputs = parametersIn(given.outputs ?? []);
    if (type === 'constructor') constructorInputs = inputs ?? [];
    if (!isIdentifier(name) || inputs === null || outputs === null) continue;
    const signature = name + typesOf(inputs);
    const hash = hashOf(signature);
    const indexed = inputs.map((_, at) => given.inputs[at].indexed === true);
    // Solidity before 0.4.16 has only `constant`.
    const isView = ['view', 'pure'].includes(given.stateMutability) || given.constant === true;
    const item = { name, signature, selector: hash.slice(0, 10), inputs, outputs, indexed, isView };
    if (type === 'function') functions.set(item.selector, item);
    if (type === 'error') errors.set(item.selector, item);
    if (type === 'event' && !given.anonymous) events.set(eventKey(hash, 1 + indexed.filter(Boolean).length), item);
  }
  return { functions, errors, events, constructorInputs };
}
