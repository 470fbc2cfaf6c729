/** docs/module-tutorial.md with the installed package alone, and then what a consortium goes on to do with that network. */
import { spawnSync } from 'node:child_process';
import { appendFileSync, cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { decryptKeys, rpcClient, sendOperations, unwrap } from '../../../../app/index.ts';
import { reservePorts } from '../../../../cli/network/port-reservation.ts';
import { npm, packageIn } from '../../../e2e/installed-package.ts';
import { temporaryDirectory } from '../../../support/temporary-directory.ts';
import { eventually } from '../../../support/wait-until.ts';
import { json } from '../fixtures.ts';
import { RUNAWAYS } from '../runaways.ts';
import { tutorialSteps } from '../tutorial.ts';

const PASSPHRASE = 'only for this tutorial';
const work = temporaryDirectory();
const folder = join(work, 'empty');
const env = { ...process.env, PATH: `${join(work, 'global', 'bin')}:${process.env.PATH}` };

/** The network gets free ports, because other tests run at the same time. */
const QUORATE = `quorate() {
  if [ "$1 $2" = 'network create' ]; then
    command quorate "$@" --base-port 0 > created.txt
    export QUORATE_RPC=$(grep -om1 'http://127.0.0.1:[0-9]*' created.txt)
  else command quorate "$@"
  fi
}`;

const shell = script => spawnSync('bash', ['-ec', script], { cwd: folder, env, encoding: 'utf8' });

function run(script) {
  const { status, stdout, stderr } = shell(script);
  expect(status, stdout + stderr).toBe(0);
  return stdout;
}

const answer = command => JSON.parse(run(`quorate ${command} --json`));
const urls = () => answer('network status net').nodes.map(({ rpcUrl }) => rpcUrl);
const walletOf = async name =>
  unwrap(await decryptKeys(readFileSync(join(folder, 'net/wallets', `${name}.json`), 'utf8'), PASSPHRASE));

function decide(proposal, voters = ['org1', 'org2']) {
  run(`quorate validators propose ${proposal} --wallet org0`);
  const [{ id }] = answer('validators proposals').proposals;
  for (const voter of voters) run(`quorate validators vote ${id} --wallet ${voter}`);
}

const install = file => run(`for node in net/node?; do quorate module install ${file} --home $node; done`);

async function expectOneHistory() {
  const heights = () => answer('network status net').nodes.map(({ status }) => status.finalHeight);
  const height = Math.max(...heights());
  await eventually('all nodes have the block', () => Math.min(...heights()) >= height);
  const blocks = urls().map(url => answer(`block get ${height} --rpc ${url}`).id);
  expect(blocks).toEqual(Array(5).fill(blocks[0]));
}

beforeAll(() => {
  const { install, tarball, offline } = packageIn(work);
  install();
  npm(work, 'install', '--global', '--prefix', join(work, 'global'), ...offline, tarball);
  mkdirSync(folder);
});

afterAll(() => void shell('quorate network down net'));

it('the tutorial runs as written, and prints what it describes', () => {
  const script = tutorialSteps().map(({ file, text }) => (file ? `cat > ${file} <<'END'\n${text}END` : text));
  const stdout = run([QUORATE, ...script].join('\n'));
  expect(stdout).toMatch(/\bpass 1\b/);
  expect(stdout).toContain('"status": "confirmed"');
  expect(stdout).toMatch(/^EUR +500\.00$/m);
  expect(stdout).toContain('lc-1 over 50000 cents is paid');
  expect(stdout.split(/^valid$/m)[1]).toMatch(/status +paid/);
  expect(stdout).toContain('"incoterm": "DAP"');
  using database = new DatabaseSync(join(folder, 'ledger.db'));
  expect(
    database
      .prepare('SELECT id, status FROM credit_letters')
      .all()
      .map(row => ({ ...row })),
  ).toEqual([{ id: 'lc-1', status: 'paid' }]);
});

it('a fifth validator joins, and stops at each version that its operator has not installed', async () => {
  Object.assign(env, { QUORATE_HOME: 'net', QUORATE_PASSPHRASE: PASSPHRASE });
  run('quorate network up net');
  env.QUORATE_RPC = urls()[0];
  const { nodeKey, validatorKey } = answer('node create --home net/node4 --genesis net/genesis.json');
  const peers = /^peers = \[[^\]]*\]/m.exec(readFileSync(join(folder, 'net/node0/config.toml'), 'utf8'))[0];
  const port = reservePorts(3);
  const config = `[network]\nlisten = "127.0.0.1:${port}"\n${peers}\n[rpc]\nlisten = "127.0.0.1:${port + 1}"\n[metrics]\nlisten = "127.0.0.1:${port + 2}"\n`;
  writeFileSync(join(folder, 'net/node4/config.toml'), config);
  run(`quorate members add-node ${nodeKey} --name node4 --member org0 --role validator --wallet org0`);
  for (const { hash } of answer('module show credit').versions) {
    const stopped = shell('quorate node start --home net/node4');
    expect(stopped.stderr).toMatch(new RegExp(`^error: MODULE_NOT_INSTALLED: .*${hash}`, 'm'));
    run(
      `quorate module get ${hash} --out fetched.js; quorate module install fetched.js --hash ${hash} --home net/node4`,
    );
  }
  run('quorate network up net');
  decide(`add ${validatorKey} --name node4 --member org0`);
  await expectOneHistory();
});

it('the module is upgraded under load, and no operation is refused or lost', async () => {
  const source = join(folder, 'credit/letter.ts');
  const migrations = /migrations: \[(.*)\],/;
  writeFileSync(
    source,
    readFileSync(source, 'utf8').replace(
      migrations,
      "migrations: [$1, migration(letter, old => ({ ...old, incoterm: 'FOB' }))],",
    ),
  );
  run('quorate module pack credit --out credit-3.js; quorate token mint EUR --to org3 --amount 100000 --wallet org0');
  install('credit-3.js');
  const rpc = rpcClient({ urls: urls() });
  const buyer = await walletOf('org3');
  const { finalHeight } = unwrap(await rpc.call('chain_getStatus', {}));
  const from = finalHeight + 60;
  decide(`module credit-3.js --from-height ${from}`);
  const terms = {
    ...JSON.parse(readFileSync(join(folder, 'letter.json'), 'utf8')),
    seller: buyer.address,
    amount: '1',
    incoterm: 'CIF',
  };
  const heights = new Map();
  async function load(_, client) {
    for (let i = 0, height = 0; height < from + 30; i++) {
      const id = `load-${client}-${i}`;
      ({ height } = unwrap(await sendOperations(rpc, buyer, [json('credit.open', { ...terms, id })])));
      heights.set(id, height);
    }
  }
  await Promise.all(Array.from({ length: 40 }, load));
  const listed = new Map();
  let cursor = null;
  do {
    const { result } = unwrap(
      await rpc.call('module_query', { query: 'credit.find', params: { prefix: 'load-', cursor } }),
    );
    for (const { key, value } of result.items) listed.set(key, value.incoterm);
    cursor = result.next;
  } while (cursor !== null);
  // Its height is the earliest: the validators may need a few more blocks to declare that they are ready.
  const upgraded = answer('module show credit').active.from;
  expect(upgraded).toBeGreaterThanOrEqual(from);
  expect(listed).toEqual(new Map([...heights].map(([id, height]) => [id, height < upgraded ? 'FOB' : 'CIF'])));
  expect(new Set(listed.values()).size).toBe(2);
});

it('bundles with mistakes are refused at packing, or give every node the same receipt', async () => {
  run('quorate module new counter');
  const counter = readFileSync(join(folder, 'counter/module.ts'), 'utf8');
  const START = '    const next = ';
  const packing = (inside, before = '') => {
    writeFileSync(join(folder, 'counter/module.ts'), before + counter.replace(START, () => `${inside}\n${START}`));
    return shell('quorate module pack counter --out counter.js');
  };
  for (const [inside, before] of [
    ['Date.now();'],
    ['calls++;', 'let calls = 0;'],
    ['for (;;);'],
    ["throw new Error('x');"],
    ["state.set('kv/revision', null);"],
  ])
    expect(packing(inside, before).stderr).toMatch(/^error: MODULE_INVALID: /);

  // The trial of `pack` does not guess these amounts.
  const cases = [
    ...Object.values(RUNAWAYS)
      .filter(body => !/note|say|sha256Hex|text\(/.test(body))
      .map(body => [body, 'TOO_MUCH_WORK']),
    ["throw new Error('x');", 'MODULE_FAILED'],
    ["state.set('kv/revision', null);", 'MODULE_FAILED'],
    ["entry(amount, () => 'kv/revision').set(state, 1n);", 'MODULE_FAILED'],
    ['Math.max.calls = 1;', 'MODULE_FAILED'],
    ["return refuse('TOTAL_TOO_LARGE', String(++global.calls));", 'TOTAL_TOO_LARGE'],
    ["return refuse('TOTAL_TOO_LARGE', String(++global.calls));", 'TOTAL_TOO_LARGE'],
  ];
  const inside = cases.map(([body], i) =>
    `if (payload.amount === ${1_000 + i}n) (() => { ${body} })();`.replace(/\(\(\) => \{ (return .*) \}\)\(\);/, '$1'),
  );
  expect(packing(inside.join('\n'), 'const global = { calls: 0 };').stderr).toBe('');
  install('counter.js');
  decide('module counter.js');
  const rpc = rpcClient({ urls: urls() });
  const sender = await walletOf('org1');
  for (const [i, [body, code]] of cases.entries()) {
    const { error } = await sendOperations(rpc, sender, [json('counter.add', { amount: String(1_000 + i) })]);
    expect(error.code, body).toBe(code);
    if (code === 'TOTAL_TOO_LARGE') expect(error.data.receipt.concerns).toBe('1');
  }
  run(`quorate module send counter.add '{"amount": "2"}' --wallet org0`);
  expect(answer("module query counter.total '{}'").result).toEqual({ total: '2' });
  await expectOneHistory();
});

it('a changed bundle is refused by its hash', () => {
  cpSync(join(folder, 'counter.js'), join(folder, 'changed.js'));
  appendFileSync(join(folder, 'changed.js'), '// changed\n');
  expect(shell('quorate module install changed.js --home net/node0').stderr).toMatch(/^error: MODULE_CHANGED: /);
  run('quorate network down net');
  const { file } = answer('module install counter.js --home net/node1');
  cpSync(join(folder, 'credit-1.js'), file);
  expect(shell('quorate node start --home net/node1').stderr).toMatch(/^error: MODULE_CHANGED: /m);
  install('counter.js');
});

it('node verify replays it all, on the first node and on the fifth', () => {
  for (const node of ['node0', 'node4']) expect(answer(`node verify --home net/${node}`).findings).toEqual([]);
});
