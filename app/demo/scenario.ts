/** Runs all steps of the demo, from beginning to end. */

import { type Agreement, agreementAt } from './agreement.ts';
import { CHAPTERS, type RecordedChapter, type RefusedMistake, recordChapter, submitMistake } from './chapters.ts';
import { type Escrow, openEscrow, type PaidEscrow, releaseEscrow } from './escrow.ts';
import { type Holding, holdingsOf } from './holdings.ts';
import type { DemoNetwork } from './network.ts';
import { ALICE, BOB, BUYER, organisationName, SELLER, TOKEN } from './participants.ts';
import { balanceOf, type CheckedProof, type Payment, pay, prove } from './payment.ts';
import { type PrivateData, sharePrivately } from './private-data.ts';
import { type Recall, recallOf } from './recall.ts';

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
