import { done, operation, refuse } from '../../../ledger/module/operation.ts';
import { EVM_SINCE } from '../../../ledger/rules-version.ts';
import { bytes, option, struct } from '../../../ledger/types/codec.ts';
import { TRANSACTION_BYTES_MAX } from '../../../ledger/types/transaction.ts';
import { evmAddress, evmAddressOf } from './addresses.ts';
import { emitExecution, outputText } from './events.ts';
import { execute } from './execute.ts';
import { TRANSACTION_GAS_MAX } from './gas.ts';
import { linkAccount } from './link.ts';
import type { Message } from './port.ts';
import { evmAccounts, senders } from './state.ts';
import { hasCode } from './world.ts';

/** Calls a contract as the sender's account, or with `to` null deploys one. If that fails, so does the transaction. */
export const call = operation({
  kind: 'evm.call',
  since: EVM_SINCE,
  boundsItsWrites: true,
  schema: struct({ to: option(evmAddress), data: bytes(TRANSACTION_BYTES_MAX) }),
  refusals: ['MAY_NOT_DEPLOY', 'UNKNOWN_CONTRACT', 'REVERTED', 'HALTED', 'TOO_MUCH_WORK'],
  apply(context, { to, data }) {
    const { state, sender, transaction } = context;
    const from = evmAddressOf(sender.address);
    // A manager could give itself the right.
    const mayDeploy = () => sender.roles.includes('manage') || senders.get(state, from)?.mayDeploy;
    if (to === null && !mayDeploy()) return refuse('MAY_NOT_DEPLOY', from);
    if (to !== null && !hasCode(state, to)) return refuse('UNKNOWN_CONTRACT', to);
    // Nobody may act for a contract (EIP-3607), even with keys whose hash ends like its address.
    if (evmAccounts.get(state, from)?.codeHash) return refuse('HALTED');
    linkAccount(state, sender.address);
    const message: Message = { from, to, data, value: 0n, gasLimit: TRANSACTION_GAS_MAX, accessList: [] };
    const run = execute(context, message);
    if (run.outcome === 'reverted') return refuse('REVERTED', outputText(run));
    if (run.outcome !== 'success') return refuse(run.outcome === 'halted' ? 'HALTED' : 'TOO_MUCH_WORK');
    emitExecution(context, `0x${transaction}`, message, run);
    return done;
  },
});
