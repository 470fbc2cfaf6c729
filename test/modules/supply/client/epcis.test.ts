import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { payloadsOf } from '../../../../client/transactions/transaction.ts';
import { unwrap } from '../../../../ledger/types/errors.ts';
import { captureOperations } from '../../../../modules/supply/client/epcis.ts';
import { capture } from '../../../../modules/supply/rules/capture.ts';

it('creates an operation for each event of an EPCIS document, in order', () => {
  const file = new URL('../../../../app/demo/events/01-orchard-harvest.jsonld', import.meta.url);
  const document = JSON.parse(readFileSync(file, 'utf8'));
  const times = payloadsOf(capture, unwrap(captureOperations(document))).map(payload =>
    payload.type === 'event' ? JSON.parse(new TextDecoder().decode(payload.event)).eventTime : null,
  );
  const events: readonly { readonly eventTime: string }[] = document.epcisBody.eventList;
  expect(times).toEqual(events.map(each => each.eventTime));
});

it('returns a fault for anything else', () => {
  expect(captureOperations({ type: 'Invoice' })).toMatchObject({ ok: false, error: { code: 'NOT_EPCIS' } });
});
