/** Fuzzes the client library with wrong answers of nodes: it may return or throw a fault, but no other error. */
import { expect, it } from 'vitest';
import { rpcClient } from '../../app/client.ts';
import type { Rpc } from '../../client/rpc/rpc.ts';
import { sendOperations } from '../../client/transactions/send.ts';
import { below, type Rng, rng } from '../../consensus/rng.ts';
import { transfer } from '../../ledger/system/tokens/transfer.ts';
import { FaultError } from '../../ledger/types/errors.ts';
import { nextPayment, settleDeal } from '../../modules/deals/client/deal.ts';
import { dealStatus, dealStatusText, fetchDealView } from '../../modules/deals/client/status.ts';
import { readDeal } from '../../modules/deals/client/terms.ts';
import { offerDeal } from '../modules/deals/client/offer.ts';
import { createLedgerNode } from '../unit/client/ledger-node.ts';
import { alice, bob, GENESIS_TIME, op, secretKey } from '../unit/ledger/fixtures.ts';

const ROUNDS = 60;
/** One answer in this many is wrong, so that most calls get past the first ones. */
const ANSWERS_PER_FAULT = 8;
const WRONG_VALUES: readonly unknown[] = [null, 0, -1, 1e300, '', 'x', '9'.repeat(50), true, [], [null], [{}], {}];

/** Replaces or deletes a value somewhere in JSON. */
function withWrongValue(json: unknown, random: Rng): unknown {
  const keys = typeof json === 'object' && json !== null ? Object.keys(json) : [];
  if (keys.length === 0 || below(random, 6) === 0) return WRONG_VALUES[below(random, WRONG_VALUES.length)];
  const key = keys[below(random, keys.length)]!;
  const copy = (Array.isArray(json) ? [...json] : { ...(json as object) }) as Record<string, unknown>;
  if (below(random, 6) === 0) delete copy[key];
  else copy[key] = withWrongValue(copy[key], random);
  return copy;
}

/** A client of a node that gives the answers of `rpc`, some of them with a wrong value. */
function faultyNode(rpc: Rpc, random: Rng): Rpc {
  async function answerTo({ method, params, id }: { method: 'tx_get'; params: { id: string }; id: number }) {
    const answer = await rpc.call(method, params);
    const { code, message, data } = answer.ok ? { code: '', message: '', data: {} } : answer.error;
    const body = answer.ok ? { result: answer.value } : { error: { code: -1, message, data: { ...data, code } } };
    return {
      jsonrpc: '2.0',
      id,
      ...(below(random, ANSWERS_PER_FAULT) === 0 ? (withWrongValue(body, random) as object) : body),
    };
  }
  const fetch = async (_url: unknown, init?: { readonly body?: unknown }) => {
    const request = JSON.parse(String(init?.body));
    return Response.json(Array.isArray(request) ? await Promise.all(request.map(answerTo)) : await answerTo(request));
  };
  return rpcClient({ urls: ['http://node'], retryTimeoutMs: 0, fetch });
}

/** Alice has offered Bob a deal between two ledgers, whose nodes are faulty. Returns what Bob's program does then. */
function offer(random: Rng): readonly (() => Promise<unknown>)[] {
  const { here, there, opened } = offerDeal(GENESIS_TIME + 60_000);
  const { id } = opened;
  const decider = faultyNode(
    createLedgerNode(here, () => here.now + 100, [opened]),
    random,
  );
  const other = faultyNode(
    createLedgerNode(there, () => there.now + 100),
    random,
  );
  const ledgers = { decider, others: [other] };
  const account = { address: bob.address, key: secretKey(2) };
  const readStatus = async () =>
    dealStatusText(dealStatus([await fetchDealView(decider, id), await fetchDealView(other, id)]));
  const payment = op(transfer, { token: 'QRT', to: alice.address, amount: 1n });
  return [
    readStatus,
    () => readDeal(decider, id),
    () => nextPayment(id, ledgers, bob.address),
    () => sendOperations(decider, account, [payment], { once: 'invoice', timeoutMs: 1_000 }),
    () => settleDeal(id, ledgers, { account, shouldAccept: true, timeoutMs: 1_000 }),
    readStatus,
  ];
}

it('the client library returns or throws a fault, and no other error, whatever a node answers', async () => {
  const codes = new Set<string>();
  const rounds = Array.from({ length: ROUNDS }, async (_, i) => {
    for (const use of offer(rng(BigInt(i + 1)))) {
      const result = await use().catch(error => {
        if (error instanceof FaultError) return { error };
        throw new Error(`seed ${i + 1}`, { cause: error });
      });
      codes.add((result as { readonly error?: FaultError }).error?.code ?? 'ok');
    }
  });
  await Promise.all(rounds);
  expect(codes).toContain('ok');
  expect(codes).toContain('BAD_ANSWER');
});
