import type { Failure, ModuleClient, RecordedOutcome } from '../../../client/module.ts';
import { bytesOf } from '../rules/addresses.ts';
import { revertReasonOf } from '../rules/native/abi.ts';
import type { Hex } from '../rules/port.ts';
import { ethereumMethods } from './ethereum-methods.ts';

/** `Panic(uint256)`, with which Solidity's own checks revert. */
const PANIC = /^0x4e487b710{62}([\da-f]{2})$/;

/** Custom errors need the contract's ABI, so they stay in hex. */
function reverted(output: string): Failure {
  const panic = PANIC.exec(output)?.[1];
  const reason = panic === undefined ? revertReasonOf(bytesOf(output as Hex)) : `Panic(0x${panic})`;
  return { code: 'REVERTED', concerns: output, ...(reason && { reason }) };
}

/** The ledger records a failed Ethereum transaction as a success, so that its nonce is used. */
export function failureIn({ code, concerns, events: [first] }: RecordedOutcome): Failure | null {
  if (code === 'REVERTED') return reverted(concerns);
  if (code === 'HALTED' && concerns !== '') return { code, concerns, reason: concerns };
  if (first?.kind !== 'evm.executed') return null;
  const { outcome, output = '0x' } = first.attributes;
  if (outcome === 'success') return null;
  if (outcome === 'reverted') return reverted(output);
  const reason = revertReasonOf(bytesOf(output as Hex));
  return { code: outcome === 'halted' ? 'HALTED' : 'TOO_MUCH_WORK', concerns: reason ?? '', ...(reason && { reason }) };
}

export const evmClient: ModuleClient = { methodFamily: ethereumMethods, failureIn };
