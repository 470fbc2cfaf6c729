/** The scenario: a series of EPCIS documents, each recorded by the organisation that saw the events happen. */
import { readFileSync } from 'node:fs';
import { chainInfoFromNode } from '../../cli/ledger/chain-info.ts';
import { DEMO_EVENTS } from '../../cli/package-paths.ts';
import { FaultError } from '../../ledger/types/errors.ts';
import { captureDocument } from '../../modules/supply/capture/capture.ts';
import type { CaptureResult, EventResult } from '../../modules/supply/capture/results.ts';
import type { DemoNetwork } from './network.ts';

interface Chapter {
  readonly file: string;
  readonly member: string;
  readonly text: string;
}

export interface RecordedChapter extends Chapter {
  readonly recorded: number;
  /** Height of the last block that contains one of its events. */
  readonly height: number;
  readonly durationMs: number;
}

export const CHAPTERS: readonly Chapter[] = [
  { file: '01-orchard-harvest.jsonld', member: 'orchard', text: 'commissions three lots of apples and ships them' },
  {
    file: '02-press-juice-and-sauce.jsonld',
    member: 'press',
    text: 'receives them, makes juice and sauce, ships both',
  },
  {
    file: '03-cannery-filling-and-packing.jsonld',
    member: 'cannery',
    text: 'fills bottles and jars, packs two pallets',
  },
  { file: '04-carrier-on-the-road.jsonld', member: 'carrier', text: 'drives both pallets, records the temperature' },
  { file: '05-grocer-receiving-and-sale.jsonld', member: 'grocer', text: 'receives, unpacks, stocks and sells' },
  { file: '06-orchard-recall.jsonld', member: 'orchard', text: 'finds patulin in lot A-0901 and recalls it' },
];

export const MISTAKE: Chapter = {
  file: '07-grocer-mistake.jsonld',
  member: 'grocer',
  text: 'ships carton 4, which is still at the cannery',
};

/** The contaminated lot. */
export const RECALLED = 'urn:epc:class:lgtin:9521001.000101.A-0901';

/** Records every event of a chapter. Throws DEMO_EVENT_REFUSED if the ledger refuses one. */
export async function recordChapter(network: DemoNetwork, chapter: Chapter): Promise<RecordedChapter> {
  const began = Date.now();
  const { events, counts } = await capture(network, chapter);
  const [refused] = events.filter(event => event.outcome === 'refused');
  if (refused !== undefined)
    throw new FaultError({
      code: 'DEMO_EVENT_REFUSED',
      message: `event ${refused.position} of ${chapter.file} was refused: ${refused.code} (${refused.concerns})`,
      hint: refused.hint ?? 'see docs/protocol/README.md',
    });
  const height = Math.max(...events.map(event => event.height ?? 0));
  return { ...chapter, recorded: counts.recorded, height, durationMs: Date.now() - began };
}

export interface RefusedMistake extends Chapter {
  readonly code: string;
  readonly concerns: string;
  readonly hint: string;
}

/** Submits an event that the ledger must refuse. Throws DEMO_MISTAKE_RECORDED if it records the event. */
export async function submitMistake(network: DemoNetwork): Promise<RefusedMistake> {
  const { events } = await capture(network, MISTAKE);
  const { code, concerns, hint }: Partial<EventResult> = events[0] ?? {};
  if (!code)
    throw new FaultError({
      code: 'DEMO_MISTAKE_RECORDED',
      message: `the ledger recorded the event of ${MISTAKE.file}, which breaks its rules`,
      hint: 'this is a bug in the ledger: please report it',
    });
  return { ...MISTAKE, code, concerns: concerns ?? '', hint: hint ?? '' };
}

async function capture({ rpcOf, wallets, signal }: DemoNetwork, { file, member }: Chapter): Promise<CaptureResult> {
  const bytes = readFileSync(new URL(file, DEMO_EVENTS));
  const rpc = rpcOf(member);
  return captureDocument(bytes, {
    nodes: [rpc],
    chainInfo: await chainInfoFromNode(rpc),
    wallet: wallets.get(member)!,
    signal,
  });
}
