/** Puts decoded values into words: addresses with their members, amounts in their units, and deadlines as times. */
import type { Coroutine } from '../../../ledger/types/support/coroutine.ts';
import { formatTimestamp, type ValueOf } from '../../../node/module.ts';
import type { Value } from '../../evm/abi/decode.ts';
import type { Parameter } from '../../evm/abi/parameters.ts';
import type { Hex } from '../../evm/rules/port.ts';
import { memberOf } from '../../evm/rules/state.ts';
import type { Contract, Contracts } from './contracts.ts';
import type { argumentObject, wordObject } from './schemas.ts';
import { amountText, bare, isAmountName, type Units } from './units.ts';

type Word = ValueOf<typeof wordObject>;
export type Argument = ValueOf<typeof argumentObject>;

/** Of the arrays and structs of one call or log. Each can take a look-up, and `value` has all. */
const ITEMS_MAX = 50;
const TEXT_LENGTH_MAX = 300;
const TIME_NAME = /^(deadline|expiry|expiration|expiresAt|timestamp|validUntil|validAfter|validBefore)$/;
/** Seconds from 2001 to 2286. Other numbers stand for blocks, or for "never". */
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

/** The parameters that may say of which token an amount beside them is. Null stands for one that is not clear. */
function tokensAmong(parameters: readonly Parameter[], values: readonly Value[]): (Hex | null)[] {
  return parameters.flatMap(({ name, type }, at) => {
    if (!/token|asset|currency/i.test(name) || !type.includes('address')) return [];
    return type === 'address' && /^(token|asset)$/.test(bare(name)) ? (values[at] as Hex) : null;
  });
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

  /** `meaning` stands in for the name of a parameter that has none, such as the result of `totalSupply`. */
  *of(parameters: readonly Parameter[], values: readonly Value[], meaning = ''): Coroutine<Argument[]> {
    const tokens = tokensAmong(parameters, values);
    const described: Argument[] = [];
    for (const [at, parameter] of parameters.entries()) {
      const { name, type } = parameter;
      const words = yield* this.#words({ ...parameter, name: name || meaning }, values[at]!, tokens);
      described.push({ name, type, value: jsonOf(parameter, values[at]!), words });
    }
    return described;
  }

  *#words(parameter: Parameter, value: Value, tokens: readonly (Hex | null)[]): Coroutine<Word[]> {
    if (typeof value !== 'object') return [yield* this.#word(parameter, String(value), tokens)];
    const { list, components } = parameter;
    const named = components ? [...tokens, ...tokensAmong(components, value)] : tokens;
    const words = [plain(list ? '[' : '{')];
    for (const [at, item] of value.entries()) {
      const inner = list ? list.item : components![at]!;
      const comma = at === 0 ? '' : ', ';
      if (this.#itemsLeft-- <= 0) {
        words.push(plain(`${comma}… ${value.length - at} more`));
        break;
      }
      words.push(plain(list || !inner.name ? comma : `${comma}${inner.name}: `));
      words.push(...(yield* this.#words(inner, item, named)));
    }
    return [...words, plain(list ? ']' : '}')];
  }

  *#word({ name, type }: Parameter, value: string, tokens: readonly (Hex | null)[]): Coroutine<Word> {
    if (type === 'string') return plain(JSON.stringify(cut(value)));
    if (type === 'address') return { type: 'address', text: yield* this.#addressText(value as Hex), value };
    if (!type.startsWith('uint')) return plain(cut(value));
    if (TIME_NAME.test(bare(name)) && SECONDS.test(value))
      return { type: 'time', text: formatTimestamp(1_000 * Number(value)), value };
    const unit = isAmountName(bare(name)) ? yield* this.#units.ofAmount(this.#contract, bare(name), tokens) : null;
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
