/** Programs for ZooKeeper, unmodified, against the gateways of two members. */
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { sh } from '../../../../../support/outside-programs.ts';
import { type Gateway, type Gateways, startGateways } from '../gateway.ts';
import { java, python } from './tools.ts';

let all: Gateways;
let gateways: Gateway[];
const jvm = "java -cp 'lib/*'";

beforeAll(async () => {
  all = await startGateways(4);
  gateways = await Promise.all([0, 1].map(member => all.start('zookeeper', member, 'zoo', '--allow-public-acls')));
});
afterAll(() => all.close());

/** Of the tests that pass on ZooKeeper 3.9.3, with the reason. */
const FAILING = {
  test_create_large_value: 'it writes 512 KB, and a transaction has at most 300 KB',
};

it("passes kazoo's tests", async () => {
  const output = await sh(
    `env/bin/python -m pytest -p running_server -o addopts= --timeout 60 -q -rf \\
      kazoo/tests/test_{client,cache,lock,watchers,barrier,counter,election,lease,partitioner,party,queue}.py \\
      -k 'not (TestClientConstructor or TestSSLClient or TestReconfig or TestSessionCallbacks)' --tb=short --show-capture=no || true`,
    await python(),
    { ZK_HOST: gateways[1]!.address, PYTHONPATH: import.meta.dirname, PYTHONDONTWRITEBYTECODE: '1' },
  );
  expect(
    [...output.matchAll(/^FAILED \S+::(\w+)/gm)].map(([, name]) => name),
    output,
  ).toEqual(Object.keys(FAILING));
  expect(output).toContain(`${217 - Object.keys(FAILING).length} passed`);
});

it('serves zkCli', async () => {
  const commands =
    'create /app v1;create -s -e /app/n-;set -s /app v2;get /app;ls -R /app;getAllChildrenNumber /app;addauth digest u:p;whoami;setAcl /app auth::cdrwa;getAcl /app;deleteall /app;ls /;quit';
  const output = await sh(
    `tr ';' '\\n' <<< '${commands}' | ${jvm} org.apache.zookeeper.ZooKeeperMain -server ${gateways[0]!.address} 2>&1`,
    await java(),
  );
  expect(output).toMatch(
    /Created \/app\/n-0000000000\n.*dataVersion = 1\n.*\nv2\n\/app\n\/app\/n-0000000000\n1\n.*digest: u\n'digest,'u:.*: cdrwa\n\[(\w+, )*zookeeper\]/s,
  );
});

it("serves Curator's mutex, leader latch and cache", async () => {
  const addresses = gateways.map(each => each.address).join(' ');
  const output = await sh(`${jvm} ${join(import.meta.dirname, 'Recipes.java')} ${addresses}`, await java());
  expect(output).toBe('mutex [false, true]\nlatch [false, b]\ncached\n');
});
