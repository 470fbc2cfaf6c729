/**
 * An RPC client for the web pages that this node serves. Its calls give the same answers as those of any other client,
 * and count against the same limits.
 */
import type { KnownTransaction, MethodName } from '../../../client/api.ts';
import type { RpcCall } from '../../../explorer/page-handler.ts';
import { err, type Fault, ok, type Result } from '../../../ledger/types/errors.ts';
import { fault } from '../../../server/errors.ts';
import { createGroup } from '../../../server/scheduling/scheduler.ts';
import { type Dispatcher, invokeMethod } from '../json-rpc.ts';
import { type CallContext, createReservation, type Params } from '../method.ts';

/** The most memory that a presented transaction takes for each character of its encoding in base64. */
const BYTES_PER_RAW_CHARACTER = 20;

/** A new one each time, so that it is collected together with what waits for it. */
const never = (): Promise<never> => new Promise(() => {});

/**
 * Creates a client for one request for a page. `context` is that of the request. Once that is cancelled, calls never
 * return: a page would take a fault for missing data, and go on to render the rest for nobody.
 */
export function inProcessClient(sharedDispatcher: Dispatcher, context: CallContext): RpcCall {
  const dispatcher = { ...sharedDispatcher, slices: createGroup(sharedDispatcher.slices) };
  const reserve = createReservation(context);
  let pendingCalls = 0;
  /** Of the transactions that were fetched together. A download keeps no others, however many it reads in all. */
  let transactionBytes = 0;

  function keep(known: unknown): Result<unknown, Fault> {
    transactionBytes += BYTES_PER_RAW_CHARACTER * (known as KnownTransaction).raw.length;
    return reserve(transactionBytes) ? ok(known) : err(fault('BUSY', 'too many large transactions are being shown'));
  }

  async function call(name: MethodName, params: Params): Promise<Result<unknown, Fault>> {
    if (context.isCancelled) return never();
    const limited = context.charge(1);
    if (limited) return err(limited);
    if (pendingCalls++ === 0) transactionBytes = 0;
    const method = dispatcher.methods.get(name)!;
    // Each page says so itself if this node is not up to date.
    const answer = await invokeMethod(
      method.local ?? method,
      params,
      dispatcher,
      context,
      name === 'tx_get' ? keep : ok,
    );
    pendingCalls--;
    return context.isCancelled ? never() : answer;
  }

  return call as RpcCall;
}
