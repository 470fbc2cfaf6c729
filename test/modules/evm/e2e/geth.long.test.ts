/** The same transactions and requests go to a real go-ethereum and to a node, and the answers are compared. */
import { createWalletClient, encodeDeployData, getContractAddress, http, pad, publicActions, toHex } from 'viem';
import { privateKeyToAccount } from 'viem/accounts';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { keylessAccountOf } from '../../../../modules/evm/rules/addresses.ts';
import { artifactOf } from '../contracts.ts';
import { startGeth } from '../machine/geth.ts';
import { dataOf as callOf } from '../rules/harness.ts';
import { bytecode, dataOf, rpcOf, startSession } from './session.ts';

const account = privateKeyToAccount(`0x${'22'.repeat(32)}`);
const from = account.address.toLowerCase();
const PAYEE = `0x${'7a'.repeat(20)}`;
const [bank, probe, box, proxy] = [0n, 1n, 2n, 3n].map(nonce => getContractAddress({ from, nonce }).toLowerCase());
const [Probe, Box, BoxProxy] = [artifactOf('Probe'), artifactOf('Standard', 'Box'), artifactOf('Standard', 'Proxy')];
const FEES = { maxFeePerGas: 10n ** 10n, maxPriorityFeePerGas: 10n ** 9n };

const CALLS = [
  { data: bytecode, value: 1_000n },
  { data: Probe.bytecode },
  { data: Box.bytecode },
  { data: encodeDeployData({ ...BoxProxy, args: [box, callOf(Box.abi, 'set', 3)] }) },
  { to: bank, data: dataOf('deposit'), value: 30n },
  { to: bank, data: dataOf('payOnceOfTwice', PAYEE, 7) },
  { to: bank, data: dataOf('pay', PAYEE, 10 ** 9, false) },
  { to: bank, data: dataOf('bequeath', PAYEE), value: 5n },
  { to: proxy, data: callOf(Box.abi, 'set', 0) },
  {
    to: probe,
    data: callOf(Probe.abi, 'add', 5),
    type: 'eip2930',
    accessList: [{ address: probe, storageKeys: [pad('0x')] }],
  },
  { to: probe, data: callOf(Probe.abi, 'add', 101) },
  { to: probe, data: callOf(Probe.abi, 'say', 40, 2), type: 'legacy' },
  { to: PAYEE, value: 9n },
];

let geth: Awaited<ReturnType<typeof startGeth>>;
let session: Awaited<ReturnType<typeof startSession>>;
let sides: { rpc; client; receipts }[];

const sign = async (client, { type, ...fields }) =>
  account.signTransaction({
    chainId: await client.getChainId(),
    gas: 3_000_000n,
    type,
    ...(type ? { gasPrice: FEES.maxFeePerGas } : FEES),
    ...fields,
  });

beforeAll(async () => {
  [geth, session] = await Promise.all([startGeth({ [from]: { balance: toHex(10n ** 20n) } }), startSession()]);
  await session.run('evm', 'allow', from, '--member', 'org0', '--deploy', '--wallet', 'org0');
  await session.run('wallet', 'send', 'treasury', '--to', keylessAccountOf(from), '--amount', '1000', '--token', 'QRT');
  sides = [geth.url, session.url].map(url => ({
    rpc: rpcOf(url),
    client: createWalletClient({ transport: http(url), pollingInterval: 50, cacheTime: 0 }).extend(publicActions),
    receipts: [],
  }));
  for (const { rpc, client, receipts } of sides)
    for (const [nonce, call] of CALLS.entries()) {
      const hash = await rpc('eth_sendRawTransaction', await sign(client, { ...call, nonce }));
      await client.waitForTransactionReceipt({ hash });
      receipts.push(await rpc('eth_getTransactionReceipt', hash));
    }
});
afterAll(() => Promise.all([geth[Symbol.asyncDispose](), session.network.close()]));

/** What follows from the chain id, the numbers of blocks or fees keeps only its type. Ours has a few more fields. */
const VARIES = /^(hash|(block|transaction)Hash|block(Number|Timestamp)|chainId|[vrs]|yParity|(effectiveG|g)asPrice)$/;
const OURS = /^(quorateTransaction|revertReason)$/;
const masked = answer =>
  JSON.parse(JSON.stringify(answer, (key, value) => (VARIES.test(key) && value !== null ? typeof value : value)));

async function expectSame(ask, present = masked) {
  const [theirs, ours] = await Promise.all(sides.map(async side => present(await ask(side))));
  expect(ours).toEqual(theirs);
  return ours;
}

const failure = ({ code, message, data }) => ({
  code,
  message: message.split(/[:;]/)[0],
  data: code === 3 ? data : null,
});

it.each([...CALLS.keys()])('shows and traces transaction %i alike', async at => {
  const lookUp =
    (method, ...more) =>
    ({ rpc, receipts }) =>
      rpc(method, receipts[at].transactionHash, ...more);
  await expectSame(lookUp('eth_getTransactionByHash'));
  await expectSame(lookUp('eth_getTransactionReceipt'), receipt =>
    masked(Object.fromEntries(Object.entries(receipt).filter(([key]) => !OURS.test(key)))),
  );
  for (const options of [
    {},
    { enableMemory: true, enableReturnData: true, disableStack: true, limit: 0 },
    { tracer: 'callTracer' },
    { tracer: 'callTracer', tracerConfig: { withLog: true } },
    { tracer: 'callTracer', tracerConfig: { onlyTopCall: true } },
  ])
    await expectSame(lookUp('debug_traceTransaction', options));
});

it('reads the state after each of them alike', async () => {
  for (const at of CALLS.keys())
    await expectSame(({ rpc, receipts }) => {
      const { blockNumber, blockHash } = receipts[at];
      return Promise.all([
        rpc('eth_getBalance', bank, blockNumber),
        rpc('eth_getBalance', PAYEE, { blockHash }),
        rpc('eth_getTransactionCount', bank, blockNumber),
        rpc('eth_getCode', proxy, blockNumber),
        rpc('eth_getStorageAt', proxy, '0x0', blockNumber),
        rpc('eth_call', { to: bank, data: dataOf('deposits', from) }, blockNumber),
        rpc('eth_getUncleCountByBlockHash', blockHash),
      ]);
    });
});

it('tries calls alike', async () => {
  const code = '0x475f5260205ff3';
  for (const { to, data, value = 0n } of CALLS.slice(4, 12)) {
    const call = { from, to, data, value: toHex(value), gas: '0x2dc6c0' };
    await expectSame(
      ({ rpc }) => rpc('eth_call', call, 'latest'),
      answer => (answer.code ? failure(answer) : answer),
    );
    await expectSame(({ rpc }) => rpc('debug_traceCall', call, 'latest', { tracer: 'callTracer' }));
    await expectSame(({ rpc }) => rpc('eth_createAccessList', call, 'latest'));
    await expectSame(({ rpc }) => rpc('eth_call', call, 'latest', { [to]: { code, balance: '0x55' } }));
  }
  for (const storage of ['state', 'stateDiff']) {
    const stateOverrides = { [probe]: { [storage]: { [pad('0x09')]: pad('0x01') } } };
    const call = { to: probe, data: callOf(Probe.abi, 'count'), gas: '0x186a0' };
    await expectSame(({ rpc }) => rpc('debug_traceCall', call, 'latest', { stateOverrides }));
  }
});

it('finds logs alike', async () => {
  const { topics } = sides[0].receipts[9].logs[0];
  for (const filter of [{}, { topics: [null, topics[1]] }, { topics: [null, null] }, { topics: [[topics[0], null]] }])
    await expectSame(({ rpc }) => rpc('eth_getLogs', { address: [bank, probe, proxy], fromBlock: '0x0', ...filter }));
});

it('refuses alike', async () => {
  for (const request of [
    ['eth_getLogs', { fromBlock: '0x1', toBlock: '0xffffff' }],
    ['eth_getLogs', { fromBlock: '0x2', toBlock: '0x1' }],
    ['eth_getBalance', bank, '0xffffff'],
    ['eth_getFilterChanges', '0x1'],
    ['debug_traceTransaction', pad('0x01')],
  ])
    await expectSame(({ rpc }) => rpc(...request), failure);
  for (const fields of [{ nonce: 0 }, { gas: 20_000n }, { value: 10n ** 30n }])
    await expectSame(
      async ({ rpc, client }) =>
        rpc('eth_sendRawTransaction', await sign(client, { to: PAYEE, nonce: CALLS.length, ...fields })),
      failure,
    );
  for (const method of ['eth_getTransactionByHash', 'eth_getTransactionReceipt', 'eth_getRawTransactionByHash'])
    await expectSame(({ rpc }) => rpc(method, pad('0x01')));
});

it('holds and replaces a waiting transaction alike', async () => {
  const submit =
    fields =>
    async ({ rpc, client }) =>
      rpc('eth_sendRawTransaction', await sign(client, { to: PAYEE, nonce: CALLS.length + 1, ...fields }));
  const expectPool = async () => {
    await expectSame(({ rpc }) => rpc('txpool_content'));
    await expectSame(({ rpc }) => rpc('txpool_contentFrom', from));
    expect(await expectSame(({ rpc }) => rpc('txpool_status'))).toEqual({ pending: '0x0', queued: '0x1' });
  };
  await expectSame(submit({ value: 1n }), hash => hash.length);
  await expectPool();
  await expectSame(submit({ value: 2n }), failure);
  await expectSame(submit({ maxFeePerGas: 10n ** 11n, maxPriorityFeePerGas: 10n ** 10n }), hash => hash.length);
  await expectPool();
});

it('gives blocks the fields of geth', async () => {
  const fieldsOf = block =>
    Object.keys(block)
      .filter(key => key !== 'requestsHash')
      .sort();
  await expectSame(({ rpc }) => rpc('eth_getBlockByNumber', 'latest', false), fieldsOf);
});
