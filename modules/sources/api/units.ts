/** Which numbers have a unit, and which one. Where no standard says so, a number stays as it is. */
import { formatAmount } from '../../../client/text/amount.ts';
import { tokens } from '../../../ledger/system/tokens/token.ts';
import type { Coroutine } from '../../../ledger/types/support/coroutine.ts';
import { decodeValues } from '../../evm/abi/decode.ts';
import type { Hex } from '../../evm/rules/port.ts';
import { withoutLateZeros } from '../client/amounts.ts';
import { addressIn, type Contract, type Contracts } from './contracts.ts';
import { selectorOf } from './interface.ts';

/** `own` is an amount of the contract itself, and `asset` one of the token that its `asset()` returns. */
export type Meaning = 'own' | 'asset' | 'time';

export type Place = 'call' | 'result' | 'log' | 'revert';

/**
 * What the numbers of ERC-20 and ERC-4626 count, also in `permit` of ERC-2612 and the errors of ERC-6093. An ABI does
 * not say that, and the names of parameters are no proof of it.
 */
interface Standard {
  /** A contract follows it if it has all of these functions. */
  readonly required: readonly string[];
  /** By place and signature, one for each `uint256`. */
  readonly meanings: Readonly<Partial<Record<`${Place} ${string}`, readonly Meaning[]>>>;
}

const ERC_20: Standard = {
  required: [
    'decimals()',
    'totalSupply()',
    'balanceOf(address)',
    'allowance(address,address)',
    'transfer(address,uint256)',
    'approve(address,uint256)',
    'transferFrom(address,address,uint256)',
  ],
  meanings: {
    'result totalSupply()': ['own'],
    'result balanceOf(address)': ['own'],
    'result allowance(address,address)': ['own'],
    'call transfer(address,uint256)': ['own'],
    'call approve(address,uint256)': ['own'],
    'call transferFrom(address,address,uint256)': ['own'],
    'call permit(address,address,uint256,uint256,uint8,bytes32,bytes32)': ['own', 'time'],
    'log Transfer(address,address,uint256)': ['own'],
    'log Approval(address,address,uint256)': ['own'],
    'revert ERC20InsufficientBalance(address,uint256,uint256)': ['own', 'own'],
    'revert ERC20InsufficientAllowance(address,uint256,uint256)': ['own', 'own'],
  },
};

const ERC_4626: Standard = {
  required: [
    'asset()',
    'totalAssets()',
    'convertToShares(uint256)',
    'convertToAssets(uint256)',
    'deposit(uint256,address)',
    'mint(uint256,address)',
    'withdraw(uint256,address,address)',
    'redeem(uint256,address,address)',
  ],
  meanings: {
    'result totalAssets()': ['asset'],
    'result convertToShares(uint256)': ['own'],
    'result convertToAssets(uint256)': ['asset'],
    'call deposit(uint256,address)': ['asset'],
    'call mint(uint256,address)': ['own'],
    'call withdraw(uint256,address,address)': ['asset'],
    'call redeem(uint256,address,address)': ['own'],
    'log Deposit(address,address,uint256,uint256)': ['asset', 'own'],
    'log Withdraw(address,address,address,uint256,uint256)': ['asset', 'own'],
  },
};

export interface Unit {
  readonly address: Hex;
  readonly decimals: number;
  /** Only that of a token of the ledger is without quotes: a contract can give itself any symbol. */
  readonly symbol: string;
}

const DECIMALS = '0x313ce567';
const SYMBOL = '0x95d89b41';
const ASSET = '0x38d52e0f';
const DECIMALS_MAX = 36n;

export const amountText = (units: string, { decimals, symbol }: Unit): string =>
  `${withoutLateZeros(formatAmount(BigInt(units), decimals))} ${symbol}`;

export class Units {
  readonly #contracts: Contracts;
  readonly #units = new Map<Hex, Unit | null>();
  readonly #assets = new Map<Hex, Hex | null>();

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
    if (!(yield* this.#follows(contract, ERC_20))) return null;
    const decimals = yield* contracts.word(address, DECIMALS);
    if (decimals === null || decimals > DECIMALS_MAX) return null;
    const [symbol] =
      decodeValues([{ name: '', type: 'string' }], (yield* contracts.probe(address, SYMBOL)) ?? '0x') ?? [];
    const isPlain = typeof symbol === 'string' && /^[\w$.+-]{1,20}$/.test(symbol);
    return { address, decimals: Number(decimals), symbol: `"${isPlain ? symbol : contract.name}"` };
  }

  *#follows(contract: Contract, { required }: Standard): Coroutine<boolean> {
    for (const signature of required)
      if ((yield* this.#contracts.item(contract, 'functions', selectorOf(signature))) === null) return false;
    return true;
  }

  /** One for each `uint256` of a call, result, log or error; none if that is not known. */
  *meaningsOf(contract: Contract, place: Place, signature: string): Coroutine<readonly Meaning[]> {
    const key = `${place} ${signature}` as const;
    const standard = [ERC_20, ERC_4626].find(({ meanings }) => key in meanings);
    if (standard === undefined || (yield* this.of(contract.address)) === null) return [];
    return standard === ERC_20 || (yield* this.#follows(contract, standard)) ? standard.meanings[key]! : [];
  }

  *ofAsset({ address }: Contract): Coroutine<Unit | null> {
    if (!this.#assets.has(address)) this.#assets.set(address, addressIn(yield* this.#contracts.word(address, ASSET)));
    const asset = this.#assets.get(address);
    return asset ? yield* this.of(asset) : null;
  }
}
