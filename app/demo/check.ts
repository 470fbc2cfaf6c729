/**
 * Checks the result of the scenario, which is the same on every machine, in whatever order messages arrive and
 * whichever node answers.
 */
import { isDeepStrictEqual } from 'node:util';
import { FaultError } from '../../ledger/types/errors.ts';
import { isUnanimous } from './agreement.ts';
import type { ScenarioResult } from './scenario.ts';

const RECORDED = [9, 13, 20, 7, 12, 2];

const HOLDINGS: readonly string[] = [
  'orchard apples: A-0903 100 kg',
  'cannery cartons: 4 (3 inside), 6 (3 inside)',
  'cannery juice: J-31 834 l, J-32 854 l',
  'cannery sauce: S-11 297 kg, S-12 522 kg',
  'grocer cartons: 1, 2 (3 inside), 3, 5 (3 inside), 7, 8 (3 inside)',
  'grocer pallets: 9, 10',
  'grocer bottles: 3102, 3103, 3201, 3202, 3203',
  'grocer jars: 1202, 1203',
];

const RECALL: readonly string[] = [
  'apples A-0901: 1200 kg consumed by Riva Press',
  'sauce S-11: 3 kg consumed by Borgo Cannery, 297 kg held by Borgo Cannery',
  'juice J-31: 6 l consumed by Borgo Cannery, 834 l held by Borgo Cannery',
  ...['1101', '1102', '1103'].map(jar => `jar ${jar}: held by Mercato, in carton 5`),
  ...['1104', '1105', '1106'].map(jar => `jar ${jar}: held by Borgo Cannery, in carton 6`),
  'bottle 3101: sold by Mercato',
  ...['3102', '3103'].map(bottle => `bottle ${bottle}: held by Mercato`),
  ...['3104', '3105', '3106'].map(bottle => `bottle ${bottle}: held by Mercato, in carton 2`),
];

const PACKED: readonly string[] = [
  'carton 5: held by Mercato',
  'carton 6: held by Borgo Cannery',
  'carton 1: held by Mercato',
  'carton 2: held by Mercato',
  'pallet 9: held by Mercato',
  'pallet 10: held by Mercato',
];

const INSPECTION = { seal: 'intact', temperature: '4 °C' };
const PRIVATE_DATA = { price: '0.85 QRT a litre', refusal: 'ACCESS_REFUSED', inspections: [INSPECTION, INSPECTION] };

/** Throws DEMO_RESULT_WRONG, which names everything that is not as expected. */
export function checkScenarioResult(result: ScenarioResult): void {
  const { chapters, mistake, holdings, recall, balances, payment, proof, agreement } = result;
  const lines = (made: ScenarioResult['recall']['made']) => made.map(({ label, where }) => `${label}: ${where}`);
  const held = holdings.map(({ member, kind, things }) => `${member} ${kind}: ${things.join(', ')}`);
  const checks: readonly (readonly [what: string, found: unknown, expected: unknown])[] = [
    ['events recorded in each chapter', chapters.map(chapter => chapter.recorded), RECORDED],
    ['the code of the refused event', mistake.code, 'NOT_HOLDER'],
    ['who holds what', held, HOLDINGS],
    ['what is recalled', lines(recall.made), RECALL],
    ['what recalled things were packed in', lines(recall.packed), PACKED],
    ['the balances', balances, { alice: '987.50', bob: '262.50', cannery: '480.00' }],
    ['what the escrow said before delivery', result.escrow.beforeDelivery, 'NotDelivered("")'],
    ['the private data', JSON.parse(JSON.stringify(result.privateData)), PRIVATE_DATA],
    ['the transaction that is proved', proof.transaction, payment.transaction],
    ['the height of the proof', proof.height, payment.height],
    ['agreement on block and state', isUnanimous(agreement), true],
  ];
  const differences = checks
    .filter(([, found, expected]) => !isDeepStrictEqual(found, expected))
    .map(([what, found, expected]) => ({ what, found, expected }));
  if (differences.length === 0) return;
  const texts = differences.map(
    ({ what, found, expected }) => `${what}: ${JSON.stringify(found)} instead of ${JSON.stringify(expected)}`,
  );
  throw new FaultError({
    code: 'DEMO_RESULT_WRONG',
    message: `the demo did not have the expected result: ${texts.join('; ')}`,
    hint: 'please report it, with the node.log of each node',
    data: { differences },
  });
}
