/** The gateway's calls of nodes, and how recent their answers have to be. */
import * as v from 'valibot';
import type { Nodes } from '../../cli/ledger/nodes.ts';
import type { ChainStatus, MethodName, Methods } from '../../client/api.ts';
import type { AskNode } from '../../client/module-tables.ts';
import { CONSISTENCIES, type Consistency } from '../../client/rpc/consistency.ts';
import { type Rpc, readingLocally } from '../../client/rpc/rpc.ts';
import { type Fault, type Result, unwrap } from '../../ledger/types/errors.ts';
import { heightNumber, note, oneOf } from '../../server/schemas.ts';

export interface Recency {
  readonly consistency?: Consistency | undefined;
  readonly minHeight?: number | undefined;
}

export const recencyParams = {
  consistency: v.optional(
    note(
      'By default `linearizable`: the answer covers all that was final when the request arrived. `current` is faster, ' +
        'and can miss the newest blocks. Both fail while the nodes have no quorum. `local` allows state of any age.',
      oneOf(...CONSISTENCIES),
    ),
  ),
  minHeight: v.optional(note('The answer must cover this block, such as that of a receipt.', heightNumber)),
};

export interface Ledger {
  readonly rpc: Rpc;
  /** At most a second old. Throws if no node answers. */
  status(): Promise<ChainStatus>;
  /** Unless `recency` says otherwise, it covers the writes that any gateway has reported. */
  read<M extends MethodName>(
    method: M,
    params: Methods[M]['params'],
    recency: Recency,
  ): Promise<Result<Methods[M]['result'], Fault>>;
  /** `read` with the default recency. Declarations of modules are remembered for this function. */
  readonly ask: AskNode;
  /** For several calls in a row: returns a client that takes no answer older than `read` would. */
  catchUp(recency: Recency): Promise<Rpc>;
}

const STATUS_AGE_MS_MAX = 1_000;

/** What the gateway has seen for other callers must not keep this one from a node that is behind. */
function readingOldState(rpc: Rpc, { minHeight = 0 }: Recency): Rpc {
  const local = readingLocally(rpc);
  return {
    call: (method, params, options) => local.call(method, params, { minHeight, ...options, mayGoBack: true }),
    callMany: (method, params, options) => local.callMany(method, params, { minHeight, ...options, mayGoBack: true }),
  };
}

export function createLedger({ rpc }: Nodes): Ledger {
  let usual: Consistency = 'linearizable';
  let latest: Promise<ChainStatus> | null = null;
  let expiresAt = 0;

  function status(): Promise<ChainStatus> {
    if (latest !== null && performance.now() < expiresAt) return latest;
    expiresAt = Number.POSITIVE_INFINITY;
    latest = rpc.call('chain_getStatus', {}).then(answer => {
      expiresAt = performance.now() + (answer.ok ? STATUS_AGE_MS_MAX : 0);
      return unwrap(answer);
    });
    return latest;
  }

  const read: Ledger['read'] = async (method, params, recency) => {
    const { consistency = usual, minHeight = 0 } = recency;
    const answer = await rpc.call(
      method,
      { ...params, consistency },
      { minHeight, mayGoBack: consistency === 'local' },
    );
    if (answer.ok || answer.error.code !== 'NOT_LINEARIZABLE' || recency.consistency !== undefined) return answer;
    // Under proof of work, there is no quorum to ask.
    usual = 'current';
    return read(method, params, { ...recency, consistency: usual });
  };

  async function catchUp(recency: Recency): Promise<Rpc> {
    unwrap(await read('chain_getStatus', {}, recency));
    return recency.consistency === 'local' ? readingOldState(rpc, recency) : rpc;
  }
  return { rpc, status, read, ask: (method, params) => read(method, params, {}), catchUp };
}
