/** Programs for etcd, unmodified, against the gateways of two members. */
import { spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { choosePorts } from '../../../../../../cli/network/ports.ts';
import { condaPrograms, sh } from '../../../../../support/outside-programs.ts';
import { eventually } from '../../../../../support/wait-until.ts';
import { type Gateway, type Gateways, startGateways } from '../gateway.ts';
import { go, python } from './tools.ts';

let all: Gateways;
let gateways: Gateway[];
let env: Record<string, string>;

beforeAll(async () => {
  const bin = await condaPrograms('etcd', 'kubernetes-server=1.34', 'kubernetes-client=1.34');
  all = await startGateways(4);
  gateways = await Promise.all([0, 1].map(member => all.start('etcd', member, 'apps')));
  env = { PATH: `${bin}:${process.env.PATH}`, A: gateways[0]!.address, B: gateways[1]!.address };
});
afterAll(() => all.close());

it.each([0, 1])("passes etcd's tests of its recipes at gateway %i", async at => {
  const output = await sh('./concurrency.test -test.v', await go(), { ETCD_ENDPOINT: gateways[at]!.address });
  expect(output.match(/^--- \w+/gm)).toEqual(Array(10).fill('--- PASS'));
});

it('serves etcdctl', async () => {
  const output = await sh(
    `a="etcdctl --endpoints $A"; b="etcdctl --endpoints $B"
    revision=$($a put colour red -w fields | sed -n 's/"Revision" : //p')
    $b get colour --print-value-only
    printf 'value("colour") = "red"\\n\\nput colour green\\n\\nput colour blue\\n\\n' | $b txn
    $a del colour
    timeout 3 $b watch colour --rev $revision || true
    lease=$($a lease grant 60 | cut -d' ' -f2)
    $a put leased 1 --lease $lease; $a lease keep-alive --once $lease; $b lease timetolive $lease --keys; $a lease revoke $lease
    $a lock job -- sh -c 'touch held; sleep 2; echo first' & until [ -e held ]; do sleep 0.1; done
    $b lock job echo second; wait
    timeout 4 $a elect mayor ours & timeout 3 $b elect --listen mayor || true; wait
    $a compact $((revision + 1)); $b get colour --rev $revision 2>&1 | tail -1`,
    all.network.scratch,
    env,
  );
  expect(output.replaceAll(/\s+/g, ' ')).toMatch(
    /^red SUCCESS OK 1 PUT colour red PUT colour green DELETE colour OK lease \w+ keepalived with TTL\(60\) .*keys\(\[leased\]\) lease \w+ revoked first second .*ours.*ours compacted revision \d+ Error: etcdserver: mvcc: required revision has been compacted $/,
  );
});

it('keeps the failover of a Go client that has a password and syncs its endpoints', async () => {
  const [doomed, survivor] = await Promise.all([all.start('etcd', 0, 'synced'), all.start('etcd', 0, 'synced')]);
  const directory = await go();
  await sh(`go build -o failover ${join(import.meta.dirname, 'failover.go')}`, directory);
  const client = spawn(join(directory, 'failover'), [doomed.address]);
  onTestFinished(() => void client.kill('SIGKILL'));
  const lines = createInterface(client.stdout)[Symbol.asyncIterator]();
  expect((await lines.next()).value).toBe(`[http://${doomed.address} http://${survivor.address}]`);
  await doomed.kill();
  client.stdin.end();
  expect((await lines.next()).value).toBe('kept');
});

it('lets Patroni take and lose the leader key', async () => {
  const output = await sh(
    `env/bin/python ${join(import.meta.dirname, 'patroni_leader.py')} $A $B`,
    await python(),
    env,
  );
  expect(output).toBe(
    'a takes it: True\nb takes it: False\nb sees: a\nb takes it after its expiry: True\na sees: b\nb gives it up: True\n',
  );
});

/** Until the test ends. Returns what runs a script, in which `$k` is kubectl. */
async function startApiServer(...more: string[]): Promise<(script: string) => Promise<string>> {
  const { scratch } = all.network;
  const port = (await choosePorts(0, 1))[0]!.rpc;
  await sh('openssl genrsa -out accounts.key 2048; echo "secret,admin,1,system:masters" > tokens.csv', scratch);
  const flags = `--etcd-servers=http://${env.A} --bind-address=127.0.0.1 --advertise-address=127.0.0.1 --secure-port=${port}
    --endpoint-reconciler-type=none --cert-dir=certs --token-auth-file=tokens.csv --service-account-issuer=test
    --service-account-key-file=accounts.key --service-account-signing-key-file=accounts.key --service-cluster-ip-range=10.0.0.0/24`;
  const server = spawn('kube-apiserver', [...flags.split(/\s+/), ...more], {
    cwd: scratch,
    env: { ...process.env, ...env },
    stdio: 'ignore',
  });
  onTestFinished(() => void server.kill('SIGKILL'));
  const k = `kubectl --server https://127.0.0.1:${port} --token secret --insecure-skip-tls-verify --cache-dir cache`;
  const run = (script: string) => sh(script, scratch, { ...env, k });
  await eventually('it is ready', async () =>
    (await run('$k get --raw /readyz; $k get namespace default').catch(() => '')).startsWith('ok'),
  );
  return run;
}

const CREATE_SECRET = '$k create secret generic db --from-literal=password=hunter2';

it.each(['vnd.kubernetes.protobuf', 'json', 'yaml'])(
  'tells kube-apiserver how to encrypt a Secret in %s',
  async type => {
    const run = await startApiServer(`--etcd-prefix=/${type}`, `--storage-media-type=application/${type}`);
    expect(await run(`${CREATE_SECRET} 2>&1 || true`)).toContain(
      'start kube-apiserver with --encryption-provider-config',
    );
  },
);

it('is the store of a kube-apiserver that encrypts its Secrets as the manual says', async () => {
  const manual = readFileSync(join(import.meta.dirname, '../../../../../../modules/coordination/README.md'), 'utf8');
  await sh(/^cat > encryption\.yaml.*?^END$/ms.exec(manual)![0], all.network.scratch);
  const run = await startApiServer('--encryption-provider-config=encryption.yaml');
  expect(await run(`${CREATE_SECRET}; $k get secret db -o jsonpath={.data.password} | base64 -d`)).toMatch(/hunter2$/);
  const stored = await run('etcdctl --endpoints $B get /registry/secrets/default/db --print-value-only');
  expect([stored.startsWith('k8s:enc:secretbox:'), stored.includes('hunter2')]).toEqual([true, false]);
  const output = await run(
    `$k create configmap first --from-literal=a=1
    $k get configmaps --watch --output-watch-events --no-headers > events & until grep -q first events; do sleep 0.1; done
    $k label configmap first b=2; $k delete configmap first
    until grep -q DELETED events; do sleep 0.1; done; kill %1; cut -d' ' -f1 events`,
  );
  expect(output).toMatch(/created\n.*labeled\n.*deleted.*\nADDED\nMODIFIED\nDELETED\n$/);
  expect(await run('etcdctl --endpoints $B get /registry/namespaces/default --keys-only')).toContain('default');
});
