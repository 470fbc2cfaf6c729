/** Tells the operator when a vote has changed the engine, or a parameter other than those of contracts. */

import type { BlockState } from '../../ledger/block-state.ts';
import { configAfter } from '../../ledger/chain-config.ts';
import type { ChainConfig } from '../../ledger/module/operation.ts';
import type { Log } from '../log/log.ts';

/** Returns a function to call with each new head. */
export function watchConfig(first: ChainConfig, head: BlockState, log: Pick<Log, 'info'>): (head: BlockState) => void {
  let known = head;
  return next => {
    const before = known;
    known = next;
    if (next.voted === before.voted) return;
    const from = next.header.height + 1;
    const { engine } = configAfter(first, next);
    if (engine !== configAfter(first, before).engine) log.info({ engine, from }, 'a vote has changed the engine');
    for (const { name, value } of next.voted.values)
      if (!before.voted.values.some(each => each.name === name && each.value === value))
        log.info({ parameter: name, value, from }, 'a vote has changed a parameter');
  };
}
