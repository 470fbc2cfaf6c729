/** A test ledger on which accounts and Ethereum keys call contracts. */
import { type Abi, decodeFunctionResult, encodeFunctionData, type TransactionSerializable } from 'viem';
import { privateKeyToAccount } from 'viem/accounts';
import { loadInterpreter } from '#evm';
import type { IdentifiedTransaction, Operation } from '../../../../ledger/types/transaction.ts';
import { envelopeOf } from '../../../../modules/evm/client/envelope.ts';
import { bytesOf, numericChainId } from '../../../../modules/evm/rules/addresses.ts';
import { allow } from '../../../../modules/evm/rules/allow.ts';
import { call } from '../../../../modules/evm/rules/call.ts';
import { runIn } from '../../../../modules/evm/rules/events.ts';
import type { Hex } from '../../../../modules/evm/rules/port.ts';
import {
  alice,
  applyTransactions,
  CHAIN_ID,
  createTestLedger,
  GENESIS_TIME,
  member,
  op,
  type TestAccount,
  transaction,
  verdict,
} from '../../../unit/ledger/fixtures.ts';

await loadInterpreter();

export const signer = privateKeyToAccount(`0x${'11'.repeat(32)}`);
export const SIGNER = signer.address.toLowerCase() as Hex;

export const dataOf = (abi: Abi, functionName: string, ...args: unknown[]) =>
  encodeFunctionData({ abi, functionName, args });
export const calling = (to: Hex | null, data: Hex): Operation => op(call, { to, data: bytesOf(data) });
export const allowing = (address: Hex, id = 'org0', mayDeploy = true) =>
  op(allow, { address, member: member(id), mayDeploy });

export function createEvmLedger(rulesVersion?: number) {
  const { rules, start } = createTestLedger(undefined, rulesVersion);
  const ledger = {
    rules,
    state: start,
    /** All that blocks have written, also those that were deleted since. */
    keys: new Set<string>(),
    /** Executes a block, and returns the result of its last transaction. Throws if the block is invalid. */
    block(...transactions: IdentifiedTransaction[]) {
      const { state, receipts, executed } = applyTransactions(
        rules,
        ledger.state,
        transactions,
        ledger.state.header.time + 100,
      );
      ledger.state = state;
      for (const key of executed.changes.keys()) ledger.keys.add(key);
      const receipt = receipts.at(-1)!;
      return { receipt, verdict: verdict(receipt), run: runIn(receipt.events)! };
    },
    send: (sender: TestAccount, ...operations: Operation[]) => ledger.block(transaction(sender, operations)),
    deploy: (code: Hex, sender = alice) => ledger.send(sender, calling(null, code)).run.created!,
    read(to: Hex, abi: Abi, functionName: string, ...args: unknown[]) {
      const { run, verdict } = ledger.send(alice, calling(to, dataOf(abi, functionName, ...args)));
      return run ? decodeFunctionResult({ abi, functionName, data: run.output }) : verdict;
    },
    async envelope(fields: Partial<TransactionSerializable>) {
      const fees = fields.type === undefined ? { type: 'eip1559' } : { gasPrice: 7n };
      const given = { chainId: numericChainId(CHAIN_ID), nonce: 0, gas: 2n ** 24n, ...fees, ...fields };
      const raw = await signer.signTransaction(given as TransactionSerializable);
      return envelopeOf({ chainId: CHAIN_ID, limits: rules.limits, now: GENESIS_TIME }, SIGNER, bytesOf(raw));
    },
  };
  return ledger;
}
