/** Makes a call of a contract from the name of a function and its arguments as text, and tries it out. */
import type { Rpc } from '../../../client/rpc/rpc.ts';
import { operationOf } from '../../../client/transactions/transaction.ts';
import type { Address } from '../../../ledger/types/address.ts';
import { FaultError, unwrap } from '../../../ledger/types/errors.ts';
import type { Operation } from '../../../ledger/types/transaction.ts';
import { haltMessage, revertReasonOf } from '../queries/runs.ts';
import { bytesOf, LEDGER_ADDRESS, tokenAt } from '../rules/addresses.ts';
import { call, callWithValue } from '../rules/call.ts';
import type { Hex } from '../rules/port.ts';
import type { Items } from './abi.ts';
import { type AddressBook, readAddress, withAddresses } from './addresses.ts';
import { ownArtifact, readArtifact } from './artifact.ts';

export interface AbiOptions {
  readonly abi?: string;
  readonly contract?: string;
  readonly value?: bigint;
  readonly offline?: unknown;
  /** How to get an ABI, for a caller that has no `--abi`. */
  readonly abiHint?: string;
}

export interface Invocation {
  readonly abi: Items;
  readonly to: Hex | null;
  readonly data: Hex;
  readonly value: bigint;
  /** Those among the arguments. */
  readonly accounts: readonly Address[];
  decodeResult?(output: Hex): unknown;
}

/** Returns the ABI of a deployed contract, as far as a node knows it. It need not be well-formed. */
export type FindAbi = (rpc: Rpc, address: Hex) => Promise<Items>;

export async function functionCall(
  context: AddressBook,
  at: string,
  name: string,
  given: readonly string[],
  options: AbiOptions,
  findAbi: FindAbi | undefined,
): Promise<Invocation> {
  const { decodeResult, ERC20, encodeCall, findFunction, wellFormed } = await import('./abi.ts');
  const [to] = await readAddress(context, at);
  const builtIn = to === LEDGER_ADDRESS ? ownArtifact('ILedger').abi : tokenAt(to) === null ? null : ERC20;
  const ofFile = options.abi === undefined ? null : readArtifact(options.abi, options.contract).abi;
  // A signature is enough to sign without a node. Results, errors and events need the ABI.
  const needsNoNode = options.offline !== undefined && name.includes('(');
  const abi = ofFile ?? builtIn ?? (needsNoNode || !findAbi ? [] : wellFormed(await findAbi(context.rpc, to)));
  const item = findFunction(abi, name, given.length, options.abiHint);
  const [data, accounts] = await withAddresses(context, read => encodeCall(item, given, read));
  return { abi, to, data, value: options.value ?? 0n, accounts, decodeResult: output => decodeResult(item, output) };
}

/** Returns the output of a run that is not recorded. Throws REVERTED with the decoded error, or HALTED. */
export async function tryOut(
  context: AddressBook,
  { abi, to, data, value, accounts }: Invocation,
  caller?: string,
  gas?: Hex,
): Promise<Hex> {
  const { rpc } = context;
  const [from, own] = caller === undefined ? [null, []] : await readAddress(context, caller);
  if (to !== null && unwrap(await rpc.call('evm_getAddress', { address: to })).codeBytes === 0)
    throw new FaultError({
      code: 'UNKNOWN_CONTRACT',
      message: `there is no ${tokenAt(to) === null ? `contract at ${to}` : `token ${tokenAt(to)}`}`,
      hint: 'check the address, and that --rpc names the right network',
    });
  const trial = { from, to, data, value: `0x${value.toString(16)}`, gas: gas ?? null, accounts: [...own, ...accounts] };
  const result = await rpc.call('eth_call', { call: trial, block: 'pending' });
  if (result.ok || result.error.code !== 'EXECUTION_REVERTED') return unwrap(result) as Hex;
  const { revertText } = await import('./abi.ts');
  const output = result.error.data!.output as Hex;
  const reason = revertReasonOf(bytesOf(output));
  if (reason !== null && result.error.message === haltMessage(reason))
    throw new FaultError({
      code: 'HALTED',
      message: `the contract halts: ${reason}`,
      hint: 'if it needs too much gas or work, look for an endless loop, divide it, or vote for a higher contracts.gasMax',
    });
  throw new FaultError({
    code: 'REVERTED',
    message: `the contract reverts with ${revertText(abi, output)}`,
    hint:
      output === '0x' ? 'check the function, and that no index is out of range; nothing was sent' : 'nothing was sent',
    data: { output },
  });
}

export function callOperation({ to, data, value }: Invocation): Operation {
  const fields = { to, data: bytesOf(data.toLowerCase() as Hex) };
  return value === 0n ? operationOf(call, fields) : operationOf(callWithValue, { ...fields, value });
}
