/** One member sends what would stall or fill a network, and another keeps paying. */
import { expect, it } from 'vitest';
import { startTestNetwork } from '../../app/testing.ts';
import { sendOperations } from '../../client/transactions/send.ts';
import { operationOf } from '../../client/transactions/transaction.ts';
import { transfer } from '../../ledger/system/tokens/transfer.ts';
import { capture } from '../../modules/supply/rules/capture.ts';
import { declared, inspect, receive, transform } from '../modules/supply/rules/event-builders.ts';
import { GS1_CONTEXT } from '../modules/supply/rules/harness.ts';

const ids = (length: number, prefix: string) => Array.from({ length }, (_, i) => prefix + i.toString(36));
const WITH_LONG = { '@context': [GS1_CONTEXT, { p: `https://example.com/${'x'.repeat(230)}` }] };
const transformed = (inputs: number) =>
  transform(1, ids(inputs, 'urn:epc:id:sgtin:7777777.011111.'), [], { transformationID: `urn:t:${'x'.repeat(250)}` });

it('fails costly transactions with a code that says to divide them, while the transfers of others go on', async () => {
  const { rpc, createAccount, stopNodes } = await startTestNetwork(4);
  const [payer, sender] = [await createAccount(1_000_000n), await createAccount(1n, 'org1')];
  const send = (event: Uint8Array) =>
    sendOperations(rpc, sender, [operationOf(capture, { type: 'event', event, ignoreFields: [] })]);

  for (const event of [
    receive(1, ids(10_000, 'p:'), WITH_LONG),
    receive(1, ids(12_000, 'a:')),
    declared(inspect(1, ids(15_000, 'a:'))),
    transformed(130),
  ]) {
    let isFinal = false;
    const sent = send(event).finally(() => {
      isFinal = true;
    });
    do {
      const paying = operationOf(transfer, { token: 'QRT', to: sender.address, amount: 1n });
      expect(await sendOperations(rpc, payer, [paying])).toMatchObject({ ok: true });
    } while (!isFinal);
    expect(await sent).toMatchObject({
      error: { code: 'TOO_MUCH_WORK', message: expect.stringContaining('has to be divided') },
    });
  }
  expect(await send(transformed(30))).toMatchObject({ ok: true });
  await stopNodes();
});
