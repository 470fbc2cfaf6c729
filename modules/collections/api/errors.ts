import { LEDGER_REFUSAL, moduleErrors } from '../../../node/module.ts';

export const collectionFault = moduleErrors({
  ACCESS_REFUSED: {
    number: LEDGER_REFUSAL,
    status: 403,
    hint: 'use an account of a member of the collection that signs with one key, and check the clock',
  },
  NOT_YOUR_FOLDER: {
    number: LEDGER_REFUSAL,
    status: 403,
    hint: 'use a key that begins with the id of your member and a slash, or one without a slash, which all members write',
  },
  NOT_A_REPLICA: { number: LEDGER_REFUSAL, status: 421, hint: 'call a node of a member of the collection' },
  TOO_FEW_REPLICAS: {
    number: LEDGER_REFUSAL,
    status: 503,
    hint: 'try again when more members are connected, or with a lower quorum',
  },
  TOO_MANY_SIBLINGS: { number: LEDGER_REFUSAL, status: 409, hint: 'read the key, and write with its context' },
  VERSION_ERASED: { number: LEDGER_REFUSAL, status: 410, hint: 'the key was purged, or has expired: read it again' },
  MEMBER_STORAGE_FULL: {
    number: LEDGER_REFUSAL,
    status: 507,
    hint: 'purge keys, or have collections.memberMb raised on the nodes',
  },
});
