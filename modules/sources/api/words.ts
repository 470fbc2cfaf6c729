/** Puts decoded values into words: addresses with their members, amounts in their units, and times as dates. */
import type { Coroutine } from '../../../ledger/types/support/coroutine.ts';
import { formatTimestamp, type ValueOf } from '../../../node/module.ts';
import type { Value } from '../../evm/abi/decode.ts';
import type { Parameter } from '../../evm/abi/parameters.ts';
import type { Hex } from '../../evm/rules/port.ts';
import { memberOf } from '../../evm/rules/state.ts';
import type { Contract, Contracts } from './contracts.ts';
import type { argumentObject, wordObject } from './schemas.ts';
import { amountText, type Meaning, type Units } from './units.ts';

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

export const textOf = (given: readonly Argument[]): string =>
  given.map(({ name, words }) => (name && `${name}: `) + words.map(({ text }) => text).join('')).join(', ');

function jsonOf({ list, components }: Parameter, value: Value): unknown {
  if (typeof value !== 'object') return value;
  if (list) return value.map(item => jsonOf(list.item, item));
  return Object.fromEntries(components!.map((each, at) => [each.name || at, jsonOf(each, value[at]!)]));
}

/** For the values of one call, log or revert of a contract. */
export class Wording {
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
