/** What applications import as `quorate/supply`. */
export { admit, admitMore, retract } from '../rules/admit.ts';
export { capture, captureOrFlag } from '../rules/capture.ts';
export { describe } from '../rules/master-data/describe.ts';
export { concealFields, type EventDisclosures } from './conceal.ts';
export { parseDisclosure } from './disclosure.ts';
export { captureOperations, sentEvents } from './epcis.ts';
export { recordEvents } from './record-events.ts';
export { disclosedFields, revealFields } from './reveal.ts';
