/**
 * Which numbers are amounts, and of which token. An ABI does not say, so this goes by the names that the standards and
 * most contracts use. Where that leaves a doubt, a number stays as it is.
 */
import { formatAmount } from '../../../client/text/amount.ts';
import { tokens } from '../../../ledger/system/tokens/token.ts';
import type { Coroutine } from '../../../ledger/types/support/coroutine.ts';
import { decodeValues } from '../../evm/abi/decode.ts';
import type { Hex } from '../../evm/rules/port.ts';
import { withoutLateZeros } from '../client/amounts.ts';
import type { Contract, Contracts } from './contracts.ts';
import { addressIn } from './proxies.ts';

export interface Unit {
  readonly address: Hex;
  readonly decimals: number;
  /** Only that of a token of the ledger is without quotes: a contract can give itself any symbol. */
  readonly symbol: string;
}

const DECIMALS = '0x313ce567';
const SYMBOL = '0x95d89b41';
const TRANSFER = '0xa9059cbb';
const DECIMALS_MAX = 36n;

/** In ERC-20, its errors of ERC-6093, and ERC-4626. */
const OF_ITSELF = /^(value|wad|shares|balance|allowance|needed|balanceOf|totalSupply)$/;
const OF_ITS_TOKEN = /^(assets|totalAssets)$/;
const OF_EITHER = /^amount$/;

/** Solidity's authors put underscores around a name to tell it from that of a variable. */
export const bare = (name: string): string => name.replace(/^_+|_+$/g, '');

export const isAmountName = (name: string): boolean =>
  [OF_ITSELF, OF_ITS_TOKEN, OF_EITHER].some(each => each.test(name));

export const amountText = (units: string, { decimals, symbol }: Unit): string =>
  `${withoutLateZeros(formatAmount(BigInt(units), decimals))} ${symbol}`;

export class Units {
  readonly #contracts: Contracts;
  readonly #units = new Map<Hex, Unit | null>();
  readonly #held = new Map<Hex, readonly (Hex | null)[]>();

  constructor(contracts: Contracts) {
    this.#contracts = contracts;
  }

  /** Null unless the address is a token of the ledger, or a published ERC-20 with decimals. */
  *of(address: Hex): Coroutine<Unit | null> {
    if (!this.#units.has(address)) this.#units.set(address, yield* this.#find(address));
    return this.#units.get(address) ?? null;
  }

  *#find(address: Hex): Coroutine<Unit | null> {
    const contracts = this.#contracts;
    const contract = yield* contracts.at(address);
    if (contract === null) return null;
    const { token } = contract;
    if (token !== null) return { address, decimals: tokens.get(contracts.state, token)!.decimals, symbol: token };
    for (const selector of [TRANSFER, DECIMALS])
      if ((yield* contracts.item(contract, 'functions', selector)) === null) return null;
    const decimals = yield* contracts.word(address, DECIMALS);
    if (decimals === null || decimals > DECIMALS_MAX) return null;
    const [symbol] =
      decodeValues([{ name: '', type: 'string' }], (yield* contracts.probe(address, SYMBOL)) ?? '0x') ?? [];
    const isPlain = typeof symbol === 'string' && /^[\w$.+-]{1,20}$/.test(symbol);
    return { address, decimals: Number(decimals), symbol: `"${isPlain ? symbol : contract.name}"` };
  }

  /** An entry for each function that names a token. Only that of a sole `token()` or `asset()` has its address. */
  *#heldBy(contract: Contract): Coroutine<readonly (Hex | null)[]> {
    const known = this.#held.get(contract.address);
    if (known !== undefined) return known;
    const getters = (yield* this.#contracts.views(contract)).filter(
      ({ name, outputs }) => /token|asset/i.test(name) && outputs.some(({ type }) => type.startsWith('address')),
    );
    const isClear = getters.length === 1 && /^(token|asset)\(\)$/.test(getters[0]!.signature);
    const held = isClear
      ? [addressIn(yield* this.#contracts.word(contract.address, getters[0]!.selector))]
      : getters.map(() => null);
    this.#held.set(contract.address, held);
    return held;
  }

  /** The unit of the number `name`. `named` are the tokens that the arguments beside it name. */
  *ofAmount(contract: Contract, name: string, named: readonly (Hex | null)[]): Coroutine<Unit | null> {
    const own = yield* this.of(contract.address);
    const others = named.length > 0 ? named : yield* this.#heldBy(contract);
    if (OF_ITSELF.test(name)) return named.length === 0 ? own : null;
    if (OF_EITHER.test(name) && others.length === 0) return own;
    if (OF_EITHER.test(name) && own !== null && named.length === 0) return null;
    const [only = null] = others;
    return only !== null && others.length === 1 ? yield* this.of(only) : null;
  }
}
