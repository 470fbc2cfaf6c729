import { ledgerModule } from '../../module/contract.ts';
import { check } from './check.ts';
import { remove } from './delete.ts';
import { keyValues, revision } from './key-value.ts';
import { put } from './put.ts';

/** A key-value store with leases and locks. */
export const kv = ledgerModule({
  name: 'kv',
  uses: ['members'],
  operations: [put, remove, check],
  state: {
    'kv/value/<key>': {
      entry: keyValues,
      text: 'A value, with the member that owns it, the revisions at which it was created and changed, and its expiry.',
    },
    'kv/revision': { entry: revision, text: 'How many times any key was changed.' },
  },
  events: {
    'kv.changed': { key: 'text', revision: 'number', created: 'number', until: 'time' },
    'kv.deleted': { key: 'text', revision: 'number', created: 'number' },
  },
  refusals: {
    UNKNOWN_KEY: { text: 'the key does not exist', concerns: 'the key in the payload' },
    CONDITION_FAILED: {
      text: 'the key was not in the state that the sender required: the number is its revision',
      concerns: 'the revision *changed* of the current value; empty if there is none',
    },
    KEY_RESERVED: {
      text: 'the key begins with the id of another member, or the address of another account, and is for that alone',
      concerns: 'the member or account that owns the key',
    },
    CANNOT_EXPIRE: {
      text: 'a value of 32 bytes under a key that contains /once/ is an idempotency key, which never expires',
      concerns: 'the key in the payload',
    },
    KEY_HELD: { text: 'the key belongs to another member', concerns: 'the member or account that owns the key' },
  },
});
