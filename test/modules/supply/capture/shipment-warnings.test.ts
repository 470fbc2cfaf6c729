import { expect, test } from 'vitest';
import type { Rpc } from '../../../../client/rpc/rpc.ts';
import { err, ok } from '../../../../ledger/types/errors.ts';
import { shipmentWarnings } from '../../../../modules/supply/capture/shipment-warnings.ts';
import type { EpcisEvent } from '../../../../modules/supply/rules/epcis/event.ts';
import { shipping } from '../../../../modules/supply/rules/epcis/vocabulary.ts';

test('only things of which a node says that no recall concerns them count as checked', async () => {
  const rpc = {
    call: async () => ok(['none', 'unknown', 'madeFrom']),
    callMany: async (_: string, params: object[]) => params.map(() => err({ code: 'BUSY' })),
  } as unknown as Rpc;
  const epcs = ['a:1', 'a:2', 'a:3', 'a:4'].map(uri => ({ uri }));
  const shipment = { bizStep: shipping, epcs, quantities: [], destinations: [] } as unknown as EpcisEvent;
  expect(await shipmentWarnings(rpc, [[shipment]])).toEqual([[expect.stringMatching(/^3 of 4 .* not checked/)]]);
});
