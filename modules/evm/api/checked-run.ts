/** Runs a message for the API. Version 6 of the rules misses recalls, so a node checks its answers against its index. */
import type { Coroutine } from '../../../ledger/types/support/coroutine.ts';
import { indexLookups } from '../../supply/queries/index-lookups.ts';
import type { Reader } from '../../supply/rules/recall/reader.ts';
import { searchRecalls } from '../../supply/rules/recall/recall-verdict.ts';
import { execute as executeUnchecked } from '../rules/execute.ts';
import type { Execution } from '../rules/execution.ts';
import type { NativeContext } from '../rules/native/abi.ts';
import type { Message, RunOptions } from '../rules/port.ts';

/** `supplyIndex` is null if the index is of another state, and missing for a run that a block has recorded. */
export function execute(
  { supplyIndex, ...context }: NativeContext & { readonly supplyIndex?: Reader | null },
  message: Message,
  options?: Partial<RunOptions>,
): Coroutine<Execution> {
  if (supplyIndex === undefined) return executeUnchecked(context, message, options);
  const isRightAnswer: NativeContext['isRightAnswer'] = (answer, uri, member, weigh) =>
    supplyIndex !== null && searchRecalls(indexLookups(supplyIndex), weigh, uri, member) === answer;
  return executeUnchecked({ ...context, isRightAnswer }, message, options);
}
