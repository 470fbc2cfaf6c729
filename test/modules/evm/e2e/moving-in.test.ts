/** What the tools of an Ethereum network count on: hashes, ether, the pool, the past and traces. */
import { erc20Abi, keccak256, pad, parseEventLogs, recoverTransactionAddress, toHex, toRlp, zeroAddress } from 'viem';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { operationOf } from '../../../../client/transactions/transaction.ts';
import { publicKeyText } from '../../../../ledger/crypto/keys.ts';
import { evmAddressOf } from '../../../../ledger/system/members/alias.ts';
import { tokenAddressOf } from '../../../../modules/evm/rules/addresses.ts';
import { call } from '../../../../modules/evm/rules/call.ts';
import { eventually } from '../../../support/wait-until.ts';
import { stranger } from '../../../unit/ledger/fixtures.ts';
import { SIGNER, signer } from '../rules/harness.ts';
import { abi, dataOf, rpcOf, startSession } from './session.ts';

const QRT = tokenAddressOf('QRT');
const PAYEE = `0x${'7a'.repeat(20)}` as const;
let session: Awaited<ReturnType<typeof startSession>>;
let { client, rpc, send, run, bank } = {} as typeof session;

beforeAll(async () => {
  session = await startSession(2, ['pbft', 'heartbeatMs=1000']);
  ({ client, rpc, send, run, bank } = session);
});
afterAll(() => session.network.close());

const allBlocks = async () => {
  const heights = Array.from({ length: Number(await client.getBlockNumber()) + 1 }, (_, height) => toHex(height));
  return Promise.all(heights.map(height => rpc('eth_getBlockByNumber', height, true)));
};

it('has logs of a token that add up to its balances, whatever has moved them', async () => {
  const pay = (to, amount) => run('wallet', 'send', 'treasury', '--to', to, '--amount', amount, '--token', 'QRT');
  await pay(stranger.address, '5');
  const unregistered = await client.getBlockNumber();
  await run(
    'members',
    'add-account',
    'org0',
    '--key',
    publicKeyText(stranger.keys[0]!),
    '--roles',
    'submit',
    '--wallet',
    'org0',
  );
  await pay(stranger.address, '1');
  await run('token', 'burn', 'QRT', '--amount', '2', '--wallet', 'treasury');
  await run('contract', 'send', 'QRT', 'transfer', PAYEE, '3', '--wallet', 'treasury');
  await send({ to: bank, data: dataOf('payOnceOfTwice', PAYEE, 40) });
  await send({ to: PAYEE, value: 500n });
  await run('contract', 'send', bank, 'deposit()', '--value', '8', '--wallet', 'treasury');
  expect(await client.getBalance({ address: bank })).toBe(968n);
  for (const toBlock of [unregistered, await client.getBlockNumber()]) {
    const logs = await client.getContractEvents({ address: QRT, abi: erc20Abi, fromBlock: 0n, toBlock });
    const sums = new Map<string, bigint>([[evmAddressOf(stranger.address), 0n]]);
    for (const { args } of logs)
      for (const [at, change] of [
        [args.from, -args.value],
        [args.to, args.value],
      ])
        sums.set(at.toLowerCase(), (sums.get(at.toLowerCase()) ?? 0n) + change);
    sums.delete(zeroAddress);
    expect(sums.size).toBeGreaterThan(3);
    for (const [address, sum] of sums)
      expect(await client.getBalance({ address, blockNumber: toBlock }), address).toBe(sum);
  }
  expect(await client.getBalance({ address: PAYEE })).toBe(543n);
  const toPayee = await client.getContractEvents({
    address: QRT,
    abi: erc20Abi,
    eventName: 'Transfer',
    args: { to: PAYEE },
    fromBlock: 0n,
  });
  expect(toPayee.map(log => log.args.value)).toEqual([3n, 40n, 500n]);
  const receipt = await client.getTransactionReceipt({ hash: toPayee[2].transactionHash });
  expect(parseEventLogs({ abi: erc20Abi, logs: receipt.logs })).toMatchObject([{ args: { value: 500n } }]);
});

it('names each block and transaction by the hash of what it shows, on all nodes', async () => {
  const blocks = await allBlocks();
  const names = `parentHash sha3Uncles miner stateRoot transactionsRoot receiptsRoot logsBloom #difficulty #number
    #gasLimit #gasUsed #timestamp extraData mixHash nonce #baseFeePerGas withdrawalsRoot #blobGasUsed #excessBlobGas
    parentBeaconBlockRoot`.split(/\s+/);
  for (const [height, block] of blocks.entries()) {
    const fields = names.map(name => (name[0] === '#' ? block[name.slice(1)].replace(/^0x0$/, '0x') : block[name]));
    expect(keccak256(toRlp(fields))).toBe(block.hash);
    expect(block.parentHash).toBe(blocks[height - 1]?.hash ?? pad('0x'));
    expect(block.extraData).toBe(`0x${(await rpc('chain_getBlock', height)).id}`);
    expect((await rpc('eth_getBlockByHash', block.hash, false)).number).toBe(block.number);
    expect(BigInt(block.logsBloom) !== 0n).toBe((await rpc('eth_getLogs', { blockHash: block.hash })).length > 0);
    for (const { hash, from, accessList } of block.transactions) {
      const raw = await rpc('eth_getRawTransactionByHash', hash);
      expect(keccak256(raw)).toBe(hash);
      const signedBy = (await recoverTransactionAddress({ serializedTransaction: raw })).toLowerCase();
      expect(signedBy).toBe(accessList.length === 0 ? from : '0x1fadcf64a010ac84e38b88431d18bbe7d5a6b995');
      const { blockHash, quorateTransaction } = await rpc('eth_getTransactionReceipt', hash);
      expect(blockHash).toBe(block.hash);
      if (signedBy !== from)
        expect((await rpc('eth_getTransactionReceipt', `0x${quorateTransaction}`)).transactionHash).toBe(hash);
    }
  }
  const { number, hash, extraData } = blocks.at(-1);
  const found = await fetch(`${session.url}/search?q=${hash}`, { redirect: 'manual' });
  expect(found.headers.get('location')).toBe(`/block/${extraData.slice(2)}`);
  const other = rpcOf(session.network.urls[1]!);
  await eventually('the block', async () => (await other('eth_getBlockByNumber', number, false))?.hash === hash);
  for (const block of ['pending', 'latest'])
    expect(await rpc('eth_call', { to: bank, data: dataOf('hashOf', 2) }, block)).toBe(blocks[2].hash);
});

it('shows the pool on each node, and replaces a waiting transaction for a higher fee', async () => {
  const other = rpcOf(session.network.urls[1]!);
  const filter = await other('eth_newPendingTransactionFilter');
  const [chainId, next] = [await client.getChainId(), await client.getTransactionCount({ address: SIGNER })];
  const submit = async (through, nonce, gasPrice, value) =>
    through(
      'eth_sendRawTransaction',
      await signer.signTransaction({ chainId, nonce, gasPrice, gas: 21_000n, to: PAYEE, value }),
    );
  const first = await submit(rpc, next + 1, 5n, 1n);
  const queuedAt = async through => Object.values((await through('txpool_content')).queued[signer.address] ?? {});
  await eventually('the first', async () => (await queuedAt(other))[0]?.hash === first);
  expect((await submit(other, next + 1, 5n, 2n)).message).toMatch(/^replacement transaction underpriced/);
  const second = await submit(other, next + 1, 6n, 0n);
  await eventually('the second', async () => (await queuedAt(rpc))[0]?.hash === second);
  expect(await rpc('txpool_status')).toEqual({ pending: '0x0', queued: '0x1' });
  const gap = await submit(rpc, next, 0n, 0n);
  await client.waitForTransactionReceipt({ hash: second });
  expect(await rpc('eth_getTransactionByHash', first)).toBeNull();
  expect((await other('eth_getFilterChanges', filter)).filter(hash => hash !== gap)).toEqual([first, second]);
  expect((await submit(rpc, next, 0n, 10n ** 30n)).message).toMatch(/^nonce too low/);
  expect((await submit(rpc, 2n ** 64n - 1n, 0n, 0n)).message).toMatch(/^nonce has max value/);
  expect((await submit(rpc, next + 2, 0n, 10n ** 30n)).message).toMatch(/^insufficient funds/);
});

it('traces each transaction of a block on the state that it has met, and reads the past', async () => {
  const nonce = await client.getTransactionCount({ address: SIGNER });
  const before = await client.getBlockNumber();
  const submit = at =>
    client.sendTransaction({
      chain: null,
      gas: 200_000n,
      to: bank,
      data: dataOf('deposit'),
      value: 10n,
      nonce: nonce + at,
    });
  const later = [await submit(1), await submit(2)];
  const hashes = [await submit(0), ...later];
  const receipts = await Promise.all(hashes.map(hash => client.waitForTransactionReceipt({ hash })));
  expect(new Set(receipts.map(receipt => receipt.blockNumber)).size).toBe(1);
  await eventually('later blocks', async () => (await client.getBlockNumber()) > receipts[0].blockNumber + 1n);
  for (const [at, hash] of hashes.entries()) {
    const { gas, structLogs } = await rpc('debug_traceTransaction', hash);
    expect(gas).toBe(Number(receipts[at].gasUsed));
    expect(Object.values(structLogs.find(step => step.op === 'SLOAD').storage)).toEqual([pad(toHex(10 * at))]);
  }
  const depositsAt = blockNumber =>
    client.readContract({ address: bank, abi, functionName: 'deposits', args: [SIGNER], blockNumber });
  expect([await depositsAt(before), await depositsAt(receipts[0].blockNumber)]).toEqual([0n, 30n]);
  expect(await rpc('eth_getCode', bank, '0x1')).toBe('0x');
  const { transactionHash } = await send({ to: bank, data: dataOf('pay', PAYEE, 1, true) });
  expect(await rpc('debug_traceTransaction', transactionHash, { tracer: 'callTracer' })).toMatchObject({
    error: 'execution reverted',
    revertReason: 'undone',
    calls: [{ type: 'CALL', to: PAYEE, value: '0x1' }],
  });
  const endless = await rpc('debug_traceCall', { data: '0x5b5f56' }, 'latest');
  expect(endless.message).toBe('the trace has more than 15 MiB; use callTracer, disableStack or limit');
  const timed = await rpc('debug_traceCall', { data: '0x5b5f56' }, 'latest', { tracer: 'callTracer', timeout: '1us' });
  expect(timed.message).toBe('execution timeout');
});

it('runs a call on a changed state', async () => {
  const opensAt = overrides => rpc('eth_call', { to: bank, data: dataOf('opensAt') }, 'latest', { [bank]: overrides });
  await send({ to: bank, data: dataOf('lock', 9) });
  expect(await opensAt({ stateDiff: { [pad('0x05')]: pad('0x01') } })).toBe(pad('0x09'));
  expect(await opensAt({ stateDiff: { [pad('0x01')]: pad('0x02') } })).toBe(pad('0x02'));
  expect(await opensAt({ state: { [pad('0x05')]: pad('0x01') } })).toBe(pad('0x'));
  // Returns its own balance.
  expect(await opensAt({ code: '0x475f5260205ff3', balance: '0x77' })).toBe(pad('0x77'));
  expect((await opensAt({ state: {}, stateDiff: {} })).message).toContain('state or stateDiff');
  const precompile = pad('0x04', { size: 20 });
  const replaced = await rpc('eth_call', { to: precompile }, 'latest', { [precompile]: { code: '0x00' } });
  expect(replaced.message).toContain('has no code or slots to override');
  const atLastNonce = { [PAYEE]: { nonce: toHex(2n ** 64n - 1n) } };
  for (const method of ['eth_call', 'eth_estimateGas', 'eth_createAccessList'])
    expect((await rpc(method, { from: PAYEE, data: '0x00' }, 'latest', atLastNonce)).message).toMatch(/^nonce has max/);
});

it('estimates the gas with which a callee succeeds, also if its caller would go on without it', async () => {
  // call(gas() / 2, PAYEE, 0, 0, 0, 0, 0), which fills five slots. The caller returns whether that has succeeded.
  const codes = {
    [bank]: { code: `0x5f5f5f5f5f73${PAYEE.slice(2)}5a60011cf15f5260205ff3` },
    [PAYEE]: { code: `0x${'5a5a55'.repeat(5)}` },
  };
  const gas = await rpc('eth_estimateGas', { to: bank }, 'latest', codes);
  expect(await rpc('eth_call', { to: bank, gas }, 'latest', codes)).toBe(pad('0x01'));
});

it('opens a timelock while nobody sends anything', async () => {
  const { timestamp } = await client.getBlock();
  await send({ to: bank, data: dataOf('lock', timestamp + 3n) });
  await eventually(
    'the time',
    async () => (await rpc('eth_call', { to: bank, data: dataOf('open') }, 'latest')) === '0x',
  );
  expect((await client.getBlock()).timestamp).toBeGreaterThanOrEqual(timestamp + 3n);
});

it('has Multicall3 from block 0 on, and takes addresses with a checksum', async () => {
  const multicallAddress = '0xcA11bde05977b3631167028862bE2a173976CA11';
  const contracts = [{ address: QRT, abi: erc20Abi, functionName: 'symbol' }];
  expect(await client.multicall({ multicallAddress, contracts, allowFailure: false, blockNumber: 0n })).toEqual([
    'QRT',
  ]);
  const data = new Uint8Array();
  expect(operationOf(call, { to: multicallAddress, data })).toEqual(
    operationOf(call, { to: multicallAddress.toLowerCase(), data }),
  );
});
