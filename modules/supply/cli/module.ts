import { Option } from 'commander';
import type { Fields, ModuleCli, ReadPart } from '../../../cli/module.ts';
import { fromBase64 } from '../../../ledger/module/json.ts';
import type { VerifiedProof } from '../../../ledger/proof/verdict.ts';
import { utf8 } from '../../../ledger/types/bytes.ts';
import { FaultError, unwrap } from '../../../ledger/types/errors.ts';
import { isJsonObject, type JsonObject, parseJson } from '../../../ledger/types/json.ts';
import { disclosedEvent, readDisclosures } from '../capture/disclosures.ts';
import { SUPPLY_HINTS } from '../capture/hints.ts';
import { sentEvents } from '../client/epcis.ts';
import { disclosedFields } from '../client/reveal.ts';
import { EVENT_BYTES_MAX, isCapture } from '../rules/capture.ts';
import { type Id, readId } from '../rules/epcis/epc-id.ts';
import { hasHash } from '../rules/epcis/event.ts';
import { parseEventHash } from '../rules/epcis/event-hash.ts';
import { tryParse } from '../rules/epcis/parse-error.ts';
import { items, lots } from '../rules/items/item.ts';
import { uriOfSegment } from '../rules/state-keys.ts';

/** Accepts only the canonical form of an id, which is the one that events are recorded under. */
const epcOfLevel =
  (level: Id['level']): ReadPart =>
  part => {
    const uri = uriOfSegment(part);
    const id = tryParse(() => readId(uri, ''));
    return id.ok && id.value.uri === uri && id.value.level === level ? uri : null;
  };

export const supplyCli: ModuleCli = {
  name: 'supply',
  commands: [
    { word: 'supply', after: 'staking', load: async () => (await import('./commands/supply.ts')).registerSupply },
  ],
  hints: SUPPLY_HINTS,
  showField: (kind, name, text) => (isCapture({ kind }) && name === 'event' ? (parsedEvent(text) ?? text) : null),
  provable: [
    { entry: items, parts: { item: epcOfLevel('instance') }, command: 'quorate supply proof' },
    { entry: lots, parts: { lot: epcOfLevel('lot') } },
  ],
  verify: {
    options: () => [
      new Option(
        '--disclosures <file>',
        'show concealed fields of the events that it proves: a file of quorate supply disclose',
      ),
    ],
    run: (verified, { disclosures }) =>
      disclosures === undefined ? {} : { disclosed: disclosedIn(verified, disclosures) },
  },
};

/** Parses an EPCIS event, which nodes send in base64. Null if it is not a JSON object, which the ledger refuses. */
function parsedEvent(event: string): JsonObject | null {
  const json = parseJson(fromBase64(event) ?? utf8(event), EVENT_BYTES_MAX);
  return json.ok && isJsonObject(json.value) ? json.value : null;
}

/** Returns the concealed fields that a file discloses, each with its event in the proved transaction. */
function disclosedIn({ claim }: VerifiedProof, file: string): readonly Fields[] {
  const events = claim.type === 'transaction' ? sentEvents(claim.transaction.body.operations) : [];
  return readDisclosures(file).map(({ eventID, disclosures }) => {
    const sent = events.find(({ event }) => hasHash(event, parseEventHash(eventID)));
    if (sent !== undefined) return disclosedEvent(sent.event, unwrap(disclosedFields(sent, disclosures)));
    throw new FaultError({
      code: 'DISCLOSURE_OF_OTHER_EVENT',
      message: `${file} is about the event ${eventID}, which the proof does not contain`,
      hint: 'ask for a proof of the transaction that recorded it: quorate tx proof',
    });
  });
}
