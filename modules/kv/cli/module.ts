import { type Fields, type ModuleCli, matching } from '../../../cli/module.ts';
import { decodePrintable } from '../../../client/text/printable-text.ts';
import { formatTimestamp } from '../../../client/text/timestamp.ts';
import { toBase64 } from '../../../client/transactions/transaction-file.ts';
import { expiryOf, isKey, isLive, keyValues } from '../../../ledger/system/kv/key-value.ts';
import type { Bytes } from '../../../ledger/types/bytes.ts';
import type { Millis } from '../../../ledger/types/ids.ts';

export const kvCli: ModuleCli = {
  name: 'kv',
  commands: [{ word: 'kv', after: 'token', load: async () => (await import('./kv.ts')).registerKv }],
  hints: {
    UNKNOWN_KEY: 'see quorate kv list',
    CONDITION_FAILED: 'it has changed meanwhile: see quorate kv get, and decide again',
    KEY_RESERVED:
      'choose a key that begins with the id of your own member, with the address of the wallet, or with neither',
    CANNOT_EXPIRE: 'choose a key without /once/, or give no time to live',
    KEY_HELD: 'only that member or an administrator can change it: see quorate kv get',
  },
  reasons: {
    async CONDITION_FAILED({ concerns, condition }) {
      const { type, revision } = (condition ?? {}) as { readonly type?: string; readonly revision?: number };
      if (concerns === '') return 'there is no such key';
      if (type === 'absent') return `the key exists, at revision ${concerns}`;
      return type === 'changed' ? `the key is at revision ${concerns}, not ${revision}` : null;
    },
  },
  // What users have stored is shown as it is, also if it looks like a public key.
  showField: (_kind, _name, text) => text,
  provable: [{ entry: keyValues, parts: { name: matching(isKey) }, command: 'quorate kv proof', describe }],
};

/** Leaves out the name. Only the complete state key is shown, as a member can choose a name like another entry's. */
function describe(stored: Bytes | null, time: Millis, path: string): Fields {
  const key = path.slice(keyValues.path('').length);
  const found = stored && keyValues.get({ get: () => stored }, '');
  if (!isLive(key, found, time)) return { present: false };
  const { created, changed, value, member } = found;
  const until = expiryOf(key, found);
  const text = decodePrintable(value);
  return {
    present: true,
    ...(text !== null && { text }),
    value: toBase64(value),
    member,
    createRevision: created,
    revision: changed,
    ...(until !== null && { until: formatTimestamp(until) }),
  };
}
