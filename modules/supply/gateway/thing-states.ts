import type { Rpc } from '../../../client/rpc/rpc.ts';
import { FaultError } from '../../../ledger/types/errors.ts';

/** Answers about something that is not recorded, and about what is no id of a thing, such as the hash of an event. */
const STATELESS: readonly string[] = ['NOT_FOUND', 'BAD_ID'];

/** Returns what is recorded about each thing, as a text that changes when the thing moves or some of it is added. */
export async function thingStates(rpc: Rpc, things: readonly string[]): Promise<readonly string[]> {
  const params = things.map(epc => ({ epc }));
  return (await rpc.callMany('supply_getItem', params)).map(answer => {
    if (answer.ok) return JSON.stringify(answer.value);
    if (STATELESS.includes(answer.error.code)) return answer.error.code;
    throw new FaultError(answer.error);
  });
}
