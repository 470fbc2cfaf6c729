/** Decodes calls, logs and reverts by the ABIs of their contracts. */

import { formatTimestamp } from '../../../client/text/timestamp.ts';
import type { Coroutine } from '../../../ledger/types/support/coroutine.ts';
import type { ValueOf } from '../../../server/schemas.ts';
import { decodeValues, type Value } from '../../evm/abi/decode.ts';
import { headBytesOf, isDynamic, type Parameter, typesOf } from '../../evm/abi/parameters.ts';
import { wordOf } from '../../evm/rules/native/abi.ts';
import type { Hex } from '../../evm/rules/port.ts';
import { memberOf } from '../../evm/rules/state.ts';
import { type Contract, type Contracts, solidityErrors } from './contracts.ts';
import { eventKey, type Item } from './interface.ts';
import type { argumentObject, decodedObject, wordObject } from './schemas.ts';
import { amountText, type Meaning, type Place, Units } from './units.ts';

type Word = ValueOf<typeof wordObject>;
export type Argument = ValueOf<typeof argumentObject>;

/** Of the arrays and structs of one call or log. Each can take a look-up, and `value` has all. */
const ITEMS_MAX = 50;
const TEXT_LENGTH_MAX = 300;
/** Seconds from 2001 to 2286. Larger numbers stand for "never". */
const SECONDS = /^\d{10}$/;
const UNLIMITED = String(2n ** 256n - 1n);

const plain = (text: string): Word => ({ type: 'text', text });
const cut = (text: string): string => (text.length > TEXT_LENGTH_MAX ? `${text.slice(0, TEXT_LENGTH_MAX)}…` : text);

const textOf = (given: readonly Argument[]): string =>
  given.map(({ name, words }) => (name && `${name}: `) + words.map(({ text }) => text).join('')).join(', ');

function jsonOf({ list, components }: Parameter, value: Value): unknown {
  if (typeof value !== 'object') return value;
  if (list) return value.map(item => jsonOf(list.item, item));
  return Object.fromEntries(components!.map((each, at) => [each.name || at, jsonOf(each, value[at]!)]));
}

/** Puts the values of one call, log or revert into words: addresses with members, amounts in units, times as dates. */
class Wording {
  readonly #contracts: Contracts;
  readonly #units: Units;
  readonly #contract: Contract;
  #itemsLeft = ITEMS_MAX;

  constructor(contracts: Contracts, units: Units, contract: Contract) {
    this.#contracts = contracts;
    this.#units = units;
    this.#contract = contract;
  }

  /** `meanings` are those of the parameters of the type `uint256`, in their order. */
  *of(parameters: readonly Parameter[], values: readonly Value[], meanings: readonly Meaning[]): Coroutine<Argument[]> {
    const left = meanings.values();
    const described: Argument[] = [];
    for (const [at, parameter] of parameters.entries()) {
      const { name, type } = parameter;
      const value = values[at]!;
      const meaning = type === 'uint256' ? left.next().value : undefined;
      const words = meaning ? [yield* this.#quantity(value as string, meaning)] : yield* this.#words(parameter, value);
      described.push({ name, type, value: jsonOf(parameter, value), words });
    }
    return described;
  }

  *#words(parameter: Parameter, value: Value): Coroutine<Word[]> {
    if (typeof value !== 'object') return [yield* this.#word(parameter, String(value))];
    const { list, components } = parameter;
    const words = [plain(list ? '[' : '{')];
    for (const [at, item] of value.entries()) {
      const inner = list ? list.item : components![at]!;
      const comma = at === 0 ? '' : ', ';
      if (this.#itemsLeft-- <= 0) {
        words.push(plain(`${comma}… ${value.length - at} more`));
        break;
      }
      words.push(plain(list || !inner.name ? comma : `${comma}${inner.name}: `));
      words.push(...(yield* this.#words(inner, item)));
    }
    return [...words, plain(list ? ']' : '}')];
  }

  *#word({ type }: Parameter, value: string): Coroutine<Word> {
    if (type === 'string') return plain(JSON.stringify(cut(value)));
    if (type === 'address') return { type: 'address', text: yield* this.#addressText(value as Hex), value };
    return plain(cut(value));
  }

  *#quantity(value: string, meaning: Meaning): Coroutine<Word> {
    if (meaning === 'time')
      return SECONDS.test(value) ? { type: 'time', text: formatTimestamp(1_000 * Number(value)), value } : plain(value);
    const unit = yield* meaning === 'own'
      ? this.#units.of(this.#contract.address)
      : this.#units.ofAsset(this.#contract);
    if (unit === null) return plain(value);
    if (value === UNLIMITED) return plain(`any amount of ${unit.symbol}`);
    return { type: 'amount', text: amountText(value, unit), value, token: unit.address };
  }

  *#addressText(address: Hex): Coroutine<string> {
    yield;
    const contract = yield* this.#contracts.at(address);
    if (contract?.token) return `token ${contract.token}`;
    // Any manager can register the address of a contract, which does not make it that member's.
    if (contract !== null) return ['contract', contract.name ?? [], address].flat().join(' ');
    const member = memberOf(this.#contracts.state, address);
    return member === null ? address : `${member} (${address})`;
  }
}

type Decoded = ValueOf<typeof decodedObject>;
type Values = readonly Value[] | null;

/** Places at which the arguments of a deployment may begin, and which are tried. */
const STARTS_MAX = 3;

/** Nothing marks the end of the code. But the first offset among the arguments is the length of their head. */
function* argumentsAtEnd(inputs: readonly Parameter[], data: Hex): Coroutine<Values> {
  const headBytes = headBytesOf(inputs);
  const first = inputs.findIndex(isDynamic);
  let start = data.length - 2 * headBytes;
  if (start < 2) return null;
  if (first < 0) return decodeValues(inputs, `0x${data.slice(start)}`);
  const offset = wordOf(BigInt(headBytes)).slice(2);
  const before = 2 * headBytesOf(inputs.slice(0, first));
  const found: (readonly Value[])[] = [];
  for (let tries = 0; start >= 2 && tries < STARTS_MAX; start -= 64) {
    if (!data.startsWith(offset, start + before)) continue;
    tries++;
    const values = decodeValues(inputs, `0x${data.slice(start)}`);
    if (values !== null) found.push(values);
    yield;
  }
  // A later start lies inside of an argument.
  return found.at(-1) ?? null;
}

/** A topic has only the hash of a string, an array or a struct. */
const asTopic = (input: Parameter): Parameter =>
  input.list || input.components || isDynamic(input) ? { name: input.name, type: 'bytes32' } : input;

function valuesOfLog(inputs: readonly Parameter[], { indexed }: Item, topics: readonly string[], data: Hex): Values {
  const where = (isIndexed: boolean): Parameter[] => inputs.filter((_, at) => indexed[at] === isIndexed);
  const words = topics.slice(1).map(topic => topic.slice(2));
  const inTopics = decodeValues(where(true), `0x${words.join('')}`)?.values();
  const inData = decodeValues(where(false), data)?.values();
  return inTopics && inData ? indexed.map(isIndexed => (isIndexed ? inTopics : inData).next().value!) : null;
}

export class Decoder {
  readonly units: Units;
  readonly #contracts: Contracts;

  constructor(contracts: Contracts) {
    this.#contracts = contracts;
    this.units = new Units(contracts);
  }

  *call(contract: Contract, data: Hex): Coroutine<Decoded | null> {
    const item = yield* this.#contracts.item(contract, 'functions', data.slice(0, 10));
    return item && (yield* this.#decoded(contract, 'call', item, decodeValues(item.inputs, `0x${data.slice(10)}`)));
  }

  *revert(contract: Contract, data: Hex): Coroutine<Decoded | null> {
    const selector = data.slice(0, 10);
    const item =
      (yield* solidityErrors()).errors.get(selector) ?? (yield* this.#contracts.item(contract, 'errors', selector));
    return item && (yield* this.#decoded(contract, 'revert', item, decodeValues(item.inputs, `0x${data.slice(10)}`)));
  }

  *log(contract: Contract, data: Hex, topics: readonly string[]): Coroutine<Decoded | null> {
    const item = yield* this.#contracts.item(contract, 'events', eventKey(topics[0] ?? '', topics.length));
    if (item === null) return null;
    const inputs = item.inputs.map((input, at) => (item.indexed[at] ? asTopic(input) : input));
    return yield* this.#decoded(contract, 'log', { ...item, inputs }, valuesOfLog(inputs, item, topics, data));
  }

  /** The constructor of a proxy is its own. */
  *deployment(contract: Contract, data: Hex): Coroutine<Decoded | null> {
    const [own] = yield* this.#contracts.interfacesOf({ ...contract, delegates: contract.delegates.slice(0, 1) });
    if (own === undefined) return null;
    const inputs = own.constructorInputs;
    const item = { name: 'constructor', signature: `constructor${typesOf(inputs)}`, inputs };
    return yield* this.#decoded(contract, 'call', item, yield* argumentsAtEnd(inputs, data));
  }

  *results(contract: Contract, { signature, outputs }: Item, data: Hex): Coroutine<Argument[] | null> {
    const values = decodeValues(outputs, data);
    const meanings = outputs.length === 1 ? yield* this.units.meaningsOf(contract, 'result', signature) : [];
    return values && (yield* this.#wording(contract).of(outputs, values, meanings));
  }

  #wording(contract: Contract): Wording {
    return new Wording(this.#contracts, this.units, contract);
  }

  *#decoded(
    contract: Contract,
    place: Place,
    { name, signature, inputs }: Pick<Item, 'name' | 'signature' | 'inputs'>,
    values: Values,
  ): Coroutine<Decoded> {
    const meanings = yield* this.units.meaningsOf(contract, place, signature);
    const described = values && (yield* this.#wording(contract).of(inputs, values, meanings));
    const text = `${name}(${described === null ? '…' : textOf(described)})`;
    return { contract: contract.name, name, signature, arguments: described, text };
  }
}
