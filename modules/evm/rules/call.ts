import { done, operation, refuse, weightSoFar } from '../../../ledger/module/operation.ts';
import { EVM_SINCE, GAS_LIMITS_RUNS } from '../../../ledger/rules-version.ts';
import { evmAddressOf } from '../../../ledger/system/members/alias.ts';
import { bytes, option, struct } from '../../../ledger/types/codec.ts';
import { runToCompletion } from '../../../ledger/types/support/coroutine.ts';
import { TRANSACTION_BYTES_MAX } from '../../../ledger/types/transaction.ts';
import { evmAddress } from './addresses.ts';
import { emitExecution, outputText } from './events.ts';
import { execute, FREE_WEIGHT } from './execute.ts';
import { GAS_PER_WEIGHT, gasLimitMin, TRANSACTION_GAS_MAX } from './gas.ts';
import { linkAccount } from './link.ts';
import { type Message, NO_GAS_LEFT } from './port.ts';
import { evmAccounts, senders } from './state.ts';
import { hasCode } from './world.ts';

/** What the operations before a call may weigh without taking anything from it. */
const SPARE_WEIGHT = 30_000;

/** The calls of a transaction share one budget: a run cannot be stopped when the transaction reaches its limit. */
function budgetAfter(weight: number): { readonly gasLimit: number; readonly freeWeight: number } {
  const freeWeight = FREE_WEIGHT - Math.max(0, weight - SPARE_WEIGHT);
  return {
    gasLimit: TRANSACTION_GAS_MAX + Math.min(0, freeWeight) * GAS_PER_WEIGHT,
    freeWeight: Math.max(0, freeWeight),
  };
}

/** Calls a contract as the sender's account, or with `to` null deploys one. If that fails, so does the transaction. */
export const call = operation({
  kind: 'evm.call',
  since: EVM_SINCE,
  boundsItsWrites: true,
  weighsItsEvents: true,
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
    const isVersion6 = context.rulesVersion < GAS_LIMITS_RUNS;
    const { gasLimit, freeWeight } = budgetAfter(isVersion6 ? 0 : weightSoFar(context));
    const message: Message = { from, to, data, value: 0n, gasLimit, accessList: [] };
    if (!isVersion6 && gasLimit < gasLimitMin(message)) return refuse('TOO_MUCH_WORK');
    const run = runToCompletion(execute(context, message, { freeWeight }));
    if (run.outcome === 'reverted') return refuse('REVERTED', outputText(run));
    const isStarved = freeWeight < FREE_WEIGHT && run.reason.startsWith(NO_GAS_LEFT);
    if (run.outcome === 'overworked' || isStarved) return refuse('TOO_MUCH_WORK');
    if (run.outcome === 'halted') return refuse('HALTED', isVersion6 ? '' : run.reason);
    emitExecution(context, `0x${transaction}`, message, run);
    return done;
  },
});
