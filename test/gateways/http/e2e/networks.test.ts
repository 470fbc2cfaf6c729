import { copyFileSync, rmSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { publicKeyOf } from '#crypto';
import { MODULE_CLIENTS, rpcClient } from '../../../../app/client.ts';
import { pinWallet } from '../../../../cli/gateway/network.ts';
import { readGenesis } from '../../../../cli/ledger/chain-info.ts';
import { nodesAt } from '../../../../cli/ledger/nodes.ts';
import { nodeHomes } from '../../../../cli/network/directory.ts';
import { plannedAddress } from '../../../../cli/network/plan.ts';
import { stopNode } from '../../../../cli/network/process.ts';
import { networkUp } from '../../../../cli/network/up.ts';
import { NetworkPin } from '../../../../client/rpc/network-pin.ts';
import { Follower } from '../../../../gateways/follower/follower.ts';
import { createLedger } from '../../../../gateways/http/ledger.ts';
import { genesisId as idOf } from '../../../../ledger/genesis/genesis.ts';
import { unwrap } from '../../../../ledger/types/errors.ts';
import { Repository } from '../../../../modules/supply/gateway/queries/repository.ts';
import { openStore } from '../../../../modules/supply/gateway/store.ts';
import { expectRefusal } from '../../../e2e/command-line.ts';
import { createFundedNetwork, newKey } from '../../../support/funded-network.ts';
import { temporaryDirectory } from '../../../support/temporary-directory.ts';
import { eventually } from '../../../support/wait-until.ts';
import { startStubServer } from '../../../unit/client/stub-server.ts';
import { callGateway, payment, planFor, startGateway, tokenFor } from './gateway.ts';

const home = temporaryDirectory();

it('keeps to its first network across restarts, although another one has the same chain id and funds the wallet', async () => {
  const key = newKey();
  const account = { keys: [publicKeyOf(key)], roles: ['submit' as const] };
  async function create(name: string) {
    const directory = join(home, name);
    const plan = { chainId: 'twin', validators: 1, senders: 1, baseUnits: 100n, moreAccounts: [[account]] };
    const { senders } = await createFundedNetwork(directory, { ...plan, engine: 'pbft' });
    const node = nodeHomes(directory)[0]!;
    onTestFinished(async () => void (await stopNode(node.home)));
    return { directory, payee: senders[0]!.address, ...node };
  }
  const [a, b] = [await create('a'), await create('b')];
  await networkUp(a.directory);
  const plan = await planFor(home, key, [a.rpcUrl, b.rpcUrl]);
  const gateway = await startGateway(plan);
  onTestFinished(async () => void (await gateway.kill()));
  const token = await tokenFor(plan.authHome, 'read', 'submit');
  const call = (path: string, options = {}) => callGateway(gateway.url + path, token, options);
  const pay = () => call('/v1/transactions?timeoutMs=60000', { key: 'invoice-1', body: payment(a.payee, '7') });
  expect((await pay()).status).toBe(200);

  await networkUp(b.directory);
  await expect(startGateway(plan)).rejects.toThrow(/OTHER_NETWORK.*different geneses/);
  const pin = new NetworkPin('');
  const epcis = new Repository(plan.urls, pin);
  await epcis.get('events', new URLSearchParams());
  await stopNode(a.home);

  const paths = ['/v1/outcome?key=invoice-1', '/v1/read/token_list?consistency=local', '/v1/collections/prices/keys'];
  for (const { json } of [await pay(), ...(await Promise.all(paths.map(path => call(path))))])
    expect(json).toMatchObject({ status: 503, code: 'OTHER_NETWORK', final: false });
  await eventually('it is not ready', async () => (await call('/health/ready')).json.code === 'OTHER_NETWORK');
  await expect(epcis.get('events', new URLSearchParams())).rejects.toThrow('OTHER_NETWORK');

  await gateway.kill();
  const onB = { ...plan, urls: [b.rpcUrl] };
  const genesisOf = ({ directory }: typeof a): string => join(directory, 'genesis.json');
  const own = ['--home', plan.home, '--rpc', b.rpcUrl, '--json'];
  const signing = [...own, '--wallet', plan.wallet, '--passphrase-file', plan.passphraseFile];
  const commands = [
    ['gateway', 'http', '--port', '0', '--auth-home', plan.authHome, ...signing],
    ['gateway', 'http', '--port', '0', '--auth-home', plan.authHome, '--genesis', genesisOf(b), ...signing],
    ['gateway', 'etcd', '--port', '0', '--namespace', 'apps', ...signing],
    ['gateway', 'zookeeper', '--port', '0', '--namespace', 'zoo', ...signing],
    ['supply', 'gateway', '--port', '0', ...signing],
    ['commit', 'agent', '--database', 'postgres://127.0.0.1:1/none', ...signing],
    ['export', 'kafka', '--brokers', '127.0.0.1:1', '--topic', 'ledger', '--genesis', genesisOf(a), ...own],
  ];
  for (const command of commands) expect(await expectRefusal(command), command.join(' ')).toBe('OTHER_NETWORK');

  // A home of an earlier release remembers nothing, but may have a subscription or the genesis.
  const folder = join(plan.home, 'gateway', plan.wallet);
  const genesisId = idOf(readGenesis(genesisOf(a)));
  rmSync(join(folder, `genesis-${genesisId}`));
  const store = openStore(folder);
  store.table('webhooks').set(['id', { genesisId, createdAt: 1 }]);
  store.close();
  expect(await expectRefusal(['supply', 'gateway', '--port', '0', ...signing])).toBe('OTHER_NETWORK');
  rmSync(folder, { recursive: true });
  copyFileSync(genesisOf(a), join(plan.home, 'genesis.json'));
  await expect(startGateway(onB)).rejects.toThrow(/OTHER_NETWORK.*--genesis/);
  const untouched = await rpcClient({ urls: [b.rpcUrl] }).call('account_get', { address: plannedAddress(account) });
  expect(unwrap(untouched).balances[0]!.amount).toBe('100');

  await (await startGateway(onB, '--genesis', genesisOf(b))).kill();
  await (await startGateway(onB)).kill();
});

it('remembers the network of a node that answers only later, and demands the genesis if it cannot', async () => {
  const [first, second] = ['aa'.repeat(32), 'bb'.repeat(32)];
  let genesisId: string | null = null;
  const node = await startStubServer(() =>
    genesisId === null ? { error: { code: -32601, message: 'not yet' } } : { result: { genesisId } },
  );
  onTestFinished(() => node.close());
  const start = (wallet: string, genesis?: string) =>
    pinWallet({ ...nodesAt({ urls: [node.url], clients: MODULE_CLIENTS }), home }, { wallet, genesis });
  const [one, other] = [await start('late'), await start('late')];
  genesisId = first;
  unwrap(await one.rpc.call('chain_getStatus', {}));
  genesisId = second;
  expect(await other.rpc.call('chain_getStatus', {})).toMatchObject({ error: { code: 'OTHER_NETWORK' } });
  await expect(start('late')).rejects.toMatchObject({ code: 'OTHER_NETWORK' });

  const queued = (genesis?: string) =>
    pinWallet(
      { ...nodesAt({ urls: [node.url], clients: MODULE_CLIENTS }), home },
      { wallet: 'queue', genesis },
      { hasQueue: true },
    );
  await expect(queued()).rejects.toMatchObject({ code: 'GENESIS_NEEDED' });
  await queued(second);
  await queued();

  // Unlike permissions, a link to nowhere stops root too.
  symlinkSync(join(home, 'nowhere', 'folder'), join(home, 'gateway', 'unwritable'));
  await expect(start('unwritable')).rejects.toMatchObject({ code: 'GENESIS_NEEDED' });
  await expect(start('unwritable', first)).rejects.toMatchObject({ code: 'OTHER_NETWORK' });
  await start('unwritable', second);
});

it('sends no transaction to a node of another network', async () => {
  const node = await startStubServer(() => ({ result: {} }));
  onTestFinished(() => node.close());
  const pin = new NetworkPin('');
  pin.check('', 'ab'.repeat(32));
  const answer = await rpcClient({ urls: [node.url], pin }).call('tx_submit', { tx: 'AA==' });
  expect(answer).toMatchObject({ error: { code: 'OTHER_NETWORK' } });
  expect(node.calls.map(({ method }) => method)).toEqual(['chain_getStatus']);
});

it('reads locally from a node that is behind what the gateway has seen', async () => {
  const node = await startStubServer(() => ({ result: {} }));
  onTestFinished(() => node.close());
  const ledger = createLedger({
    ...nodesAt({ urls: [node.url], clients: MODULE_CLIENTS }),
    rpc: rpcClient({ urls: [node.url], retryTimeoutMs: 0 }),
  });
  const read = (recency: object) => ledger.read('account_get', { address: 'qr1' }, recency);
  node.finalHeight = '9 9';
  unwrap(await read({}));
  node.finalHeight = '3 3';
  expect((await read({ consistency: 'local' })).ok).toBe(true);
  expect((await (await ledger.catchUp({ consistency: 'local' })).call('account_get', { address: 'qr1' })).ok).toBe(
    true,
  );
  expect(await read({ consistency: 'local', minHeight: 4 })).toMatchObject({ error: { code: 'NOT_CURRENT' } });
});

it('tells a reader how to begin anew when the network was created again under it', async () => {
  let genesisId = 'aa'.repeat(32);
  const block = { id: 'cc'.repeat(32), header: { height: 1 } };
  const node = await startStubServer(method => ({ result: method === 'chain_getStatus' ? { genesisId } : block }));
  onTestFinished(() => node.close());
  const options = { rpc: rpcClient({ urls: [node.url] }), follow: true, signal: new AbortController().signal };
  const follower = await Follower.open({ ...options, acceptsAnyRules: true, anew: 'give another --state' });
  genesisId = 'bb'.repeat(32);
  await expect(follower.blocks({ height: 2, index: 0, lastBlock: null }).next()).rejects.toMatchObject({
    code: 'OTHER_NETWORK',
    hint: expect.stringMatching(/give another --state$/),
  });
});
