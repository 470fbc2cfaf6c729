import type { ModuleApi } from '../../../node/module.ts';
import { eventIndex } from '../indexes/event-index.ts';
import { supplyIndex } from '../indexes/supply-index.ts';
import { timeIndex } from '../indexes/time-index.ts';
import { listConflicts } from './conflicts.ts';
import { guardEarlyAdmissions } from './early-admissions.ts';
import { serveEpcis } from './epcis/routes.ts';
import { findEvents } from './find-events.ts';
import { masterDataMethods } from './master-data.ts';
import { checkEventIds, supplyMethods } from './methods.ts';
import { supplySubjects } from './subjects.ts';

export const supplyApi: ModuleApi = {
  name: 'supply',
  methods({ chain, state }) {
    const reader = state.index(supplyIndex);
    return [
      ...supplyMethods(reader),
      findEvents(chain, reader),
      listConflicts(reader),
      checkEventIds(reader),
      ...masterDataMethods(reader),
    ];
  },
  start: ports => ({ guard: guardEarlyAdmissions(ports), async *answer() {}, async stop() {} }),
  routes: serveEpcis,
  indexes: [eventIndex, timeIndex, supplyIndex],
  subjects: supplySubjects,
};
