import { dirname } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { rpcClient } from '../../../../app/client.ts';
import { withIdempotencyNames } from '../../../../client/idempotency/event-names.ts';
import { blocksFrom } from '../../../../client/reading/block-stream.ts';
import { sendOperations } from '../../../../client/transactions/send.ts';
import { operationOf } from '../../../../client/transactions/transaction.ts';
import { remove } from '../../../../ledger/system/kv/delete.ts';
import { put } from '../../../../ledger/system/kv/put.ts';
import { unwrap } from '../../../../ledger/types/errors.ts';
import { kill, SENDER_BASE_UNITS, start, startTestNetwork } from '../../../e2e/network.ts';
import { waitUntil } from '../../../support/wait-until.ts';
import { callGateway, payment, planFor, startGateway, tokenFor } from './gateway.ts';

const PAYMENTS = 5_000;
/** In between, these depend on a key that comes and goes, so that attempts with one name are judged differently. */
const CONDITIONAL = 1_000;
const CALLERS = 100;
const KILLS = 12;

it('makes each of 5,000 payments exactly once, while gateways and nodes are killed', async context => {
  const { nodes, senders, directory } = await startTestNetwork(context, { senders: 3 });
  const [payer, payee, other] = [senders[0]!, senders[1]!.address, senders[2]!];
  const urls = nodes.map(({ url }) => url);
  const rpc = rpcClient({ urls, retryTimeoutMs: Number.POSITIVE_INFINITY });
  const plan = await planFor(dirname(directory), payer.key, urls);
  const plans = [plan, { ...plan, urls: urls.toReversed() }];
  const gateways = await Promise.all(plans.map(each => startGateway(each)));
  context.onTestFinished(async () => void (await Promise.all(gateways.map(gateway => gateway.kill()))));
  const token = await tokenFor(plan.authHome, 'read', 'submit');

  const total = PAYMENTS + CONDITIONAL;
  const isConditional = (i: number) => i % (total / CONDITIONAL) === 0;
  const outcomes = new Map<number, { status: number; transaction: string }>();
  const seen = { lost: 0, pending: 0, unavailable: 0 };

  async function outcomeOf(i: number, first: number) {
    const check = { kind: 'kv.check', payload: { key: 'org0/closed', condition: { type: 'absent' } } };
    const body = { operations: [...(isConditional(i) ? [check] : []), ...payment(payee, '1').operations] };
    for (let attempt = 0; ; attempt++) {
      const timeoutMs = attempt === 0 && i % 7 === 0 ? 0 : 3_000;
      const url = `${gateways[(first + attempt) % 2]!.url}/v1/transactions?timeoutMs=${timeoutMs}`;
      const answer = await callGateway(url, token, { key: `p-${i}`, body }).catch(() => null);
      if (answer?.status === 200 || answer?.status === 422)
        return { status: answer.status, transaction: answer.json.receipt.transaction };
      if (answer !== null && answer.status !== 202) expect(answer.json).toMatchObject({ status: 503, final: false });
      seen[answer === null ? 'lost' : answer.status === 202 ? 'pending' : 'unavailable']++;
      await sleep(20);
    }
  }

  let begun = 0;
  let kills = 0;
  async function caller() {
    while (begun < total) {
      const i = begun++;
      // No caller runs far ahead of the kills, however long a restart takes.
      await waitUntil(() => i < ((kills + 2) * total) / (KILLS + 1));
      const [outcome, twin = outcome] = await Promise.all(
        (isConditional(i) ? [0, 1] : [i]).map(first => outcomeOf(i, first)),
      );
      expect(twin).toEqual(outcome);
      outcomes.set(i, outcome!);
    }
  }

  async function killer() {
    for (; kills < KILLS; kills++) {
      await waitUntil(() => outcomes.size >= ((kills + 1) * total) / (KILLS + 1));
      const at = kills % 2;
      const node = kills % 3 === 0 ? nodes[kills / 3]! : null;
      await Promise.all([gateways[at]!.kill(), node && kill(node)]);
      [gateways[at]] = await Promise.all([startGateway(plans[at]!), node && start(node)]);
    }
  }

  async function toggler() {
    const key = 'org0/closed';
    while (outcomes.size < total) {
      unwrap(
        await sendOperations(rpc, other, [
          operationOf(put, { key, value: new Uint8Array(), ttlMs: null, condition: null }),
        ]),
      );
      unwrap(await sendOperations(rpc, other, [operationOf(remove, { key, condition: null })]));
    }
  }

  await Promise.all([killer(), toggler(), ...Array.from({ length: CALLERS }, caller)]);

  const paid: [string | null, string][] = [];
  const { finalHeight } = unwrap(await rpc.call('chain_getStatus', { consistency: 'linearizable' }));
  for await (const { header, transactions } of blocksFrom(rpc, 1)) {
    for (const { id, receipt } of transactions)
      for (const [event, name] of withIdempotencyNames(receipt!.events))
        if (event.kind === 'tokens.transferred') paid.push([name, id]);
    if (header.height === finalHeight) break;
  }
  const succeeded = [...outcomes].filter(([, { status }]) => status === 200);
  const refused = [...outcomes].filter(([, { status }]) => status === 422);
  expect(paid.sort()).toEqual(succeeded.map(([i, { transaction }]) => [`p-${i}`, transaction]).sort());
  expect(succeeded.filter(([i]) => !isConditional(i))).toHaveLength(PAYMENTS);
  const account = await callGateway(`${gateways[0]!.url}/v1/read/account_get?address=${payee}`, token);
  expect(account.json.balances[0].amount).toBe(String(SENDER_BASE_UNITS + BigInt(succeeded.length)));
  // The key is gone now, so only the record on the ledger keeps these from taking effect.
  for (const [i, outcome] of refused) expect(await outcomeOf(i, i)).toEqual(outcome);
  expect(Math.min(refused.length, succeeded.length - PAYMENTS, seen.lost, seen.pending)).toBeGreaterThan(0);
  await context.annotate(JSON.stringify({ succeeded: succeeded.length, refused: refused.length, ...seen }));

  await Promise.all(nodes.map(kill));
  const alone = await callGateway(`${gateways[0]!.url}/v1/transactions`, token, {
    key: 'alone',
    body: payment(payee, '1'),
  });
  expect(alone.json).toMatchObject({ status: 503, code: 'UNREACHABLE', final: false });
  expect((await callGateway(`${gateways[0]!.url}/health/ready`, null)).json).toMatchObject({ code: 'NOT_READY' });
});
