import { done, operation } from '../../module/operation.ts';
import { FORMER_KEYS_KEPT } from '../../rules-version.ts';
import { assert } from '../../types/assert.ts';
import { struct } from '../../types/codec.ts';
import { accounts, formerKeys, holders, putAccount } from './account.ts';

/**
 * Replaces the keys of the sender, effective from the next transaction on. The address stays the same. Never refused:
 * whoever can sign for an account may hand it over.
 */
export const rotateKeys = operation({
  kind: 'members.rotateKeys',
  usesReserve: true,
  schema: struct({ holders }),
  refusals: [],
  overwrites: (_keys, sender) => `keys ${sender}`,
  apply({ state, sender, emit, rulesVersion }, { holders: { threshold, keys } }) {
    const account = accounts.get(state, sender.address);
    assert(account !== null, 'a sender without an account');
    if (rulesVersion >= FORMER_KEYS_KEPT && account.threshold === 1)
      for (const key of account.keys) formerKeys.set(state, true, sender.address, key);
    putAccount(state, sender.address, { ...account, threshold, keys });
    emit('members.keysRotated', { account: sender.address, threshold: String(threshold), keys: String(keys.length) });
    return done;
  },
});
