/** Keeps methods from passing old state off as the present, and gives them the parameter `consistency`. */

import * as v from 'valibot';
import type { MethodFamily } from '../../client/module.ts';
import { CONSISTENCIES, readsLedger, staysTrue, subjectOf } from '../../client/rpc/consistency.ts';
import { err, type Fault, type Result } from '../../ledger/types/errors.ts';
import { scopeFault } from '../../server/auth/scopes.ts';
import { cancelled, fault } from '../../server/errors.ts';
import { note, oneOf } from '../../server/schemas.ts';
import { RETRY_MS, type ReadIndex } from '../read-index/read-index.ts';
import type { Lag } from './lag.ts';
import type { CallContext, Method, Params } from './method.ts';
import type { Awaitable, ChainReader } from './ports.ts';
import { resumeCall } from './work.ts';

/** A method declares it itself if its handler needs the value, or if other parameters follow it. */
export const consistencyParam = v.optional(
  note(
    '`local` allows old state, `current` is the default, and `linearizable` asks a quorum.',
    oneOf(...CONSISTENCIES),
  ),
);

const invalid = (): Fault =>
  fault('INVALID_PARAMS', `parameter consistency is wrong: it must be one of ${CONSISTENCIES.join(', ')}`, {
    data: { parameter: 'consistency' },
  });

const noQuorum = (): Fault =>
  fault('NO_READ_QUORUM', 'this node could not confirm with a quorum of validators that it is up to date', {
    data: { retryAfterMs: RETRY_MS },
  });

/** Separates the value of `consistency`, which has this position, from the other parameters. */
function split(given: Params, position: number): readonly [unknown, Params] {
  if (Array.isArray(given))
    return [given[position] ?? null, given.length === position + 1 ? given.slice(0, -1) : given];
  if (!Object.hasOwn(given, 'consistency')) return [null, given];
  const { consistency, ...others } = given as Record<string, unknown>;
  return [consistency, others];
}

export interface ConsistencyPorts {
  readonly chain: Pick<ChainReader, 'finalHeight'>;
  readonly lag: Lag;
  /** null if no block is ever certain under the engine. */
  readonly readIndex: Pick<ReadIndex, 'confirm'> | null;
}

type Answer = Result<unknown, Fault>;

/** A proof names its own height and time, so it passes for nothing else. */
const STATE_PROOF = 'state_getProof';

/** It is never refused, but says whether the node is current. */
const STATUS = 'chain_getStatus';

const byName = ({ positions }: Method, given: Params): Readonly<Record<string, unknown>> =>
  Array.isArray(given)
    ? Object.fromEntries(positions.map(([name], i) => [name, given[i]]))
    : (given as Record<string, unknown>);

/** Answers on a node that is behind or cut off, if later blocks cannot change the answer or the node catches up. */
async function callLagging(
  method: Method,
  family: MethodFamily | undefined,
  given: Params,
  context: CallContext,
  { chain, lag }: ConsistencyPorts,
): Promise<Answer> {
  const subject = subjectOf(method.name, byName(method, given), family);
  const { finalHeight } = chain;
  if (subject === 'record') {
    const answer = await method.call(given, context);
    if (staysTrue(subject, finalHeight, answer, family)) return answer;
  } else if (subject === 'nothing' || (subject !== 'present' && subject <= finalHeight))
    return method.call(given, context);
  const refusal = scopeFault(context.scopes, method.scope) ?? (await lag.awaitCurrent(context));
  if (refusal !== null) return err(refusal);
  return resumeCall(context, () => (context.isCancelled ? err(cancelled()) : method.call(given, context)));
}

export function withConsistency(method: Method, family: MethodFamily | undefined, ports: ConsistencyPorts): Method {
  const { lag, readIndex } = ports;
  const isChecked = method.name !== STATE_PROOF && subjectOf(method.name, {}, family) !== 'nothing';
  function callCurrent(given: Params, context: CallContext): Awaitable<Answer> {
    if (isChecked && (lag.confirmation() !== null || !lag.isCurrent()))
      return callLagging(method, family, given, context, ports);
    const confirmation = method.name === STATUS ? lag.confirmation() : null;
    if (confirmation === null) return method.call(given, context);
    return confirmation.then(() =>
      resumeCall(context, () => (context.isCancelled ? err(cancelled()) : method.call(given, context))),
    );
  }

  if (!readsLedger(method.name, family)) return { ...method, local: method, call: callCurrent };
  const isDeclared = 'consistency' in method.params.entries;
  const positions = isDeclared ? method.positions : [...method.positions, ['consistency']];
  const position = positions.findIndex(([name]) => name === 'consistency');
  return {
    ...method,
    params: v.strictObject({ ...method.params.entries, consistency: consistencyParam }),
    positions,
    local: method,
    call(given, context) {
      const [consistency, others] = split(given, position);
      const params = isDeclared ? given : others;
      if (consistency === null || consistency === 'current') return callCurrent(params, context);
      const call = () => method.call(params, context);
      if (consistency === 'local' || scopeFault(context.scopes, method.scope)) return call();
      if (consistency !== 'linearizable') return err(invalid());
      if (readIndex === null) return err(fault('NOT_LINEARIZABLE', 'under pow, no node can know the latest block'));
      return readIndex
        .confirm()
        .then(isConfirmed =>
          resumeCall(context, () => (context.isCancelled ? err(cancelled()) : isConfirmed ? call() : err(noQuorum()))),
        );
    },
  };
}
