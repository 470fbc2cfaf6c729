/**
 * Runs all steps of the demo, and checks their result. That is the same on every machine, in whatever order messages
 * arrive and whichever node answers.
 */

import { isDeepStrictEqual } from 'node:util';
import { FaultError } from '../../ledger/types/errors.ts';
import { type Agreement, agreementAt, isUnanimous } from './agreement.ts';
import { CHAPTERS, type RecordedChapter, type RefusedMistake, recordChapter, submitMistake } from './chapters.ts';
import { type Holding, holdingsOf, type Recall, recallOf } from './holdings.ts';
import type { DemoNetwork } from './network.ts';
import { ALICE, BOB, BUYER, organisationName, SELLER, TOKEN } from './participants.ts';
import {
  balanceOf,
  type CheckedProof,
  type Escrow,
  openEscrow,
  type PaidEscrow,
  type Payment,
  pay,
  prove,
  releaseEscrow,
} from './payment.ts';
import { type PrivateData, sharePrivately } from './private-data.ts';

export interface ScenarioResult {
  readonly chapters: readonly RecordedChapter[];
  readonly mistake: RefusedMistake;
  readonly privateData: PrivateData;
  readonly payment: Payment;
  readonly escrow: PaidEscrow;
  readonly agreement: Agreement;
  readonly holdings: readonly Holding[];
  readonly recall: Recall;
  readonly balances: { readonly alice: string; readonly bob: string; readonly cannery: string };
  readonly proof: CheckedProof;
}

/** Called after each step: who did what, with which result, and how long that took if it matters. */
type ReportStep = (who: string, what: string, result: string, durationMs?: number) => void;

/** Runs on a network that is up. Throws the fault of the first step that fails. */
export async function runScenario(network: DemoNetwork, report: ReportStep): Promise<ScenarioResult> {
  const chapters: RecordedChapter[] = [];
  let opened: Escrow | undefined;
  for (const chapter of CHAPTERS) {
    if (chapter.member === BUYER) {
      opened = await openEscrow(network);
      report(organisationName(BUYER), `puts ${opened.amount} ${TOKEN.symbol} for pallet 10 into a contract`, 'escrow');
    }
    const recorded = await recordChapter(network, chapter);
    chapters.push(recorded);
    report(organisationName(chapter.member), chapter.text, `${recorded.recorded} events`, recorded.durationMs);
  }
  const mistake = await submitMistake(network);
  report(organisationName(mistake.member), mistake.text, `refused: ${mistake.code}`);
  const privateData = await sharePrivately(network);
  report(organisationName('press'), 'shares a price and an inspection with the cannery', 'private');
  const payment = await pay(network);
  report(ALICE.id, `sends ${payment.amount} ${TOKEN.symbol} to ${BOB.id}`, `height ${payment.height}`);
  const escrow = await releaseEscrow(network, opened!);
  report(organisationName(SELLER), 'is paid by the contract: Mercato holds the pallet', `height ${escrow.height}`);
  // From here on every node has all blocks, so any of them can be asked.
  const agreement = await agreementAt(escrow.height, network);
  const holdings = await holdingsOf(network);
  const recall = await recallOf(network);
  const balances = {
    alice: await balanceOf(network, ALICE),
    bob: await balanceOf(network, BOB),
    cannery: await balanceOf(network, { id: SELLER, member: SELLER }),
  };
  const proof = await prove(network, payment);
  return { chapters, mistake, privateData, payment, escrow, agreement, holdings, recall, balances, proof };
}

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
