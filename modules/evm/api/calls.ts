/** Runs contracts for clients, without recording anything. */

import * as v from 'valibot';
import { GAS_LIMITS_RUNS } from '../../../ledger/rules-version.ts';
import { Overlay } from '../../../ledger/state/overlay.ts';
import { rulesVersionOf } from '../../../ledger/system/validators/rules.ts';
import { type Address, isAddress } from '../../../ledger/types/address.ts';
import { err, type Fault, ok, type Result } from '../../../ledger/types/errors.ts';
import type { Height, Millis } from '../../../ledger/types/ids.ts';
import type { Coroutine } from '../../../ledger/types/support/coroutine.ts';
import { type CallContext, type Method, method, resolveVersion, type StateVersion } from '../../../node/module.ts';
import { supplyIndex as indexOfSupply } from '../../supply/indexes/supply-index.ts';
import { bytesOf, hexOf, ZERO_ADDRESS } from '../rules/addresses.ts';
import { execute } from '../rules/execute.ts';
import { type Execution, haltMessage } from '../rules/execution.ts';
import { gasLimitMin, INIT_CODE_BYTES_MAX, TRANSACTION_GAS_MAX } from '../rules/gas.ts';
import { linkAccount } from '../rules/link.ts';
import { errorOutput, revertReasonOf } from '../rules/native/abi.ts';
import type { Message } from '../rules/port.ts';
import { STATE_ERRORS, stateHeightOf } from './accounts.ts';
import { type BlockReference, isTagOfNewest } from './block-views.ts';
import { ethereumFault } from './errors.ts';
import { Lanes } from './lanes.ts';
import type { EvmPorts } from './ports.ts';
import { blockReference, callObject, data, evmFault, lower, quantity, quantityOf } from './schemas.ts';

/** The gas of `eth_call`, which is twice that of geth. */
const CALL_GAS_MAX = 100_000_000;
/** Gas is free, so an estimate is generous: the transaction may meet another state. */
const ESTIMATE_MARGIN = 1.25;

/** A contract can do more in a new second, as the price oracles of exchanges do. */
const NEXT_SECOND_MS = 1_000;

/** A call runs in a final block, or in the next one with a time that lies `delayMs` from now. */
type Moment = { readonly block: BlockReference | undefined } | { readonly delayMs: Millis };

type Trial = Message & { readonly accounts: readonly Address[] };

function messageOf(call: v.InferOutput<typeof callObject>, gasMax: number): Result<Trial, Fault> {
  if (BigInt(call.value ?? 0) !== 0n)
    return err(evmFault('insufficient funds for transfer: this network has no ether'));
  if (call.input && call.data && lower(call.input) !== lower(call.data))
    return err(evmFault('both "data" and "input" are set and not equal', 'give only one of them'));
  const message: Trial = {
    accounts: (call.accounts ?? []).filter(isAddress),
    from: lower(call.from ?? ZERO_ADDRESS),
    to: call.to ? lower(call.to) : null,
    data: bytesOf(lower(call.input ?? call.data ?? '0x')),
    value: 0n,
    gasLimit: Math.min(Number(call.gas ?? 0) || gasMax, gasMax),
    accessList: (call.accessList ?? []).map(each => ({
      address: lower(each.address),
      storageKeys: each.storageKeys.map(lower),
    })),
  };
  if (message.to === null && message.data.length > INIT_CODE_BYTES_MAX)
    return err(evmFault('max initcode size exceeded'));
  const least = gasLimitMin(message);
  return message.gasLimit < least ? err(evmFault(`intrinsic gas too low: at least ${least}`)) : ok(message);
}

/** A halt is presented as a revert with its reason: ethers shows no other. */
function failureOf({ outcome, reason, output }: Execution): Fault {
  if (outcome !== 'reverted')
    return ethereumFault('EXECUTION_REVERTED', haltMessage(reason), {
      hint: `if it has run out of gas, look for an endless loop, or divide the work: a transaction has at most ${TRANSACTION_GAS_MAX}`,
      data: { output: hexOf(errorOutput(reason)) },
    });
  const text = revertReasonOf(output);
  const message = text === null ? 'execution reverted' : `execution reverted: ${text}`;
  return ethereumFault('EXECUTION_REVERTED', message, { data: { output: hexOf(output) } });
}

export function callMethods(ports: EvmPorts): Method[] {
  const { chain, state } = ports;
  const lanes = new Lanes();

  function* stepsOf(
    message: Trial,
    moment: Moment,
    version: StateVersion,
    at: Height,
    stepWeightMax: number,
  ): Coroutine<Execution> {
    const { chainId, now, limits } = chain.status();
    const [height, time] = 'block' in moment ? [at, chain.header(at)!.header.time] : [at + 1, now + moment.delayMs];
    const rulesVersion = rulesVersionOf(version);
    const supplyIndex = at === chain.finalHeight ? state.index(indexOfSupply) : null;
    const overlay = new Overlay(version);
    for (const account of message.accounts) linkAccount(overlay, account);
    // With a limit, the meter weighs what it does in a transaction.
    overlay.meter.startOperations(null, Number.MAX_SAFE_INTEGER);
    const gasLimit = Math.min(message.gasLimit, rulesVersion < GAS_LIMITS_RUNS ? TRANSACTION_GAS_MAX : CALL_GAS_MAX);
    const context = { chainId, state: overlay, height, time, limits, rulesVersion, supplyIndex };
    return yield* execute(context, { ...message, gasLimit }, { stepWeightMax });
  }

  function runOnce(message: Trial, moment: Moment, context: CallContext): Promise<Result<Execution, Fault>> {
    return lanes.run(async stepWeightMax => {
      const wanted = stateHeightOf(ports, 'block' in moment ? moment.block : 'latest');
      const found = wanted.ok ? await resolveVersion(state, wanted.value, context) : wanted;
      return found.ok ? ok(stepsOf(message, moment, found.value.version, found.value.height, stepWeightMax)) : found;
    }, context);
  }

  /** The limit has to suffice at each of the moments. Only a failure at the first is reported. */
  async function estimate(message: Trial, moments: readonly Moment[], context: CallContext) {
    let limit = 0;
    for (const moment of moments) {
      const most = await runOnce(message, moment, context);
      if (!most.ok) return most;
      if (most.value.outcome !== 'success' && moment === moments[0]) return err(failureOf(most.value));
      if (most.value.outcome !== 'success') continue;
      const enough = await limitFor(message, most.value, moment, context);
      if (!enough.ok) return enough;
      limit = Math.max(limit, enough.value);
    }
    return ok(quantityOf(limit));
  }

  async function limitFor(message: Trial, { grossGas }: Execution, moment: Moment, context: CallContext) {
    const least = gasLimitMin(message);
    if (grossGas <= least && message.data.length === 0) return ok(least);
    // Code can need more than it uses: each call keeps a 64th back.
    const first = Math.ceil(Math.max(grossGas, least) * ESTIMATE_MARGIN);
    for (let gasLimit = first; gasLimit < message.gasLimit; gasLimit *= 2) {
      const run = await runOnce({ ...message, gasLimit }, moment, context);
      if (!run.ok) return run;
      if (run.value.outcome === 'success') return ok(gasLimit);
    }
    return ok(message.gasLimit);
  }

  const shared = {
    params: {
      call: callObject,
      block: v.optional(blockReference),
      overrides: v.optional(
        v.pipe(
          v.record(v.string(), v.unknown()),
          v.maxEntries(0),
          v.description('empty: state overrides are not supported'),
        ),
      ),
    },
    errors: ['EXECUTION_REVERTED', ...STATE_ERRORS],
  } as const;

  return [
    method({
      ...shared,
      name: 'eth_call',
      summary: 'Runs a call, and returns its result. Nothing is recorded.',
      notes: [
        'The call sees the number and time of its block. With `pending`, these are what the next block would have now.',
        'It has up to 100,000,000 gas. With a `gas` of 16,777,216 it has the limits of a transaction.',
        'The `data` of `EXECUTION_REVERTED` is what the contract has reverted with, in hex. A halt is an `Error(string)` too, and its message ends with `(halted)`.',
      ],
      result: data,
      async handler({ call, block }, context) {
        const message = messageOf(call, CALL_GAS_MAX);
        const moment = block === 'pending' ? { delayMs: 0 } : { block };
        const run = message.ok ? await runOnce(message.value, moment, context) : message;
        if (!run.ok) return run;
        return run.value.outcome === 'success' ? ok(hexOf(run.value.output)) : err(failureOf(run.value));
      },
    }),
    method({
      ...shared,
      name: 'eth_estimateGas',
      summary: 'Returns a gas limit with which a call succeeds: at least a quarter more than it uses.',
      notes: ['Unless `block` is a number or hash, the limit suffices for the next block, now and a second later.'],
      result: quantity,
      handler({ call, block }, context) {
        const message = messageOf(call, TRANSACTION_GAS_MAX);
        const moments = isTagOfNewest(block) ? [{ delayMs: 0 }, { delayMs: NEXT_SECOND_MS }] : [{ block }];
        return message.ok ? estimate(message.value, moments, context) : message;
      },
    }),
  ];
}
