import { ledgerModule } from '../../../ledger/module/module.ts';
import { admit, admitMore, retract } from './admit.ts';
import { capture, captureOrFlag } from './capture.ts';
import { keepingLists } from './key-lists.ts';
import { describe } from './master-data/describe.ts';
import { ALERTS, refusals } from './refusals.ts';
import { state } from './state.ts';

/** Supply chains: records EPCIS 2.0 events, and derives from them where things are and what they were made of. */
export const supply = ledgerModule({
  name: 'supply',
  uses: ['members'],
  operations: [...[capture, admit, retract, captureOrFlag, admitMore].map(keepingLists), describe],
  state,
  events: {
    'supply.admitted': { transaction: 'hash', count: 'number' },
    'supply.alert': { id: 'text', reason: 'text', hash: 'hash', member: 'member' },
    'supply.alreadyRecorded': { hash: 'hash', height: 'height' },
    'supply.attested': { hash: 'hash', height: 'height', member: 'member' },
    'supply.confirmed': { hash: 'hash' },
    'supply.declared': { hash: 'hash', declaration: 'hash' },
    'supply.described': { id: 'text', member: 'member' },
    'supply.flagged': { hash: 'hash', code: 'text', concerns: 'text', member: 'member' },
    'supply.recorded': { hash: 'hash', type: 'text', void: 'text' },
    'supply.stillFlagged': { hash: 'hash', code: 'text', concerns: 'text', member: 'member' },
    'supply.takenOver': { hash: 'hash' },
    'supply.voided': { hash: 'hash', declaration: 'hash' },
  },
  refusals,
  reasons: ALERTS,
});
