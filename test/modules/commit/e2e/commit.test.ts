import { once } from 'node:events';
import { readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import pg from 'pg';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { readGenesis } from '../../../../cli/ledger/chain-info.ts';
import { walletFromSecret } from '../../../../client/wallet/wallet.ts';
import { trustedGenesis } from '../../../../ledger/proof/trusted-genesis.ts';
import { unwrap } from '../../../../ledger/types/errors.ts';
import {
  commitId,
  type Party,
  type PostgresWork,
  postgresParticipant,
  type Terms,
  takePart,
  verifyCommit,
} from '../../../../modules/commit/client/index.ts';
import { sealMessage } from '../../../../modules/commit/client/message.ts';
import { WORKING } from '../../../../modules/commit/protocol/standing.ts';
import { expectRefusal, runCommand } from '../../../e2e/command-line.ts';
import { runNode, withSources } from '../../../e2e/documented-code.ts';
import { newKey } from '../../../support/funded-network.ts';
import { POSTGRES, type Postgres, startPostgres } from '../../../support/postgres.ts';
import { temporaryDirectory } from '../../../support/temporary-directory.ts';
import { eventually } from '../../../support/wait-until.ts';
import { type Consortium, FUNDS, startConsortium } from './consortium.ts';

const ROOT = join(import.meta.dirname, '../../../..');
const ALL = [0, 1, 2];

describe('atomic commit', POSTGRES, () => {
  let server: Postgres;
  let consortium: Consortium;
  let pools: pg.Pool[] = [];
  let parties: Party<PostgresWork>[];

  beforeAll(async () => {
    server = await startPostgres({ max_prepared_transactions: 20, synchronous_commit: 'off' });
    consortium = await startConsortium([server, server, server]);
    const { rpc, wallets, databases } = consortium;
    pools = databases.map(connectionString => new pg.Pool({ connectionString }));
    parties = pools.map((pool, i) => ({ rpc, wallet: wallets[i]!, participant: postgresParticipant(pool) }));
  });
  afterAll(async () => {
    await Promise.all(pools.map(pool => pool.end()));
    await consortium?.close();
    await server?.stop();
  });

  const inserting =
    ({ name }: Terms): PostgresWork =>
    sql =>
      sql.query('INSERT INTO changes VALUES ($1)', [name]);
  const run = (terms: Terms, ...works: PostgresWork[]) =>
    Promise.all(parties.map((party, i) => takePart(party, terms, works[i] ?? inserting(terms))));
  const codesOf = (results: Awaited<ReturnType<typeof run>>) => results.map(each => each.ok || each.error.code);
  const quorate = async (...args: string[]) => (await runCommand([...args, ...consortium.options])).stdout;
  const signing = (name: string) => ['--wallet', name, '--passphrase-file', consortium.passphraseFile];
  async function expectCopies({ name }: Terms, copies: number): Promise<void> {
    expect(await consortium.copiesOf(name)).toEqual([copies, copies, copies]);
    expect(await Promise.all(ALL.map(consortium.preparedIn))).toEqual([0, 0, 0]);
  }

  test('2pc commits once without any agent, and that can be shown and proven', async () => {
    const terms = consortium.terms("order '1' \u001b[2J");
    const id = commitId(terms);
    for (const _ of ['first', 'again']) expect((await run(terms)).map(unwrap)).toEqual([id, id, id]);
    await expectCopies(terms, 1);
    expect(await quorate('commit', 'list', 'carrier')).toMatch(/order '1' �\[2J +2pc +committed/);
    expect(await quorate('commit', 'show', id)).toMatch(/outcome +committed.*voted(\s+qr1\w+ +yes){3}.*0\.01 +QRT/s);
    expect(await quorate('wallet', 'balance', 'seller')).toContain('10.01');
    expect(await quorate('wallet', 'statement', 'seller')).toContain(`by deal ${id}`);
    expect(await quorate('deal', 'list')).toContain(id);
    const file = join(consortium.home, 'order.proof');
    await quorate('commit', 'proof', id, '--out', file);
    expect(await quorate('verify', file, '--genesis', consortium.genesis)).toMatch(/outcome\W+committed/);
    const demand = { id, genesis: trustedGenesis(readGenesis(consortium.genesis)), maxAgeMs: 3_600_000 };
    expect(unwrap(verifyCommit(readFileSync(file, 'base64'), demand)).record).toMatchObject({
      terms,
      outcome: 'committed',
    });
  });

  test.each<[string, PostgresWork, string]>([
    ['fails', sql => sql.query('INSERT INTO changes VALUES (NULL)'), 'not-null'],
    ['hides a failure', sql => sql.query('SELECT 1 / 0').catch(() => {}), 'a statement of the work has failed'],
    [
      'commits by itself',
      sql => sql.query("BEGIN; INSERT INTO changes VALUES ('commits by itself'); COMMIT"),
      'must not send COMMIT',
    ],
    [
      'rolls back and goes on',
      async sql => {
        await sql.query('ROLLBACK').catch(() => {});
        await sql.query("INSERT INTO changes VALUES ('rolls back and goes on')").catch(() => {});
      },
      'must not send ROLLBACK',
    ],
    [
      'begins anew',
      sql => sql.query("ABORT AND CHAIN; INSERT INTO changes VALUES ('begins anew'); END"),
      'must not send ABORT',
    ],
  ])('all abort if the work of one %s', async (name, work, reason) => {
    const terms = consortium.terms(name, { timeoutMs: 3_600_000 });
    const results = await run(terms, work);
    expect(codesOf(results)).toEqual(['ABORTED', 'ABORTED', 'ABORTED']);
    expect(results[0]).toMatchObject({ error: { message: expect.stringContaining(reason) } });
    await expectCopies(terms, 0);
  });

  test('work can recover with a savepoint, and sends nothing once it has ended', async () => {
    const terms = consortium.terms('savepoint');
    let late: () => Promise<unknown> = async () => {};
    const recovering: PostgresWork = async sql => {
      await sql.query('SAVEPOINT trial; SELECT 1 / 0').catch(() => sql.query('ROLLBACK TO trial'));
      await inserting(terms)(sql);
      late = () => inserting(terms)(sql);
    };
    expect(codesOf(await run(terms, recovering))).toEqual([true, true, true]);
    await expect(late()).rejects.toMatchObject({ code: 'WORK_ENDED' });
    await expectCopies(terms, 1);
  });

  test.each([1, 2])('more orders for one lock than a pool of %i has connections all commit', async max => {
    const pool = new pg.Pool({ connectionString: consortium.databases[0], max });
    onTestFinished(() => pool.end());
    const party = { ...parties[0]!, participant: postgresParticipant(pool) };
    const alone = { participants: [party.wallet.address], payments: [] };
    const orders = [1, 2, 3, 4].map(i => consortium.terms(`crowd ${max} ${i}`, alone));
    const results = await Promise.all(orders.map(terms => takePart(party, terms, sql => sql.query('LOCK changes'))));
    expect(codesOf(results)).toEqual([true, true, true, true]);
  });

  test('work that changes its role is prepared under that of the connection', async () => {
    const terms = consortium.terms('role');
    const asTenant: PostgresWork = async sql => {
      await inserting(terms)(sql);
      await sql.query('SET ROLE pg_monitor');
    };
    const { participant, wallet } = parties[0]!;
    const branch = { id: commitId(terms), account: wallet.address };
    await participant.prepare(branch, asTenant, terms.until);
    const { rows } = await pools[0]!.query('SELECT owner = current_user AS is_own FROM pg_prepared_xacts');
    await participant.abort(branch);
    expect(rows).toEqual([{ is_own: true }]);
  });

  test('a prepared participant aborts without a vote once a block after the deadline has none', async () => {
    const terms = consortium.terms('silenced', { timeoutMs: 2_000 });
    const { rpc } = parties[0]!;
    const refusal = { ok: false, error: { code: 'NOT_AUTHORISED', message: 'suspended', hint: '' } };
    const mute = {
      ...rpc,
      call: (method, ...rest) => (method.startsWith('tx_submit') ? refusal : rpc.call(method, ...rest)),
    } as typeof rpc;
    expect(codesOf([await takePart({ ...parties[0]!, rpc: mute }, terms, inserting(terms))])).toEqual(['ABORTED']);
    await expectCopies(terms, 0);
  });

  test('all abort if the buyer cannot pay', async () => {
    const [from, to] = consortium.wallets.map(({ address }) => address);
    const terms = consortium.terms('dear', { payments: [{ from: from!, to: to!, token: 'QRT', amount: 2n * FUNDS }] });
    expect((await run(terms))[0]).toMatchObject({ error: { data: { cause: { code: 'INSUFFICIENT_BALANCE' } } } });
    await expectCopies(terms, 0);
  });

  test('two that wait for each other in different databases end at the deadline', async () => {
    const participants = consortium.wallets.slice(0, 2).map(({ address }) => address);
    const a = consortium.terms('a', { participants, timeoutMs: 2_000 });
    const b = { ...a, name: 'b' };
    const lock: PostgresWork = sql => sql.query('LOCK changes');
    const first = [takePart(parties[0]!, a, lock), takePart(parties[1]!, b, lock)];
    for (const terms of [a, b])
      await eventually(
        'it has voted',
        async () => (await consortium.rpc.call('commit_get', { id: commitId(terms) })).ok,
      );
    const results = await Promise.all([...first, takePart(parties[1]!, a, lock), takePart(parties[0]!, b, lock)]);
    expect(codesOf(results)).toEqual(Array(4).fill('ABORTED'));
    await expectCopies(a, 0);
  });

  test('a party that could not vote does not begin', async () => {
    const stranger = unwrap(walletFromSecret(newKey()));
    const attempt = async (terms: Terms, wallet = parties[0]!.wallet) =>
      codesOf([await takePart({ ...parties[0]!, wallet }, terms, () => expect.fail('the work has begun'))])[0];
    expect(await attempt(consortium.terms('x'), stranger)).toBe('NOT_A_PARTICIPANT');
    expect(await attempt(consortium.terms('x', { participants: [stranger.address], payments: [] }), stranger)).toBe(
      'UNKNOWN_SENDER',
    );
    expect(await attempt(consortium.terms('x', { ledger: 'other' }))).toBe('WRONG_LEDGER');
    expect(await attempt(consortium.terms('x', { ledger: 'other', protocol: '3pc' }))).toBe('WRONG_LEDGER');
    expect(await attempt({ ...consortium.terms('x'), protocol: '3pc' })).toBe('BAD_TERMS');
    expect(() => postgresParticipant(new pg.Client() as never)).toThrow('needs a pool');
  });

  test('a server without prepared transactions gets an error that names the setting', async () => {
    const plain = await startPostgres();
    const pool = new pg.Pool({ connectionString: plain.url() });
    onTestFinished(() => pool.end().then(plain.stop));
    const terms = consortium.terms('plain');
    const result = await takePart({ ...parties[0]!, participant: postgresParticipant(pool) }, terms, inserting(terms));
    expect(result).toMatchObject({ error: { message: expect.stringContaining('max_prepared_transactions = 0') } });
    const agent = ['commit', 'agent', ...signing('buyer'), ...consortium.options, '--database'];
    expect(await expectRefusal([...agent, plain.url()])).toBe('PREPARED_TRANSACTIONS_OFF');
    for (const url of [plain.url('missing'), 'postgres://127.0.0.1:port/shop'])
      expect(await expectRefusal([...agent, url])).toBe('DATABASE_FAILED');
    for (const wrong of [
      ['shop.db'],
      [plain.url(), '--port', '7500'],
      [plain.url(), '--port', '7500', '--peer', 'seller=nowhere'],
    ])
      expect(await expectRefusal([...agent, ...wrong], 2)).toBe('USAGE');
  });

  test('anyone can expire what an application has left, and its agent then rolls it back', async () => {
    const terms = consortium.terms('left', { timeoutMs: 3_000 });
    const [id, { participant, wallet }] = [commitId(terms), parties[0]!];
    const unreachable = () => Promise.reject(new Error('the database is gone'));
    const journal = { ...participant.journal };
    const left = takePart({ ...parties[0]!, participant: { ...participant, journal } }, terms, inserting(terms), {
      graceMs: 0,
    });
    await eventually('it has voted', async () => (await consortium.rpc.call('commit_get', { id })).ok);
    journal.get = unreachable;
    expect(
      await expectRefusal(['commit', 'proof', id, '--out', join(consortium.home, 'no'), ...consortium.options]),
    ).toBe('NOT_DECIDED');
    expect(codesOf([await left])).toEqual(['OUTCOME_UNKNOWN']);
    expect(await quorate('commit', 'expire', id, ...signing('carrier'))).toContain('aborted');
    expect(await participant.recover(wallet.address)).toEqual([id]);
    await Promise.all(ALL.map(consortium.startAgent));
    await eventually('the agent has finished it', () => consortium.logs[0]!.includes(`aborted ${id} left`));
    await expectCopies(terms, 0);
  });

  test('an agent takes only what its peers have signed', async () => {
    const [buyer, seller] = consortium.wallets;
    const terms = consortium.terms('forged', { protocol: '3pc' });
    const message = { terms, from: seller!.address, standing: { ...WORKING, phase: 'aborted' } } as const;
    const post = async (body: Uint8Array) =>
      (await fetch(consortium.agentUrls[0]!, { method: 'POST', body: body.slice() })).status;
    const sealed = sealMessage(seller!.key, message);
    const refused = [
      sealMessage(newKey(), message),
      sealed.with(-1, sealed.at(-1)! ^ 1),
      sealMessage(seller!.key, { ...message, terms: { ...terms, protocol: '2pc' } }),
      sealMessage(seller!.key, { ...message, terms: { ...terms, participants: [seller!.address] } }),
      new Uint8Array(5_000),
    ];
    expect(await Promise.all(refused.map(post))).toEqual([403, 403, 403, 403, 413]);
    const entry = () => parties[0]!.participant.journal.get({ id: commitId(terms), account: buyer!.address });
    expect([await entry(), await post(sealed)]).toEqual([null, 204]);
    await eventually('it has aborted', async () => (await entry())?.standing.phase === 'aborted');
  });

  test('3pc finishes with every validator stopped, and is recorded afterwards', async () => {
    await consortium.killValidator();
    const [good, bad] = ['good', 'bad'].map(name => consortium.terms(name, { protocol: '3pc' })) as [Terms, Terms];
    expect(codesOf(await run(good))).toEqual([true, true, true]);
    expect(codesOf(await run(bad, inserting(bad), sql => sql.query('SELECT 1 / 0')))).toEqual(Array(3).fill('ABORTED'));
    await expectCopies(good, 1);
    await expectCopies(bad, 0);
    await consortium.startValidator();
    for (const [terms, outcome] of [
      [good, 'committed'],
      [bad, 'aborted'],
    ] as const)
      await expect
        .poll(() => consortium.rpc.call('commit_get', { id: commitId(terms) }))
        .toMatchObject({ value: { outcome, signers: { length: 3 } } });
  });

  test('Ctrl-C ends an agent in order', async () => {
    const agent = consortium.agents[2]!;
    expect((await Promise.all([once(agent, 'exit'), agent.kill('SIGINT')]))[0]).toEqual([0, null]);
  });

  test('the example prints what the README says, and has its code', () => {
    const [directory, example] = [temporaryDirectory(), 'modules/commit/example/order.js'];
    symlinkSync(join(ROOT, 'node_modules'), join(directory, 'node_modules'));
    writeFileSync(join(directory, 'order.mjs'), withSources(example));
    const [BUYER_DATABASE, SELLER_DATABASE] = consortium.databases;
    const printed = runNode(directory, ['order.mjs'], { BUYER_DATABASE, SELLER_DATABASE });
    const readme = readFileSync(join(ROOT, 'modules/commit/README.md'), 'utf8');
    expect(readme).toContain(`\`\`\`\n${printed}\`\`\``);
    expect(readFileSync(join(ROOT, example), 'utf8')).toContain(/```js\n(.*?)```/s.exec(readme)![1]);
  });
});
