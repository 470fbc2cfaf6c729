import type { CallOptions, Rpc } from '../../../client/rpc/rpc.ts';
import { fromJson, Mismatch, toJson } from '../../../ledger/module/json.ts';
import { err, type Fault, ok, type Result } from '../../../ledger/types/errors.ts';
import { shapeOf } from '../../../ledger/types/shape.ts';
import type { Query } from './definitions.ts';

/** Asks a node a query of an installed module, with its types. Returns the faults of `module_query`, and BAD_ANSWER. */
export async function runQuery<P, R>(
  rpc: Rpc,
  { name, params, result }: Query<P, R>,
  given: NoInfer<P>,
  options?: CallOptions,
): Promise<Result<R, Fault>> {
  const answer = await rpc.call('module_query', { query: name, params: toJson(shapeOf(params), given) }, options);
  if (!answer.ok) return answer;
  try {
    return ok(fromJson(shapeOf(result), answer.value.result) as R);
  } catch (error) {
    if (!(error instanceof Mismatch)) throw error;
    return err({
      code: 'BAD_ANSWER',
      message: `the result of ${name} is not as this program declares it: ${error.message}`,
      hint: 'build the program with the version of the module that the network runs: see quorate module list',
    });
  }
}
