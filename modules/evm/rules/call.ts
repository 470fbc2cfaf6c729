import { type Context, done, type Outcome, operation, refuse, weightSoFar } from '../../../ledger/module/operation.ts';
import {
  CALLS_GET_THEIR_GAS,
  EVM_SINCE,
  GAS_LIMITS_RUNS,
  LAST_NONCE_REFUSED,
  PARAMETERS_SINCE,
} from '../../../ledger/rules-version.ts';
import { evmAddressOf } from '../../../ledger/system/members/alias.ts';
import { parametersUnder } from '../../../ledger/system/validators/parameters.ts';
import { bigUint, bytes, option, struct } from '../../../ledger/types/codec.ts';
import { runToCompletion } from '../../../ledger/types/support/coroutine.ts';
import { TRANSACTION_BYTES_MAX } from '../../../ledger/types/transaction.ts';
import { evmAddress } from './addresses.ts';
import { emitExecution, outputText } from './events.ts';
import { execute, FREE_WEIGHT, runWeightMax } from './execute.ts';
import { GAS_PER_WEIGHT, gasLimitMin } from './gas.ts';
import { linkAccount } from './link.ts';
import { type Message, NO_GAS_LEFT, NO_NONCE_LEFT, NO_WORK_LEFT, NONCE_MAX } from './port.ts';
import { evmAccounts, senders } from './state.ts';
import { hasCode } from './world.ts';

/** What the operations before a call may weigh without taking anything from it. */
const SPARE_WEIGHT = 30_000;

interface Budget {
  readonly gasLimit: number;
  readonly freeWeight?: number;
  readonly weightMax?: number;
}

/** The calls of a transaction share one budget, from which `taken` is gone. */
function budgetOf(taken: number, gasMax: number, rulesVersion: number): Budget {
  if (rulesVersion >= CALLS_GET_THEIR_GAS)
    return { gasLimit: gasMax, weightMax: Math.max(0, runWeightMax(gasMax) - taken) };
  const freeWeight = FREE_WEIGHT - taken;
  return { gasLimit: gasMax + Math.min(0, freeWeight) * GAS_PER_WEIGHT, freeWeight: Math.max(0, freeWeight) };
}

export type Call = Pick<Message, 'to' | 'data' | 'value'>;

function applyCall(context: Context, { to, data, value }: Call): Outcome {
  const { state, sender, transaction, rulesVersion } = context;
  const from = evmAddressOf(sender.address);
  // A manager could give itself the right.
  const mayDeploy = () => sender.roles.includes('manage') || senders.get(state, from)?.mayDeploy;
  if (to === null && !mayDeploy()) return refuse('MAY_NOT_DEPLOY', from);
  if (to !== null && !hasCode(state, rulesVersion, to)) return refuse('UNKNOWN_CONTRACT', to);
  // Nobody may act for a contract (EIP-3607), even with keys whose hash ends like its address.
  const account = evmAccounts.get(state, from);
  if (account?.codeHash) return refuse('HALTED');
  if (rulesVersion >= LAST_NONCE_REFUSED && account?.nonce === NONCE_MAX) return refuse('HALTED', NO_NONCE_LEFT);
  linkAccount(context, sender.address);
  const isVersion6 = rulesVersion < GAS_LIMITS_RUNS;
  const { gasMax } = parametersUnder(state, rulesVersion);
  const taken = isVersion6 ? 0 : Math.max(0, weightSoFar(context) - SPARE_WEIGHT);
  const { gasLimit, ...limits } = budgetOf(taken, gasMax, rulesVersion);
  const message: Message = { from, to, data, value, gasLimit, accessList: [] };
  if (!isVersion6 && gasLimit < gasLimitMin(message)) return refuse('TOO_MUCH_WORK');
  const run = runToCompletion(execute(context, message, limits));
  if (run.outcome === 'reverted') return refuse('REVERTED', outputText(run));
  const isStarved = taken > 0 && run.reason.startsWith(rulesVersion < CALLS_GET_THEIR_GAS ? NO_GAS_LEFT : NO_WORK_LEFT);
  if (run.outcome === 'overworked' || isStarved) return refuse('TOO_MUCH_WORK');
  if (run.outcome === 'halted') return refuse('HALTED', isVersion6 ? '' : run.reason);
  emitExecution(context, `0x${transaction}`, message, run);
  return done;
}

const fields = { to: option(evmAddress), data: bytes(TRANSACTION_BYTES_MAX) };
const traits = {
  boundsItsWrites: true,
  weighsItsEvents: true,
  isTraceable: true,
  refusals: ['MAY_NOT_DEPLOY', 'UNKNOWN_CONTRACT', 'REVERTED', 'HALTED', 'TOO_MUCH_WORK'],
} as const;

/** Calls a contract as the sender's account, or with `to` null deploys one. If that fails, so does the transaction. */
export const call = operation({
  ...traits,
  kind: 'evm.call',
  since: EVM_SINCE,
  schema: struct(fields),
  apply: (context, { to, data }) => applyCall(context, { to, data, value: 0n }),
});

/** The same with an amount of the network's ether. */
export const callWithValue = operation({
  ...traits,
  kind: 'evm.callWithValue',
  since: PARAMETERS_SINCE,
  schema: struct({ ...fields, value: bigUint(16) }),
  apply: applyCall,
});
