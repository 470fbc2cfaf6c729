/** Connects to PostgreSQL as `psql` would with the same URL, for the export and for the agent of atomic commit. */
import type { ConnectionOptions } from 'node:tls';
import pg from 'pg';
import { followChanges } from '../../client/follow-changes.ts';
import { checkRenewed, splitTlsSettings, tlsAttempts } from './tls.ts';

export interface Pool {
  /** For people: it has no password. */
  readonly name: string;
  readonly totalCount: number;
  connect(): Promise<pg.PoolClient>;
  query<Row extends object>(text: string, values?: unknown[]): Promise<pg.QueryResult<Row>>;
  end(): Promise<void>;
}

/** The driver's own errors have no code. */
const NO_TLS = 'The server does not support SSL connections';
const TIMEOUT = /timeout/;
/** The class of SQLSTATEs with which a server refuses a user, and that for a lack of a line in pg_hba.conf. */
const AUTHORIZATION_STATES = /^28/;
const NO_ACCESS_RULE = '28000';

/** Whether the server has refused this way of connecting, so that another could work. */
const isRefusedWay = (error: NodeJS.ErrnoException): boolean =>
  error instanceof pg.DatabaseError
    ? AUTHORIZATION_STATES.test(error.code ?? '')
    : !(error instanceof AggregateError || ['connect', 'getaddrinfo'].includes(error.syscall ?? '')) &&
      !TIMEOUT.test(error.message);

/** The driver leaves a connection open if it cannot sign in, such as without a password. */
class ClosingClient extends pg.Client {
  override connect(): Promise<pg.Client>;
  override connect(done: (error: Error) => void): void;
  override connect(done?: (error: Error) => void): Promise<pg.Client> | undefined {
    if (done === undefined) return super.connect();
    super.connect((error: Error) => {
      if (error) void this.end();
      done(error);
    });
    return undefined;
  }
}

/**
 * Opens no connection yet. Throws BAD_VALUE for wrong options of TLS, and what the driver finds wrong with the URL.
 * `onError` gets the errors of idle connections, and of changed files of TLS. From its first connection until its end,
 * the pool follows those files.
 */
export function createPool(url: string, config: pg.PoolConfig, onError: (error: Error) => void): Pool {
  const [connectionString, settings] = splitTlsSettings(url);
  const { host, port, database = '' } = new pg.Client({ connectionString, ssl: true });
  // Part of a password, which messages would show.
  if (database.includes('@')) throw new TypeError('a / in a password must be written %2F');
  // A pool of the driver has only one way to connect.
  const attempts = tlsAttempts(settings, host);
  // The driver hides the key in the object that it gets.
  const pools = attempts.map(ssl =>
    new pg.Pool({ ...config, connectionString, ssl: ssl && { ...ssl }, Client: ClosingClient }).on('error', onError),
  );
  const ended = new AbortController();
  let isFollowing = !attempts.some(Boolean);

  function renew(renewed: typeof attempts): void {
    for (const [i, ssl] of renewed.entries()) {
      if (ssl === false) continue;
      const { options } = pools[i]!;
      checkRenewed(options.ssl as ConnectionOptions, ssl);
      options.ssl = { ...ssl };
    }
  }

  async function connect(): Promise<pg.PoolClient> {
    const watching = { signal: ended.signal, onFault: onError };
    if (!isFollowing) followChanges(attempts, () => tlsAttempts(settings, host), renew, watching);
    isFollowing = true;
    const [first, second] = pools;
    if (second !== undefined && second.idleCount > 0) return second.connect();
    return first!.connect().catch(error => {
      if (second === undefined || !isRefusedWay(error)) throw error;
      return second.connect().catch(next => {
        const tellsLess = next.message === NO_TLS || (next.code === NO_ACCESS_RULE && error.message !== NO_TLS);
        throw tellsLess ? error : next;
      });
    });
  }

  return {
    name: `postgres://${host}:${port}/${database}`,
    get totalCount() {
      return pools.reduce((sum, pool) => sum + pool.totalCount, 0);
    },
    connect,
    async query(text, values) {
      const client = await connect();
      // The query fails with the same error.
      const ignore = (): void => {};
      client.on('error', ignore);
      let hasFailed = true;
      try {
        const result = await client.query(text, values);
        hasFailed = false;
        client.off('error', ignore);
        return result;
      } finally {
        client.release(hasFailed);
      }
    },
    async end() {
      ended.abort();
      await Promise.all(pools.map(pool => pool.end()));
    },
  };
}
