/** Proofs of logs and of storage slots: the command that writes them, and what `quorate verify` shows. */

import { type Command, Option } from 'commander';
import {
  contextOf,
  type ModuleCli,
  matching,
  type ProvableEntry,
  usageError,
  writeProof,
  writeStateProof,
} from '../../../cli/module.ts';
import type { EvmReceipt } from '../../../client/api.ts';
import { FaultError, unwrap } from '../../../ledger/types/errors.ts';
import type { TransactionId } from '../../../ledger/types/ids.ts';
import { runIn } from '../rules/events.ts';
import { wordOf } from '../rules/native/abi.ts';
import { slots } from '../rules/state.ts';
import { readAddress } from './addresses.ts';
import { readArtifact } from './artifact.ts';

/** The id that an Ethereum transaction has on the ledger. Throws NOT_FOUND for the one that reports payments. */
export function recordedIdOf({ quorateTransaction, transactionHash }: EvmReceipt): TransactionId {
  if (!/^0+$/.test(quorateTransaction)) return quorateTransaction;
  throw new FaultError({
    code: 'NOT_FOUND',
    message: `${transactionHash} only reports the payments of its block, and is no transaction of the ledger`,
    hint: 'give the quorateTransaction of one of its logs',
  });
}

function parseSlot(text: string): bigint {
  if (/^(\d{1,78}|0x[\da-f]{1,64})$/i.test(text) && BigInt(text) >> 256n === 0n) return BigInt(text);
  throw usageError(`${text} is not a slot`, 'give its number, in decimal or with 0x');
}

export function registerProof(contract: Command): void {
  contract
    .command('proof <hash-or-address>')
    .description('write a proof of the logs of a transaction, or of a slot of a contract, for quorate verify')
    .option('--slot <number>', 'with an address: the slot of its storage', parseSlot)
    .requiredOption('--out <file>', 'the file to write')
    .addHelpText('after', `\nExample:\n  quorate contract proof 0x${'5a'.repeat(20)} --slot 0 --out slot.proof`)
    .action(async (text: string, { slot, out }: { slot?: bigint; out: string }, command: Command) => {
      const context = contextOf(command);
      const { rpc, output } = context;
      if (slot !== undefined)
        return writeStateProof(context, out, slots.path((await readAddress(context, text))[0], wordOf(slot)));
      const digits = /^(?:0x)?([\da-f]{64})$/i.exec(text)?.[1];
      if (!digits) throw usageError(`${text} is not the hash of a transaction`, 'for a contract, add --slot');
      const receipt = unwrap(await rpc.call('eth_getTransactionReceipt', { hash: `0x${digits}` }));
      if (receipt === null)
        throw new FaultError({
          code: 'NOT_FOUND',
          message: `no final transaction ${text} has run a contract`,
          hint: 'check the hash, or ask a node that has older blocks',
        });
      writeProof(output, out, unwrap(await rpc.call('tx_getProof', { id: recordedIdOf(receipt) })));
    });
}

export const provableSlot: ProvableEntry = {
  entry: slots as ProvableEntry['entry'],
  parts: {
    contract: matching(part => /^0x[\da-f]{40}$/.test(part)),
    slot: matching(part => /^0x[\da-f]{64}$/.test(part)),
  },
  command: 'quorate contract proof',
  describe(stored) {
    const value = slots.get({ get: () => stored }, '0x', '0x') ?? 0n;
    return { present: stored !== null, value: wordOf(value), number: String(value) };
  },
};

export const verifyRun: NonNullable<ModuleCli['verify']> = {
  options: () => [
    new Option('--abi <file>', 'the source, artifact or ABI with which to decode the logs of a contract'),
  ],
  async run({ claim }, options) {
    const run = claim.type === 'transaction' ? runIn(claim.receipt.events) : null;
    if (run === null) return {};
    const { decodeLog } = await import('./abi.ts');
    const abi = options.abi === undefined ? [] : readArtifact(options.abi).abi;
    const { hash, from, to, created, logs } = run;
    return { contract: { hash, from, ...(to ? { to } : { created }), logs: logs.map(log => decodeLog(abi, log)) } };
  },
};
