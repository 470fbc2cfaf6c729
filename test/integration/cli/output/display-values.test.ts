import { expect, it } from 'vitest';
import { CLI_MODULES } from '../../../../app/cli.ts';
import { rpcClient } from '../../../../app/client.ts';
import { fieldsOf, toDisplayValue, unitsOfNode } from '../../../../cli/output/display-values.ts';
import { operationOf } from '../../../../client/transactions/transaction.ts';
import { genesis as genesisCodec, genesisId } from '../../../../ledger/genesis/genesis.ts';
import { encode } from '../../../../ledger/types/codec.ts';
import { trust } from '../../../../modules/deals/rules/trust.ts';
import { failure, startStubServer } from '../../../unit/client/stub-server.ts';
import { readGenesis } from '../../../unit/ledger/fixtures.ts';

const DISPLAY = { modules: CLI_MODULES, unitOf: async () => null };

it('looks up the unit of a token again after a failure, but not after a success', async () => {
  const node = await startStubServer((_method, { token }, count) =>
    count === 1 ? failure('BUSY') : { result: { token, decimals: 2 } },
  );
  const unitOf = unitsOfNode(rpcClient({ urls: [node.url], retryTimeoutMs: 0 }));
  expect(await unitOf('QRT')).toBeNull();
  expect(await unitOf('QRT')).toEqual({ symbol: 'QRT', decimals: 2 });
  await unitOf('QRT');
  expect(node.calls).toHaveLength(2);
  await node.close();
});

it('shows a public key with its type, but stored text that looks like one as it is', async () => {
  const key = `01${'ab'.repeat(32)}`;
  const shown = (value: object) => toDisplayValue(value, DISPLAY);
  expect(await shown({ kind: 'members.addNode', key })).toMatchObject({ key: `ed25519:${'ab'.repeat(32)}` });
  expect(await shown({ kind: 'kv.put', key, value: key })).toEqual({ kind: 'kv.put', key, value: key });
  expect(await toDisplayValue({ state: { text: key } }, DISPLAY, 'kv/value/a')).toEqual({ state: { text: key } });
});

it.each([
  [{ kind: 'supply.admit', heldSince: 0 }, { heldSince: '1970-01-01T00:00:00.000Z' }],
  [{ kind: 'members.delegated', until: '1797855450808' }, { until: '2026-12-21T12:17:30.808Z' }],
  [{ code: 'DEAL_OVER', concerns: '1797855450808' }, { concerns: '2026-12-21T12:17:30.808Z' }],
  [{ code: 'DEAL_OVER', concerns: '7'.repeat(64) }, { concerns: '7'.repeat(64) }],
  [{ code: 'TOO_MANY_BONDS', concerns: '64' }, { concerns: '64' }],
  // Clients can name any time, such as the end of a deal that is refused.
  [{ code: 'DEAL_TOO_LONG', concerns: String(Number.MAX_SAFE_INTEGER) }, { concerns: '9999-12-31T23:59:59.999Z' }],
])('shows a number as a time only if it is one: %o', async (value, shown) => {
  expect(await toDisplayValue(value, DISPLAY)).toMatchObject(shown);
});

it('shows only the length of a proof', async () => {
  const operation = { kind: 'deals.setAside', which: { type: 'elsewhere', proof: 'AAAA'.repeat(1000) } };
  expect(await toDisplayValue(operation, DISPLAY)).toMatchObject({ which: { proof: '3000 bytes' } });
});

it('shows whoever signs deals.trust the id of the genesis, which the other ledger reports as well', async () => {
  const genesis = readGenesis();
  const { chainId: ledger } = genesis;
  const operation = operationOf(trust, {
    ledger,
    genesis: { encoding: encode(genesisCodec, genesis), successions: [] },
  });
  const shown = await toDisplayValue(fieldsOf(operation, CLI_MODULES), DISPLAY);
  expect(shown).toMatchObject({
    kind: 'deals.trust',
    ledger,
    genesisId: genesisId(genesis),
    genesis: { encoding: expect.stringMatching(/^\d+ bytes$/) },
  });
});
