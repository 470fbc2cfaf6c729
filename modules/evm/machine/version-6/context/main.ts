/** The script that runs in the machine's own context. See ../run.ts. */
import { EVMError } from '@ethereumjs/evm';
import { bigIntToBytes, bytesToHex, createAddressFromString, setLengthLeft } from '@ethereumjs/util';
import type { Recover } from '../../../../../ledger/crypto/recovery.ts';
import type { Environment, Message, MeteredWorld, RunResult } from '../../../rules/port.ts';
import { MeteredEvm, nativeLogs } from './metered-evm.ts';

export interface Job {
  readonly world: MeteredWorld;
  readonly environment: Environment;
  readonly message: Message;
  readonly gas: number;
  readonly recover: Recover;
  /** The machine sets one of these. */
  run?: RunResult;
  error?: unknown;
}

/** Creating one takes milliseconds. It is kept only after a run that has ended normally. */
let idle: { readonly key: string; readonly evm: MeteredEvm } | null = null;

function warmUp(
  { journal, precompiles }: MeteredEvm,
  { coinbase }: Environment,
  { from, to, accessList }: Message,
): void {
  for (const address of [...precompiles.keys(), from, to ?? from, coinbase]) journal.addAlwaysWarmAddress(address);
  for (const { address, storageKeys } of accessList) {
    journal.addAlwaysWarmAddress(address);
    for (const slot of storageKeys) journal.addAlwaysWarmSlot(address, slot);
  }
}

async function run({ world, environment, message, gas, recover }: Job): Promise<RunResult> {
  const { fork, chainId, number, timestamp, gasLimit, gasPrice, baseFee, coinbase, prevRandao } = environment;
  const key = `${fork} ${chainId}`;
  const evm = idle?.key === key ? idle.evm : new MeteredEvm(environment, recover);
  idle = null;
  evm.begin(world);
  warmUp(evm, environment, message);
  const header = {
    number,
    timestamp,
    gasLimit,
    difficulty: 0n,
    baseFeePerGas: baseFee,
    coinbase: createAddressFromString(coinbase),
    prevRandao: setLengthLeft(bigIntToBytes(prevRandao), 32),
    getBlobGasPrice: () => 1n,
  };
  const { execResult, createdAddress } = await evm.runCall({
    block: { header },
    caller: createAddressFromString(message.from),
    ...(message.to !== null && { to: createAddressFromString(message.to) }),
    data: new Uint8Array(message.data),
    value: message.value,
    gasLimit: BigInt(gas),
    gasPrice,
  });
  const { exceptionError, selfdestruct, createdAddresses, logs = [] } = execResult;
  for (const address of selfdestruct?.keys() ?? [])
    if (createdAddresses?.has(address)) await evm.journal.deleteAccount(createAddressFromString(address));
  await evm.journal.cleanup();
  evm.count(0, 0);
  idle = { key, evm };
  const reason = exceptionError?.error ?? '';
  return {
    outcome: reason === '' ? 'success' : reason === EVMError.errorMessages.REVERT ? 'reverted' : 'halted',
    reason,
    gasUsed: Number(execResult.executionGasUsed),
    gasRefund: Number(execResult.gasRefund ?? 0n),
    output: execResult.returnValue,
    created: reason === '' ? (createdAddress?.toString() ?? null) : null,
    logs: logs.map(
      log => nativeLogs.get(log) ?? { address: bytesToHex(log[0]), topics: log[1].map(bytesToHex), data: log[2] },
    ),
  };
}

Object.assign(globalThis, {
  start: (job: Job): void =>
    void run(job).then(
      result => Object.assign(job, { run: result }),
      error => Object.assign(job, { error }),
    ),
});
