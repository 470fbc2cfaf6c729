import { expect, it, onTestFinished } from 'vitest';
import { rpcClient } from '../../../../../app/client.ts';
import type { Address } from '../../../../../ledger/types/address.ts';
import { fetchEarlierRecords } from '../../../../../modules/supply/capture/earlier-records.ts';
import type { EpcisEvent } from '../../../../../modules/supply/rules/epcis/event.ts';
import { failure, startStubServer } from '../../../../unit/client/stub-server.ts';

it.each(['account_get', 'state_get'])('does not pass over a recorded event if %s fails', async failing => {
  const node = await startStubServer(method =>
    method === failing ? failure('BUSY', -32006) : { result: { value: null, height: 1 } },
  );
  onTestFinished(() => node.close());
  const rpc = rpcClient({ urls: [node.url], retryTimeoutMs: 0 });
  const event = { hash: 'ab'.repeat(32) } as EpcisEvent;
  const fetch = (recordedAt: number | null) =>
    fetchEarlierRecords(rpc, 'qr1' as Address, [{ event, recordedAt }]).next();
  expect(await fetch(null)).toMatchObject({ done: true });
  await expect(fetch(1)).rejects.toMatchObject({ code: 'BUSY' });
});
