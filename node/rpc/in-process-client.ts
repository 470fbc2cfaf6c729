/**
 * An RPC client for the web pages that this node serves. Its calls give the same answers as those of any other client,
 * and count against the same limits.
 */
import type { KnownTransaction, MethodName } from '../../client/api.ts';
import type { RpcCall } from '../../explorer/page-handler.ts';
import { err, type Fault, ok, type Result } from '../../ledger/types/errors.ts';
import { createGroupScheduler } from '../scheduler.ts';
import { cancelled, fault } from './errors.ts';
import { type Dispatcher, invokeMethod } from './json-rpc.ts';
import { type CallContext, LARGE_BYTES, type Params } from './method.ts';

/** The most memory that a presented transaction takes for each character of its encoding in base64. */
const BYTES_PER_RAW_CHARACTER = 20;

/** Creates a client for one request for a page. `context` is that of the request. */
export function inProcessClient(sharedDispatcher: Dispatcher, context: CallContext): RpcCall {
  const dispatcher = { ...sharedDispatcher, scheduler: createGroupScheduler(sharedDispatcher.scheduler) };

  /** A page keeps all its transactions until it is rendered. */
  function reserve(known: unknown): Result<unknown, Fault> {
    const bytes = BYTES_PER_RAW_CHARACTER * (known as KnownTransaction).raw.length;
    return bytes < LARGE_BYTES || context.tryReserve(bytes)
      ? ok(known)
      : err(fault('BUSY', 'too many large transactions are being shown'));
  }

  async function call(name: MethodName, params: Params): Promise<Result<unknown, Fault>> {
    // A page can take hundreds of calls, which are useless once the reader has left.
    if (context.isCancelled) return err(cancelled());
    const limited = context.charge(1);
    if (limited) return err(limited);
    return invokeMethod(dispatcher.methods.get(name)!, params, dispatcher, context, name === 'tx_get' ? reserve : ok);
  }

  return call as RpcCall;
}
