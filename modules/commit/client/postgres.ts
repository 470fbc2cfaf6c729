/** A participant on the prepared transactions of PostgreSQL. It uses the application's own driver. */
import { pause } from '../../../client/rpc/timer.ts';
import type { Address } from '../../../ledger/types/address.ts';
import { FaultError, unwrap } from '../../../ledger/types/errors.ts';
import { type Hash, isHash, type Millis } from '../../../ledger/types/ids.ts';
import type { Phase } from '../protocol/standing.ts';
import { runGuarded } from './guarded-client.ts';
import type { Branch, Journal, JournalEntry, Participant } from './participant.ts';
import { type SizedPool, shareOf } from './pool-share.ts';
import { parseTerms, termsText } from './terms.ts';

export interface PostgresClient {
  query<Row extends object = Record<string, unknown>>(
    text: string,
    values?: unknown[],
  ): Promise<{ readonly command: string; readonly rowCount: number | null; readonly rows: Row[] }>;
}

interface Borrowed {
  release(destroy?: boolean): void;
  on(event: 'error', listener: () => void): unknown;
  off(event: 'error', listener: () => void): unknown;
}

/** The part of `Pool` of the package `pg` that is needed. */
export interface PostgresPool<Client> extends PostgresClient, SizedPool {
  readonly totalCount: number;
  connect(): Promise<Client & Borrowed>;
}

/** The statements of a branch. They run inside a transaction, which they cannot end. Throw to vote no. */
export type PostgresWork<Client = PostgresClient> = (client: Client) => Promise<unknown>;

const TABLE = 'quorate_commit_journal';
/** The lock keeps two processes from creating it at once. */
const SCHEMA = `
  SELECT pg_advisory_xact_lock(hashtext('${TABLE}'));
  CREATE TABLE IF NOT EXISTS ${TABLE} (
    id text, account text, terms text NOT NULL, phase text NOT NULL, elected integer NOT NULL, attempt integer NOT NULL,
    closed boolean NOT NULL DEFAULT false, began timestamptz NOT NULL DEFAULT now(), PRIMARY KEY (id, account));
  CREATE INDEX IF NOT EXISTS ${TABLE}_open ON ${TABLE} (account, (phase IN ('committed', 'aborted')), began)
    WHERE NOT closed`;
/** An entry is a promise to others, so it must reach the disk also where the application does not wait for that. */
const DURABLY = `RETURNING CASE current_setting('synchronous_commit')
  WHEN 'off' THEN set_config('synchronous_commit', 'on', true) END`;

const TIMEOUTS = ['statement_timeout', 'idle_in_transaction_session_timeout'];
/** A COMMIT that gets past the guarded client evaluates this cursor, fails, and rolls back. */
const FORBID_COMMIT = `DECLARE quorate_guard CURSOR WITH HOLD FOR
  SELECT ('the work of an atomic commit must not send COMMIT' || left(random()::text, 0))::integer`;

const IN_FAILED_TRANSACTION = '25P02';
const UNKNOWN_CURSOR = '34000';
const UNDEFINED_OBJECT = '42704';
const OUT_OF_MEMORY = '53200';
/** Another session is finishing it, as when an application and its agent learn the outcome together. */
const BUSY = '55000';
const BUSY_MS = 20;
const BUSY_RETRIES = 50;
const stateOf = (error: unknown): unknown => (error as { readonly code?: unknown } | null)?.code;

/** These statements take no parameters. The names are unique in a server, which several accounts may share. */
function nameOf({ id, account }: Branch): string {
  if (!/^[\da-z]+$/.test(id + account)) throw new TypeError('not the id and the account of a branch');
  return `'quorate:${id}:${account}'`;
}

/** Runs `work` until it has succeeded once. */
function untilDone(work: () => Promise<void>): () => Promise<void> {
  let running: Promise<void> | null = null;
  return () => {
    running ??= work().catch(error => {
      running = null;
      throw error;
    });
    return running;
  };
}

/**
 * Creates the table `quorate_commit_journal` at its first use. All processes of one account must connect to the same
 * database as the same user: only that user may finish a prepared transaction.
 */
export function postgresParticipant<Client extends PostgresClient = PostgresClient>(
  pool: PostgresPool<NoInfer<Client>>,
): Participant<PostgresWork<Client>> {
  if (typeof pool?.totalCount !== 'number')
    throw new FaultError({
      code: 'BAD_VALUE',
      message: 'a participant needs a pool: its journal is written outside of the transactions that it describes',
      hint: 'pass a Pool of pg, not a Client',
    });
  const checkSetting = untilDone(async () => {
    const { rows } = await pool.query('SHOW max_prepared_transactions');
    if (Number(rows[0]!.max_prepared_transactions) > 0) return;
    throw new FaultError({
      code: 'PREPARED_TRANSACTIONS_OFF',
      message: 'this PostgreSQL server has max_prepared_transactions = 0',
      hint: 'run ALTER SYSTEM SET max_prepared_transactions = 100, and restart the server',
    });
  });
  async function finish(command: 'COMMIT' | 'ROLLBACK', branch: Branch, retries = BUSY_RETRIES): Promise<void> {
    try {
      await pool.query(`${command} PREPARED ${nameOf(branch)}`);
    } catch (error) {
      if (stateOf(error) === UNDEFINED_OBJECT) return;
      if (stateOf(error) !== BUSY || retries === 0) throw error;
      await pause(BUSY_MS);
      await finish(command, branch, retries - 1);
    }
  }
  async function prepare(branch: Branch, work: PostgresWork<Client>, until: Millis): Promise<void> {
    const client = await pool.connect();
    // Without a listener, a connection that breaks between two statements would end the process.
    const ignore = (): void => {};
    client.on('error', ignore);
    let isPrepared = false;
    try {
      const leftMs = Math.max(1, Math.round(until - Date.now()));
      const timeouts = TIMEOUTS.map(name => `SET LOCAL ${name} = ${leftMs}`).join('; ');
      const { role } = (await client.query('SHOW role')).rows[0]!;
      await client.query(`BEGIN; ${timeouts}; ${FORBID_COMMIT}`);
      await runGuarded<Client>(client, work);
      await prepareOn(client, branch, role);
      isPrepared = true;
      client.off('error', ignore);
    } finally {
      // Closing the connection rolls back, whatever state it is in.
      client.release(!isPrepared);
    }
  }
  const journal = journalIn(pool);
  const share = shareOf(pool);
  return {
    prepare: async (branch, work, until) => share.run(nameOf(branch), until, () => prepare(branch, work, until)),
    commit: branch => finish('COMMIT', branch).then(() => share.finished(nameOf(branch))),
    abort: branch => finish('ROLLBACK', branch).then(() => share.finished(nameOf(branch))),
    async recover(account) {
      await checkSetting();
      const { rows } = await pool.query<{ gid: string }>(
        'SELECT gid FROM pg_prepared_xacts WHERE database = current_database() AND gid LIKE $1',
        [`quorate:%:${account}`],
      );
      return rows.map(({ gid }) => gid.split(':')[1]!).filter(isHash);
    },
    journal: { ...journal, add: entry => checkSetting().then(() => journal.add(entry)) },
  };
}

/** Only the role that has prepared a transaction can finish it, and the work may have set another. */
async function prepareOn(client: PostgresClient, branch: Branch, role: unknown): Promise<void> {
  try {
    await client.query('CLOSE quorate_guard; SET CONSTRAINTS ALL IMMEDIATE');
    await client.query("SELECT set_config('role', $1, false)", [role]);
    await client.query(`PREPARE TRANSACTION ${nameOf(branch)}`);
  } catch (error) {
    if (stateOf(error) === OUT_OF_MEMORY)
      throw new FaultError({
        code: 'TOO_MANY_PREPARED',
        message: `PostgreSQL cannot prepare the transaction: ${(error as Error).message}`,
        hint: 'raise max_prepared_transactions, and make sure that quorate commit agent runs',
      });
    if (stateOf(error) !== IN_FAILED_TRANSACTION && stateOf(error) !== UNKNOWN_CURSOR) throw error;
    throw new FaultError({
      code: 'NOT_PREPARED',
      message: 'a statement of the work has failed, or has ended the transaction',
      hint: 'let errors of statements pass, or use a savepoint; never send COMMIT or ROLLBACK',
    });
  }
}

interface Row {
  readonly id: Hash;
  readonly account: Address;
  readonly terms: string;
  readonly phase: Phase;
  readonly elected: number;
  readonly attempt: number;
}

const entryOf = ({ id, account, terms, phase, elected, attempt }: Row): JournalEntry => ({
  id,
  account,
  terms: unwrap(parseTerms(terms)),
  standing: { phase, elected, attempt },
});

function journalIn(pool: PostgresClient): Journal {
  const createTable = untilDone(async () => {
    // A user who may not create tables can use one that exists.
    const { rows } = await pool.query('SELECT to_regclass($1) AS found', [TABLE]);
    if (rows[0]!.found === null) await pool.query(SCHEMA);
  });
  async function query(text: string, ...values: unknown[]) {
    await createTable();
    return pool.query<Row>(text, values);
  }
  return {
    async get({ id, account }) {
      const { rows } = await query(`SELECT * FROM ${TABLE} WHERE id = $1 AND account = $2`, id, account);
      return rows.map(entryOf)[0] ?? null;
    },
    async add({ id, account, terms, standing: { phase, elected, attempt } }) {
      const insert = `INSERT INTO ${TABLE} VALUES ($1, $2, $3, $4, $5, $6) ON CONFLICT DO NOTHING ${DURABLY}`;
      return (await query(insert, id, account, termsText(terms), phase, elected, attempt)).rowCount === 1;
    },
    async replace({ id, account, standing: old }, { phase, elected, attempt }) {
      const update = `UPDATE ${TABLE} SET phase = $3, elected = $4, attempt = $5
        WHERE id = $1 AND account = $2 AND phase = $6 AND elected = $7 AND attempt = $8 ${DURABLY}`;
      const values = [id, account, phase, elected, attempt, old.phase, old.elected, old.attempt];
      return (await query(update, ...values)).rowCount === 1;
    },
    async close({ id, account }) {
      await query(`UPDATE ${TABLE} SET closed = true WHERE id = $1 AND account = $2`, id, account);
    },
    async listOpen(account, which, limit) {
      const select = `SELECT * FROM ${TABLE}
        WHERE account = $1 AND NOT closed AND (phase IN ('committed', 'aborted')) = $2 ORDER BY began LIMIT $3`;
      return (await query(select, account, which === 'decided', limit)).rows.map(entryOf);
    },
  };
}
