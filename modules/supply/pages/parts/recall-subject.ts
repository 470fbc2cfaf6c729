/** What the page and the spreadsheet of a recall begin with: a thing, or all that an event recalls. */

import type { Methods, RecallStep } from '../../../../client/api.ts';
import type { Query } from '../../../../explorer/module.ts';

export const subjectIn = ({ id = '', event }: Query): Pick<Methods['supply_recall']['params'], 'epc' | 'event'> =>
  event === undefined ? { epc: id } : { event };

export const startsIn = (steps: readonly RecallStep[]): readonly RecallStep[] =>
  steps.filter(({ reason }) => reason === 'bad');
