/** Runs the functions of a contract that change nothing. */
import { evmAddressOf } from '../../../ledger/system/members/alias.ts';
import { isTokenId, tokens } from '../../../ledger/system/tokens/token.ts';
import { isAddress } from '../../../ledger/types/address.ts';
import { err, type Fault, FaultError, ok, type Result } from '../../../ledger/types/errors.ts';
import type { Coroutine } from '../../../ledger/types/support/coroutine.ts';
import { fault } from '../../../server/errors.ts';
import type { ValueOf } from '../../../server/schemas.ts';
import { encodeArguments } from '../../evm/abi/arguments.ts';
import { headBytesOf, jsonOf } from '../../evm/abi/parameters.ts';
import { lower } from '../../evm/api/schemas.ts';
import { DATA_LENGTH_MAX } from '../../evm/client/encoded.ts';
import { hexOf, tokenAddressOf } from '../../evm/rules/addresses.ts';
import { type Hex, NO_GAS_LEFT, NO_WORK_LEFT } from '../../evm/rules/port.ts';
import type { Contract, Contracts } from './contracts.ts';
import { Decoder } from './decoder.ts';
import type { Item } from './interface.ts';
import type { viewObject } from './schemas.ts';

type View = ValueOf<typeof viewObject>;

const VIEWS_MAX = 100;
const VIEW_GAS = 5_000_000;
/** Of each result of a list of views. */
const LISTED_BYTES_MAX = 2_048;

const notRun = ({ name, signature, inputs }: Item): View => ({
  name,
  signature,
  inputs: inputs.map(({ name, type }) => ({ name, type })),
  results: null,
  failure: null,
});

function* runView(contracts: Contracts, contract: Contract, item: Item, data: Hex, bytesMax: number): Coroutine<View> {
  const failed = (failure: string): View => ({ ...notRun(item), failure });
  const run = yield* contracts.run(contract.address, data, VIEW_GAS);
  if (run === null) return failed('it cannot be run here: use quorate contract call');
  if (run.outcome !== 'success' && run.outcome !== 'reverted') {
    const isTooLong = run.reason === NO_GAS_LEFT || run.reason === NO_WORK_LEFT;
    return failed(isTooLong ? 'it takes too long here: use quorate contract call' : `it halts: ${run.reason}`);
  }
  if (run.output.length > bytesMax) return failed('its result is too long: use quorate contract call');
  const decoder = new Decoder(contracts);
  const output = hexOf(run.output);
  if (run.outcome === 'reverted') {
    const error = (yield* decoder.revert(contract, output))?.text ?? output;
    return failed(`it reverts with ${output === '0x' ? 'no reason' : error}`);
  }
  const results = yield* decoder.results(contract, item, output);
  return results === null ? failed('its result does not fit the ABI') : { ...notRun(item), results };
}

/** Runs those without arguments. */
export function* allViews(contracts: Contracts, contract: Contract): Coroutine<View[]> {
  const views: View[] = [];
  for (const item of (yield* contracts.views(contract)).slice(0, VIEWS_MAX)) {
    if (item.inputs.length > 0) views.push(notRun(item));
    else views.push(yield* runView(contracts, contract, item, item.selector as Hex, LISTED_BYTES_MAX));
  }
  return views;
}

function readAddress({ state }: Contracts, text: string): Hex {
  if (/^0x[\da-f]{40}$/i.test(text)) return lower(text);
  if (isAddress(text)) return evmAddressOf(text);
  if (isTokenId(text) && tokens.get(state, text) !== null) return tokenAddressOf(text);
  const hint = 'give 0x and 40 hex digits, an account or a token';
  throw new FaultError({ code: 'USAGE', message: `${text} is not an address`, hint });
}

function encoded(contracts: Contracts, { inputs, selector }: Item, given: readonly string[]): Result<Hex, Fault> {
  if (2 * headBytesOf(inputs) > DATA_LENGTH_MAX)
    return err(fault('INVALID_PARAMS', 'its arguments are too long', { hint: 'use quorate contract call' }));
  try {
    const types = inputs.map(input => ({ ...jsonOf(input), name: input.name }));
    const data = encodeArguments(types, given, text => readAddress(contracts, text));
    return ok((selector + data.slice(2)) as Hex);
  } catch (error) {
    if (!(error instanceof FaultError)) throw error;
    return err(fault('INVALID_PARAMS', error.message, { hint: error.hint }));
  }
}

export function* oneView(
  contracts: Contracts,
  contract: Contract,
  signature: string,
  given: readonly string[],
): Coroutine<Result<View, Fault>> {
  const item = (yield* contracts.views(contract)).find(each => each.signature === signature);
  if (item === undefined)
    return err(fault('NOT_FOUND', `the contract has no view ${signature}`, { hint: 'its page lists them' }));
  const data = encoded(contracts, item, given);
  return data.ok ? ok(yield* runView(contracts, contract, item, data.value, DATA_LENGTH_MAX / 2)) : data;
}
