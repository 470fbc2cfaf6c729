import { done, operation, refuse } from '../../../ledger/module/operation.ts';
import { KEYS_LISTED } from '../../../ledger/rules-version.ts';
import { STATE_KEY_BYTES_MAX } from '../../../ledger/state/overlay.ts';
import { bool, list, struct, text } from '../../../ledger/types/codec.ts';
import { appendToList, readList, restsByList } from '../../supply/rules/key-lists.ts';
import { supplyIndexed } from '../../supply/rules/recall/recall-verdict.ts';

/** Each can make it read two lists. */
export const INDEXED_KEYS_MAX = 100;

const stateKey = text(STATE_KEY_BYTES_MAX, key => /^supply\/[ -~]+$/.test(key));

/**
 * Adds keys that were written before version 7 to the lists that `isRecalled` reads. No rule can tell whether some are
 * missing, so an administrator says so with `isLast`. Administrators can end any recall in any case.
 */
export const indexSupply = operation({
  kind: 'evm.indexSupply',
  since: KEYS_LISTED,
  schema: struct({ keys: list(stateKey, INDEXED_KEYS_MAX), isLast: bool }),
  refusals: ['NOT_AUTHORISED'],
  apply({ state, sender }, { keys, isLast }) {
    if (!sender.roles.includes('administer')) return refuse('NOT_AUTHORISED', sender.address);
    const present = [...new Set(keys)].filter(key => state.get(key) !== null);
    for (const [name, rests] of restsByList(present)) {
      const listed = readList(state, name);
      appendToList(
        state,
        name,
        rests.filter(rest => !listed?.has(rest)),
      );
    }
    if (isLast) supplyIndexed.set(state, true);
    return done;
  },
});
