import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { MODULE_TABLES } from '../../../../app/tables.ts';
import { table } from '../../../../client/module-tables.ts';
import type { Rpc } from '../../../../client/rpc/rpc.ts';
import { operationOf } from '../../../../client/transactions/transaction.ts';
import { type Target, unavailable } from '../../../../gateways/sql/database.ts';
import { type ExportOptions, exportLedger } from '../../../../gateways/sql/exporter.ts';
import { remove } from '../../../../ledger/system/kv/delete.ts';
import { AMOUNT_MAX } from '../../../../ledger/system/tokens/token.ts';
import { transfer } from '../../../../ledger/system/tokens/transfer.ts';
import { utf8 } from '../../../../ledger/types/bytes.ts';
import { err, unwrap } from '../../../../ledger/types/errors.ts';
import { call as callContract } from '../../../../modules/evm/rules/call.ts';
import { sourcesTables } from '../../../../modules/sources/tables.ts';
import { expectRefusal, runCommand } from '../../../e2e/command-line.ts';
import { createFundedNetwork, TOKEN } from '../../../support/funded-network.ts';
import { POSTGRES, type Postgres, startPostgres } from '../../../support/postgres.ts';
import { temporaryDirectory } from '../../../support/temporary-directory.ts';
import { eventually } from '../../../support/wait-until.ts';
import { startExporter } from '../../follower/e2e/exporter.ts';
import {
  CAPTURED,
  INJECTION,
  type Ledger,
  putting,
  QUOTED_KEY,
  startLedger,
  writeHistory,
} from '../../follower/e2e/history.ts';
import { contentOf, ledgerBalances, newPostgres, newSqlite, rowsOf, type TestDatabase } from './databases.ts';

const scratch = temporaryDirectory();
let ledger: Ledger;

beforeAll(async () => {
  ledger = await startLedger(join(scratch, 'net'));
  await writeHistory(ledger);
});
afterAll(() => ledger?.stop());

const runExport = async ({ to }: TestDatabase, ...more: string[]) =>
  (await runCommand([...ledger.exportTo(to), ...more, '--json'])).json<{ height: number; transactions: number }>();

const pay = (amount = 1n) =>
  ledger.send(ledger.alice, operationOf(transfer, { token: TOKEN, to: ledger.bob.address, amount }));

/** For tables and faults that the command line cannot be given. */
const exportWith = ({ target }: TestDatabase, options: Partial<ExportOptions>) =>
  exportLedger({
    rpc: ledger.rpc,
    genesis: ledger.genesis,
    target,
    tables: MODULE_TABLES.tables,
    follow: false,
    signal: new AbortController().signal,
    onProgress() {},
    onRetry() {},
    ...options,
  });

async function expectLikeFreshExport(db: TestDatabase): Promise<void> {
  const fresh = newSqlite();
  await runExport(fresh);
  expect(await contentOf(db)).toEqual(await contentOf(fresh));
  expect(await rowsOf(db, 'balances')).toEqual(await ledgerBalances(ledger.rpc));
}

async function expectNumbers(db: TestDatabase): Promise<void> {
  const euros = "FROM transfers WHERE token = 'EUR'";
  const numbers = async (sql: string) => (await db.query(sql)).map(({ n }) => Number(n));
  expect(await numbers(`SELECT amount AS n ${euros} ORDER BY amount`)).toEqual([1, 400, 1_000, Number(AMOUNT_MAX)]);
  expect(await numbers(`SELECT sum(amount) AS n ${euros} AND amount > 50 AND amount < '5000'`)).toEqual([1_400]);
  expect(await numbers('SELECT quantity AS n FROM supply_event_items WHERE quantity > 2')).toEqual([12.5]);
}

const heights = table({
  name: 'heights',
  version: 1,
  text: '',
  columns: { height: ['integer', ''] },
  key: ['height'],
  onBlock: (rows, { header: { height } }) => rows.insert({ height }),
});

const heightsWithIds = table({
  name: 'heights',
  version: 2,
  text: '',
  columns: { height: ['integer', ''], id: ['text', ''] },
  key: ['height'],
  indexed: ['id'],
  onBlock: (rows, { id, header: { height } }) => rows.insert({ height, id }),
});

function testsOfBoth(newDatabase: () => TestDatabase | Promise<TestDatabase>): void {
  async function exported(): Promise<TestDatabase> {
    const db = await newDatabase();
    await runExport(db);
    return db;
  }

  it('has every block and transaction', async () => {
    const db = await newDatabase();
    const { height, transactions } = await runExport(db);
    const { finalHeight, head, time } = unwrap(await ledger.rpc.call('chain_getStatus', {}));
    const content = await contentOf(db);
    expect(height).toBe(finalHeight);
    expect(content.blocks).toHaveLength(height + 1);
    expect(content.blocks!.at(-1)).toMatchObject({ height, id: head, time, transaction_count: 1 });
    expect(content.transactions).toHaveLength(transactions);
    expect(content.transactions!.filter(({ succeeded }) => !succeeded)).toMatchObject([
      { sender: ledger.bob.address, refusal: 'INSUFFICIENT_BALANCE', operations: [{ payload: { amount: '1' } }] },
      { refusal: 'BAD_ID', operations: [{ kind: 'supply.admit', payload: { ids: ['a\uFFFDb'] } }] },
    ]);
    expect(content.events![0]).toMatchObject({ kind: 'tokens.created', attributes: { name: INJECTION } });
    const accounts = unwrap(await ledger.rpc.call('member_listAccounts', { member: 'org0' })).items;
    expect(content.accounts).toEqual(accounts.map(({ address }) => ({ address, member: 'org0' })));
  });

  it('has exact transfers, which add up to the balances of the ledger', async () => {
    const { tokens, transfers, balances } = await contentOf(await exported());
    const [admin, alice, bob] = [ledger.admin.address, ledger.alice.address, ledger.bob.address];
    expect(tokens![0]).toEqual({ token: 'EUR', name: INJECTION, decimals: 2 });
    const euros = transfers!.filter(({ token }) => token === 'EUR');
    expect(euros.map(row => [row.kind, row.from_account, row.to_account, row.amount])).toEqual([
      ['tokens.minted', null, admin, AMOUNT_MAX],
      ['tokens.transferred', admin, alice, 1_000n],
      ['tokens.burnt', admin, null, 1n],
      ['deals.paid', alice, bob, 400n],
    ]);
    expect(balances).toEqual(await ledgerBalances(ledger.rpc));
    expect(balances).toContainEqual({
      account: alice,
      token: 'EUR',
      amount: 0n,
      set_aside: 600n,
      staked: 0n,
      frozen: false,
    });
    for (const { account, token, amount, set_aside, staked } of balances!) {
      const sum = (side: string) =>
        transfers!.reduce(
          (all, row) => all + (row.token === token && row[side] === account ? (row.amount as bigint) : 0n),
          0n,
        );
      expect(sum('to_account') - sum('from_account')).toBe(
        (amount as bigint) + (set_aside as bigint) + (staked as bigint),
      );
    }
  });

  it('compares, sorts and sums amounts as numbers', async () => {
    await expectNumbers(await exported());
  });

  it('has values, supply events and logs, whatever their bytes', async () => {
    const content = await contentOf(await exported());
    expect(content.kv_values!.map(row => [row.key, row.value, row.value_text, row.expires])).toEqual([
      ['binary', Uint8Array.of(0xff, 0xc0), null, null],
      ['empty', utf8(''), '', null],
      ['nul', utf8('a\0b'), null, null],
      [QUOTED_KEY, utf8(INJECTION), INJECTION, unwrap(await ledger.rpc.call('kv_get', { key: QUOTED_KEY })).until],
    ]);
    const described = content.supply_events!.map(({ hash, type, voided, conflict }) => {
      const items = content.supply_event_items!.filter(({ event_hash }) => event_hash === hash);
      for (const { unconfirmed } of items) expect(Boolean(unconfirmed)).toBe(conflict !== null);
      const texts = items.map(({ role, item, quantity, unit }) => `${role} ${item} ${quantity} ${unit}`);
      return `${type}${voided ? ', void' : ''}${conflict ? `, ${conflict}` : ''}: ${texts.join(', ').replaceAll('https://id.gs1.org', '')}`;
    });
    expect(described.sort()).toEqual([
      'AggregationEvent: parent /00/095210010000000017 null null, child /01/09521001001014/21/1 null null',
      'ObjectEvent, NOT_COMMISSIONED: object /01/09521001001014/21/3 null null',
      'ObjectEvent, void: object /01/09521001001014/21/2 null null',
      'ObjectEvent: object /00/095210010000000017 null null',
      'ObjectEvent: object /01/09521001001014/21/1 null null, object /01/09521001001014/10/A 0.1 KGM',
      'ObjectEvent: object /01/09521001001014/21/4 null null',
      'ObjectEvent: object /01/09521001001014/21/4 null null',
      'OpeningStock, void: object /01/09521002001013/10/B 12.5 null',
    ]);
    expect(content.supply_events!.find(({ event }) => event === CAPTURED.replace('\\u0000', '\uFFFD'))).toMatchObject({
      event_time: '2025-03-01T09:00:00.000Z',
      action: 'ADD',
      biz_step: 'https://ref.gs1.org/cbv/BizStep-commissioning',
    });
    expect(content.evm_logs).toMatchObject([
      { log_index: 0, topic0: `0x${'7'.padStart(64, '0')}`, topic1: null, data: `0x${'00'.repeat(600)}` },
    ]);
  });

  it('answers the queries of its manual', async () => {
    const db = await exported();
    const manual = readFileSync(new URL('../../../../gateways/sql/README.md', import.meta.url), 'utf8');
    const queries = /^```sql\n(.*?)^```$/ms.exec(manual)![1]!.split('\n\n');
    expect(queries).toHaveLength(4);
    for (const query of queries) expect(await db.query(query), query).not.toEqual([]);
  });

  it('continues where it stopped, and changes and deletes earlier rows', async () => {
    const { admin, bob, send } = ledger;
    await send(admin, putting('later', utf8('1')));
    const db = await exported();
    expect(await runExport(db)).toMatchObject({ transactions: 0 });
    const everything = { token: TOKEN, amount: 1_000_000n };
    await send(
      admin,
      operationOf(transfer, { ...everything, to: bob.address }),
      operationOf(remove, { key: 'later', condition: null }),
    );
    expect(await runExport(db)).toMatchObject({ transactions: 1 });
    await expectLikeFreshExport(db);
    await send(bob, operationOf(transfer, { ...everything, to: admin.address }));
  });

  it('writes each row once if the answer to a commit is lost, and beside another export', async () => {
    const db = await exported();
    await pay();
    let commits = 0;
    const losing: Target = {
      name: db.to,
      async connect() {
        const real = await db.target.connect();
        return {
          ...real,
          async transaction(work) {
            const result = await real.transaction(work);
            if (++commits === 2) throw unavailable(db.to, 'the answer was lost');
            return result;
          },
        };
      },
    };
    const retries: string[] = [];
    const onRetry = ({ message }: { message: string }) => void retries.push(message);
    await exportWith(db, { target: losing, onRetry });
    await pay();
    await exportWith(db, { onRetry, onProgress: async () => void (await exportWith(db, {})) });
    expect(retries).toEqual([expect.stringContaining('lost'), expect.stringContaining('another export')]);
    await expectLikeFreshExport(db);
  });

  it('fills new, changed and dropped tables, keeps views, and refuses to go back', async () => {
    const db = await exported();
    await exportWith(db, { tables: [...MODULE_TABLES.tables, heights] });
    await db.query('CREATE VIEW own AS SELECT height FROM heights');
    await db.query('DROP TABLE balances');
    await pay();
    const tables = [...MODULE_TABLES.tables, heightsWithIds];
    await exportWith(db, { tables });
    const blocks = await rowsOf(db, 'blocks');
    expect(await rowsOf(db, 'heights', tables)).toEqual(blocks.map(({ height, id }) => ({ height, id })));
    expect(await db.query('SELECT * FROM own')).toHaveLength(blocks.length);
    await expectLikeFreshExport(db);
    await expect(exportWith(db, { tables: [heights] })).rejects.toMatchObject({ code: 'SCHEMA_TOO_NEW' });
  });

  it('without old blocks, empties no table, and begins those of contracts where the others are', async () => {
    const db = await newDatabase();
    const { height } = await exportWith(db, { tables: [heights] });
    const pruned = err({ code: 'PRUNED', message: 'no block at height 1 here', hint: '' });
    const call: Rpc['call'] = async (method, ...rest) =>
      method === 'chain_getBlock' && Object(rest[0]).height === 1 ? pruned : ledger.rpc.call(method, ...rest);
    const migrating = exportWith(db, { tables: [heightsWithIds], rpc: { ...ledger.rpc, call } });
    await expect(migrating).rejects.toMatchObject({ code: 'PRUNED' });
    expect(await rowsOf(db, 'heights', [heights])).toHaveLength(height + 1);

    await ledger.send(ledger.admin, operationOf(callContract, { to: null, data: Uint8Array.of(0) }));
    await exportWith(db, { tables: [heights, ...sourcesTables], rpc: { ...ledger.rpc, call } });
    expect(await rowsOf(db, 'contract_calls')).toMatchObject([{ height: height + 1, succeeded: true, name: null }]);

    await db.query("UPDATE contract_calls SET text = 'amount: 5.00 QRT'");
    const later = sourcesTables.map(each => ({ ...each, version: each.version + 1 }));
    await exportWith(db, { tables: [heights, ...later], rpc: { ...ledger.rpc, call } });
    expect(await rowsOf(db, 'contract_calls')).toMatchObject([{ height: height + 1, text: null }]);
  });

  it('refuses a database of another network or history, and a table that is not its own', async () => {
    const db = await exported();
    await db.query('CREATE TABLE heights (mine integer)');
    await expect(exportWith(db, { tables: [heights] })).rejects.toMatchObject({ code: 'TABLE_EXISTS' });
    const before = await contentOf(db);
    await pay();
    await db.query(`UPDATE export_cursors SET block_id = '${'0'.repeat(64)}'`);
    expect(await expectRefusal(ledger.exportTo(db.to))).toBe('OTHER_HISTORY');
    const other = await startLedger(join(temporaryDirectory(), 'net'));
    try {
      expect(await expectRefusal(other.exportTo(db.to))).toBe('OTHER_NETWORK');
    } finally {
      await other.stop();
    }
    expect(await contentOf(db)).toEqual(before);
  });
}

describe('the export to SQLite', () => {
  testsOfBoth(newSqlite);

  it('converts amounts that are only text in place, and keeps what users have added', async () => {
    const db = newSqlite();
    await runExport(db);
    const { length: transfers } = await rowsOf(db, 'transfers');
    using file = new DatabaseSync(db.to.slice('sqlite:'.length));
    const columns = 'height, transaction_index, event_index, time, kind, token, from_account, to_account';
    file.exec(`ALTER TABLE transfers RENAME TO recent;
      CREATE TABLE transfers (height INTEGER, transaction_index INTEGER, event_index INTEGER, time TEXT, kind TEXT,
        token TEXT, from_account TEXT, to_account TEXT, amount TEXT NOT NULL,
        PRIMARY KEY (height, transaction_index, event_index)) STRICT;
      INSERT INTO transfers SELECT ${columns}, amount_exact FROM recent;
      DROP TABLE recent;
      CREATE INDEX own_index ON transfers (amount);
      CREATE VIEW own_view AS SELECT amount FROM transfers WHERE token = 'EUR' AND amount BETWEEN 50 AND 5000;
      CREATE TABLE own_notes (h, t, e, FOREIGN KEY (h, t, e) REFERENCES transfers ON DELETE CASCADE);
      INSERT INTO own_notes SELECT height, transaction_index, event_index FROM transfers;
      CREATE TRIGGER own_trigger AFTER INSERT ON transfers BEGIN
        INSERT INTO own_notes VALUES (new.height, new.transaction_index, new.event_index); END`);
    await pay();
    expect(await runExport(db)).toMatchObject({ transactions: 1 });
    await expectNumbers(db);
    await expectLikeFreshExport(db);
    expect(await db.query('SELECT * FROM own_view ORDER BY 1')).toEqual([{ amount: 400 }, { amount: 1_000 }]);
    expect(await db.query('SELECT * FROM own_notes')).toHaveLength(transfers + 1);
    expect(await db.query("SELECT name FROM pragma_index_info('own_index')")).toEqual([{ name: 'amount' }]);
    expect(await db.query('PRAGMA foreign_key_check')).toEqual([]);
  });

  it('follows the ledger, waits for another writer, and leaves one file when it is stopped', async () => {
    const db = newSqlite();
    const path = db.to.slice('sqlite:'.length);
    const exporter = startExporter(ledger.exportTo(db.to));
    await exporter.reach((await pay()).height);
    const writer = new DatabaseSync(path, { timeout: 10_000 });
    writer.exec('BEGIN IMMEDIATE');
    const { height } = await pay();
    await eventually('it says that it waits', () => exporter.stderr.includes('database is locked'));
    writer.close();
    await exporter.reach(height);
    await exporter.kill('SIGINT');
    expect(readdirSync(dirname(path))).toEqual(['ledger.db']);
    await expectLikeFreshExport(db);
  });

  it('says what is wrong with its options, without showing a password', async () => {
    const { to } = newSqlite();
    const text = join(scratch, 'notes.txt');
    writeFileSync(text, 'not a database\n'.repeat(100));
    for (const wrong of [
      'ledger.db',
      'sqlite:',
      'mysql://me:secret@127.0.0.1/db',
      'postgres://me:secret@127.0.0.1:x/db',
    ]) {
      const { code, stderr } = await runCommand(ledger.exportTo(wrong));
      expect({ code, shows: stderr.includes('secret') }, stderr).toEqual({ code: 2, shows: false });
    }
    expect(await expectRefusal([...ledger.exportTo(to).slice(0, -2), '--home', scratch], 2)).toBe('USAGE');
    expect(await expectRefusal(ledger.exportTo(`sqlite:${text}`))).toBe('DATABASE_REFUSED');
    expect(await expectRefusal(ledger.exportTo(`sqlite:${join(scratch, 'missing', 'a.db')}`))).toBe('DATABASE_REFUSED');
    const other = join(scratch, 'other');
    await createFundedNetwork(other, { chainId: 'other', validators: 1, senders: 1, baseUnits: 1n });
    expect(await expectRefusal([...ledger.exportTo(to).slice(0, -2), '--home', other])).toBe('OTHER_NETWORK');
  });
});

describe('the export to PostgreSQL', POSTGRES, () => {
  let postgres: Postgres;
  beforeAll(async () => {
    postgres = await startPostgres({ DateStyle: 'ISO, DMY', TimeZone: 'Asia/Kolkata', fsync: 'off' });
  });
  afterAll(() => postgres?.stop());

  testsOfBoth(() => newPostgres(postgres));

  it('waits for a server that is down, at its start and later', async () => {
    const db = await newPostgres(postgres);
    await postgres.kill();
    const exporter = startExporter(ledger.exportTo(db.to));
    await eventually('it says that it waits', () => exporter.stderr.includes('is not available'));
    await postgres.restart();
    await exporter.reach((await pay()).height);
    await postgres.kill();
    const { height } = await pay();
    await postgres.restart();
    await exporter.reach(height);
    await expectLikeFreshExport(db);
  });

  it('divides the statements for a block that is too large for statement_timeout', async () => {
    const db = await newPostgres(postgres);
    await runExport(db);
    // It stands for a timeout, without depending on the speed of this machine.
    await db.query(`CREATE FUNCTION limit_rows() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
        IF (SELECT count(*) FROM added) > 30 THEN RAISE query_canceled; END IF; RETURN NULL; END $$;
      CREATE TRIGGER limit_rows AFTER INSERT ON events REFERENCING NEW TABLE AS added EXECUTE FUNCTION limit_rows()`);
    await ledger.send(ledger.alice, ...Array.from({ length: 90 }, (_, i) => putting(`many/${i}`, utf8('1'))));
    expect(await runExport(db)).toMatchObject({ transactions: 1 });
    await expectLikeFreshExport(db);
  });

  it('can read as JSON whatever the ledger accepts', async () => {
    const odd = table({
      name: 'odd',
      version: 1,
      text: '',
      columns: { event: ['json text', ''] },
      key: ['event'],
      atGenesis: rows =>
        rows.insert({
          event: String.raw`["B\u0000", "\\u0000", "\uD83C\uDF4E", 1.50, -1E999999, 1e-99999, "\" 1e99999"]`,
        }),
    });
    const db = await newPostgres(postgres);
    await exportWith(db, { tables: [odd] });
    expect(await db.query('SELECT event::jsonb FROM odd')).toEqual([
      {
        event: ['B\uFFFD', '\\u0000', '🍎', 1.5, '-1E999999', '1e-99999', '" 1e99999'],
      },
    ]);
  });

  it('needs no more than a schema of its own, and says what a server lacks', async () => {
    const db = await newPostgres(postgres);
    await db.query('CREATE ROLE clerk LOGIN; CREATE SCHEMA chain AUTHORIZATION clerk');
    const clerk = { ...db, to: db.to.replace('postgres@', 'clerk:secret@') };
    const { height } = await runExport(clerk, '--schema', 'chain');
    expect(await db.query('SELECT * FROM chain.blocks')).toHaveLength(height + 1);
    await db.query("CREATE DATABASE latin ENCODING 'LATIN1' TEMPLATE template0");
    for (const [to, says] of [
      [clerk.to, 'permission denied'],
      [postgres.url('missing'), 'create the database first'],
      [postgres.url('latin'), 'its encoding is LATIN1'],
      [`${db.to}?sslmode=verify-full`, 'does not support SSL'],
    ] as const) {
      const { stderr } = await runCommand(ledger.exportTo(to));
      expect(stderr).toMatch(new RegExp(`^error: DATABASE_REFUSED: .*${says}`));
      expect(stderr).not.toContain('secret');
    }
  });
});
