/** viem and ethers, signing locally, on four validators. */
import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  Contract,
  ContractFactory,
  type InterfaceAbi,
  JsonRpcProvider,
  NonceManager,
  Wallet,
  WebSocketProvider,
} from 'ethers';
import { createWalletClient, encodeFunctionData, type Hex, http, type Log, publicActions, webSocket } from 'viem';
import { generatePrivateKey, privateKeyToAccount } from 'viem/accounts';
import { expect, it, type TestContext } from 'vitest';
import { publicKeyOf } from '#crypto';
import { plannedAddress } from '../../../../cli/network/plan.ts';
import { sendTransaction } from '../../../../client/transactions/send.ts';
import { unwrap } from '../../../../ledger/types/errors.ts';
import {
  callNode,
  createTestNetwork,
  finalHeight,
  start,
  startFromSnapshot,
  type TestNode,
  waitForSameHead,
} from '../../../e2e/network.ts';
import { newKey } from '../../../support/funded-network.ts';
import { eventually } from '../../../support/wait-until.ts';
import { type Artifact, artifactOf } from '../contracts.ts';
import { COSTLY_CODE } from '../machine/costly-code.ts';
import { allowing } from '../rules/harness.ts';

const [coin, deed, box, doublingBox, proxy] = ['Coin', 'Deed', 'Box', 'DoublingBox', 'Proxy'].map(name =>
  artifactOf('Standard', name),
) as [Artifact, Artifact, Artifact, Artifact, Artifact];
const probe = artifactOf('Probe');
const OTHER = `0x${'ab'.repeat(20)}` as const;
const wsOf = ({ url }: TestNode) => `${url.replace('http', 'ws')}/ws`;

async function startNetwork(context: TestContext) {
  const key = newKey();
  const manager = { keys: [publicKeyOf(key)], roles: ['submit', 'manage'] } as const;
  const { nodes } = await createTestNetwork(context, { senders: 1, moreAccounts: [[manager]], observers: [4] });
  const validators = nodes.slice(0, 4);
  await Promise.all(validators.map(node => start(node)));
  const allow = async (address: string, mayDeploy = true) => {
    const operations = [allowing(address.toLowerCase() as Hex, 'org0', mayDeploy)];
    unwrap(await sendTransaction(nodes[0]!.rpc, { address: plannedAddress(manager), key }, operations));
    await waitForSameHead(validators);
  };
  return { validators, observer: nodes[4]!, allow };
}

function viemAt(node: TestNode, transport = http(node.url)) {
  const account = privateKeyToAccount(generatePrivateKey());
  const client = createWalletClient({ account, transport, pollingInterval: 20, cacheTime: 0 }).extend(publicActions);
  const final = async (sent: Promise<Hex>) => client.waitForTransactionReceipt({ hash: await sent });
  return {
    client,
    final,
    address: account.address,
    deploy: async (artifact: Artifact, ...args: unknown[]) =>
      (await final(client.deployContract({ ...artifact, args, chain: null }))).contractAddress!,
    write: (address: Hex, { abi }: Artifact, functionName: string, ...args: unknown[]) =>
      final(client.writeContract({ address, abi, functionName, args, chain: null })),
    read: (address: Hex, { abi }: Artifact, functionName: string, ...args: unknown[]) =>
      client.readContract({ address, abi, functionName, args }),
  };
}

const setTo = (value: number) => encodeFunctionData({ abi: box.abi, functionName: 'set', args: [value] });

async function useViem(node: TestNode, watched: TestNode, allow: (address: string) => Promise<void>) {
  const { client, address, deploy, write, read, final } = viemAt(node);
  await allow(address);
  const watcher = viemAt(watched, webSocket(wsOf(watched)) as never).client;
  const token = await deploy(coin, [address]);
  const [seen, heads] = [[] as unknown[], [] as bigint[]];
  const transfers = { address: token, abi: coin.abi, eventName: 'Transfer', args: { to: OTHER } } as const;
  const stops = [
    watcher.watchContractEvent({ ...transfers, onLogs: logs => seen.push(...logs) }),
    watcher.watchBlockNumber({ onBlockNumber: number => heads.push(number) }),
  ];
  await watcher.getChainId();
  const [filter, blockFilter] = [
    await client.createContractEventFilter(transfers as never),
    await client.createBlockFilter(),
  ];
  const receipt = await write(token, coin, 'transfer', OTHER, 5);
  await write(token, coin, 'transfer', address, 1);
  expect(await read(token, coin, 'balanceOf', OTHER)).toBe(5n);
  const before = { address: token, abi: coin.abi, functionName: 'balanceOf', args: [OTHER] };
  expect(await client.readContract({ ...before, blockNumber: receipt.blockNumber - 1n })).toBe(0n);
  await expect(write(token, coin, 'transfer', OTHER, 10n ** 30n)).rejects.toThrow('ERC20InsufficientBalance');
  const expected = [{ args: { value: 5n }, transactionHash: receipt.transactionHash, blockHash: receipt.blockHash }];
  expect(await client.getContractEvents({ ...transfers, fromBlock: 0n })).toMatchObject(expected);
  expect(await client.getLogs({ fromBlock: 0n, address: token })).toHaveLength(3);
  expect(await client.getFilterChanges({ filter })).toMatchObject(expected);
  expect(await client.getFilterChanges({ filter })).toEqual([]);
  expect(await client.getFilterChanges({ filter: blockFilter })).toContain(receipt.blockHash);
  expect(await client.uninstallFilter({ filter })).toBe(true);
  await eventually('the subscriptions deliver', () => seen.length > 0 && heads.includes(receipt.blockNumber));
  expect(seen).toMatchObject(expected);
  for (const stop of stops) stop();
  (await (watcher.transport as unknown as { getRpcClient(): Promise<{ close(): void }> }).getRpcClient()).close();

  const block = await client.getBlock({ blockHash: receipt.blockHash, includeTransactions: true });
  expect(block).toMatchObject({
    logsBloom: receipt.logsBloom,
    transactions: [{ hash: receipt.transactionHash, nonce: 1 }],
  });
  expect(await client.getFeeHistory({ blockCount: 2, rewardPercentiles: [50] })).toMatchObject({
    reward: [[0n], [0n]],
  });

  const deeds = await deploy(deed);
  await write(deeds, deed, 'mint', address, 7);
  expect(await read(deeds, deed, 'ownerOf', 7)).toBe(address);
  const upgradeable = await deploy(proxy, await deploy(box), setTo(3));
  await write(upgradeable, box, 'upgradeToAndCall', await deploy(doublingBox), setTo(4));
  expect(await read(upgradeable, box, 'value')).toBe(8n);

  // A gap waits, and the nonces then take effect in order.
  const next = await client.getTransactionCount({ address });
  const send = (nonce: number) => client.sendTransaction({ to: upgradeable, data: setTo(nonce), nonce, chain: null });
  const late = await send(next + 1);
  expect(await client.getTransaction({ hash: late })).toMatchObject({ blockNumber: null, nonce: next + 1 });
  await Promise.all([final(send(next)), final(Promise.resolve(late))]);
  expect(await read(upgradeable, box, 'value')).toBe(BigInt(2 * (next + 1)));
  await expect(send(next)).rejects.toThrow(/nonce too low/);
  return token;
}

async function useEthers(node: TestNode, allow: (address: string) => Promise<void>) {
  const [provider, sockets] = [
    new JsonRpcProvider(node.url, undefined, { cacheTimeout: -1 }),
    new WebSocketProvider(wsOf(node)),
  ];
  provider.pollingInterval = 20;
  const wallet = new Wallet(generatePrivateKey(), provider);
  await allow(wallet.address);
  async function deploy({ abi, bytecode }: Artifact, ...args: unknown[]) {
    const deployed = await new ContractFactory(abi as InterfaceAbi, bytecode, wallet).deploy(...args);
    return (await deployed.waitForDeployment()) as Contract;
  }
  try {
    const token = await deploy(coin, [wallet.address]);
    const seen: bigint[] = [];
    await (token.connect(sockets) as Contract).on('Transfer', (_from, _to, value) => seen.push(value));
    await sockets.getBlockNumber();
    const burst = token.connect(new NonceManager(wallet)) as Contract;
    const sent = await Promise.all([1, 2, 3].map(value => burst.transfer!(OTHER, value, { type: value - 1 })));
    for (const each of sent) expect(await each.wait()).toMatchObject({ status: 1, type: each.type });
    expect((await provider.getTransaction(sent[0].hash))!.signature.serialized).toBe(sent[0].signature.serialized);
    expect(await token.balanceOf!(OTHER)).toBe(6n);
    expect(await token.queryFilter(token.filters.Transfer!(wallet.address), 0)).toHaveLength(3);
    await eventually('the subscription delivers', () => seen.length === 3);
    await expect(token.transfer!.staticCall(OTHER, 10n ** 30n)).rejects.toMatchObject({
      revert: { name: 'ERC20InsufficientBalance' },
    });
    const deeds = await deploy(deed);
    await (await deeds.mint!(wallet.address, 7)).wait();
    expect(await deeds.ownerOf!(7)).toBe(wallet.address);
    const { target } = await deploy(proxy, (await deploy(box)).target, setTo(3));
    const upgradeable = new Contract(target, box.abi as InterfaceAbi, wallet);
    await (await upgradeable.upgradeToAndCall!((await deploy(doublingBox)).target, setTo(4))).wait();
    expect(await upgradeable.value!()).toBe(8n);
  } finally {
    provider.destroy();
    await sockets.destroy();
  }
}

it('viem and ethers use standard contracts, and a fifth node joins by snapshot', async context => {
  const { validators, observer, allow } = await startNetwork(context);
  const token = await useViem(validators[0]!, validators[1]!, allow);
  await useEthers(validators[2]!, allow);

  appendFileSync(join(observer.home, 'config.toml'), '\n[sync]\nreplayBlocksMax = 4\n');
  await startFromSnapshot(observer);
  await eventually(
    'it has caught up',
    async () => (await finalHeight(observer).catch(() => 0)) >= (await finalHeight(validators[0]!)),
  );
  const joined = viemAt(observer);
  await allow(joined.address);
  await waitForSameHead([...validators, observer]);
  expect(await joined.read(token, coin, 'balanceOf', OTHER)).toBe(5n);
  expect((await joined.write(token, coin, 'approve', OTHER, 1)).status).toBe('success');
  await expect(joined.client.getLogs({ fromBlock: 0n })).rejects.toThrow('pruned history unavailable');
  const [{ blockNumber }] = (await viemAt(validators[0]!).client.getLogs({ fromBlock: 0n })) as unknown as [Log];
  await expect(joined.client.getBlock({ blockNumber: blockNumber! })).rejects.toThrow('pruned history unavailable');
  expect(await (await fetch(`${observer.url}/contract/${token}`)).text()).toContain('This node has no blocks before');
  await waitForSameHead([...validators, observer]);
});

it('what is not allowed or never ends has a clear result, the same on all nodes', async context => {
  const { validators, allow } = await startNetwork(context);
  const { client, address, deploy, final, read } = viemAt(validators[0]!);
  await expect(deploy(probe)).rejects.toThrow('the sender is not allowed');
  await allow(address, false);
  await expect(deploy(probe)).rejects.toThrow('may not deploy');
  await allow(address);
  const to = await deploy(probe);
  await expect(read(to, probe, 'spin')).rejects.toThrow('out of gas');

  const calls = ['spin', 'dive'].map(functionName => {
    const args = functionName === 'dive' ? [0] : [];
    return { to, data: encodeFunctionData({ abi: probe.abi, functionName, args }) };
  });
  const costly = [COSTLY_CODE.blsG2Add, COSTLY_CODE.pairing, COSTLY_CODE.blake2, COSTLY_CODE.blake2].map(data => ({
    data,
  }));
  const sending = [...calls, ...costly].map((call, at) =>
    final(client.sendTransaction({ ...call, nonce: 1 + at, gas: 2n ** 24n, chain: null })),
  );
  const receipts = await Promise.all(sending);
  // The gas of the recursion runs out before its depth does.
  expect(receipts.map(({ status }) => status === 'success')).toEqual([false, true, false, false, false, false]);
  await waitForSameHead(validators);
  for (const { transactionHash: hash } of receipts) {
    const [first, ...others] = await Promise.all(
      validators.map(node => callNode(node, 'eth_getTransactionReceipt', { hash })),
    );
    for (const other of others) expect(other).toEqual(first);
  }
  // Whether a view ends early depends on the machine, so it is reported and not asserted.
  const blocks = await Promise.all(
    receipts.map(each => callNode(validators[0]!, 'chain_getBlock', { height: Number(each.blockNumber) })),
  );
  await context.annotate(
    `heights and views: ${blocks.map(({ header, certificate }) => `${header.height}/${certificate!.view}`)}`,
  );
});
