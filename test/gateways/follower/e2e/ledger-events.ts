import { MODULES } from '../../../../app/rules.ts';
import type { Rpc } from '../../../../client/rpc/rpc.ts';
import { eventsFrom } from '../../../../gateways/follower/events.ts';
import { eventFilter } from '../../../../gateways/follower/filter.ts';
import { Follower } from '../../../../gateways/follower/follower.ts';
import { unwrap } from '../../../../ledger/types/errors.ts';

/** All events so far. */
export async function ledgerEvents(rpc: Rpc, conditions = {}) {
  const follower = await Follower.open({ rpc, follow: false, signal: new AbortController().signal });
  const from = { height: 0, index: 0, lastBlock: null };
  const blocks = await Array.fromAsync(eventsFrom(follower, from, unwrap(eventFilter(conditions, MODULES))));
  return blocks.flatMap(({ events }) => events);
}
