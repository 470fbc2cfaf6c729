/** Keeps the work of a branch inside its transaction. Outside of it, each statement would be committed at once. */
import { FaultError } from '../../../ledger/types/errors.ts';

/** The tokens of PostgreSQL that can hide a keyword or a semicolon, then words, then any other character. */
const TOKEN = new RegExp(
  [
    /--[^\n\r]*|\/\*/,
    /e'[^'\\]*(?:(?:\\.|'')[^'\\]*)*'|'[^']*'|"[^"]*"/,
    /(\$(?:[a-z_\x80-\uffff][\w\x80-\uffff]*)?\$).*?\1/,
    /[a-z_\x80-\uffff][\w$\x80-\uffff]*|\S/,
  ]
    .map(({ source }) => source)
    .join('|'),
  'gis',
);

const KEYWORD = /commit|end|rollback|abort|prepare/i;
const ENDING = /^(COMMIT|END|ABORT|PREPARE TRANSACTION|ROLLBACK(?! ((WORK|TRANSACTION) )?TO ))(?= )/;
/** Enough tokens of a statement for {@link ENDING}. */
const HEAD_TOKENS = 3;

/** Comments can be nested. */
function endOfComment(sql: string, from: number): number {
  const marks = /\/\*|\*\//g;
  marks.lastIndex = from;
  for (let depth = 1; depth > 0;) {
    const mark = marks.exec(sql);
    if (mark === null) return sql.length;
    depth += mark[0] === '/*' ? 1 : -1;
  }
  return marks.lastIndex;
}

/** Returns the command of the first statement in `sql` that would end a transaction; null if there is none. */
export function endingCommand(sql: string): string | null {
  if (!KEYWORD.test(sql)) return null;
  const heads: string[][] = [[]];
  const tokens = new RegExp(TOKEN);
  for (let token = tokens.exec(sql)?.[0]; token !== undefined; token = tokens.exec(sql)?.[0]) {
    const head = heads.at(-1)!;
    if (token === '/*') tokens.lastIndex = endOfComment(sql, tokens.lastIndex);
    else if (token === ';') heads.push([]);
    else if (!token.startsWith('--') && head.length < HEAD_TOKENS) head.push(token.toUpperCase());
  }
  return heads.map(head => ENDING.exec(`${head.join(' ')} `)?.[0]).find(Boolean) ?? null;
}

const endedByWork = (command: string): FaultError =>
  new FaultError({
    code: 'NOT_PREPARED',
    message: `the work of an atomic commit must not send ${command}`,
    hint: 'throw to vote no; to recover from a failed statement, use SAVEPOINT and ROLLBACK TO',
  });

const afterWork = (): FaultError =>
  new FaultError({
    code: 'WORK_ENDED',
    message: 'a statement was not run, because the work of its atomic commit had ended',
    hint: 'await every statement inside the work',
  });

interface Statement {
  readonly text?: string;
  readonly submit?: unknown;
  readonly callback?: unknown;
  /** A stream of pg-query-stream has its text there. */
  readonly cursor?: Statement;
}

/**
 * Runs `work` with a client that sends no statement which ends the transaction, and none at all after such a one or
 * after the work. Rejects if the work has tried to end it, even if it has caught that error.
 */
export async function runGuarded<Client extends { query(...args: never[]): unknown }>(
  client: Client,
  work: (client: Client) => Promise<unknown>,
): Promise<void> {
  let violation: FaultError | null = null;
  let hasEnded = false;

  function query(...args: unknown[]): unknown {
    const statement: Statement = typeof args[0] === 'string' ? { text: args[0] } : Object(args[0]);
    const command = endingCommand(statement.text ?? statement.cursor?.text ?? '');
    if (command !== null) violation ??= endedByWork(command);
    const refusal = violation ?? (hasEnded ? afterWork() : null);
    if (refusal === null) return client.query(...(args as never[]));
    const expectsPromise = !statement.submit && !statement.callback && typeof args.at(-1) !== 'function';
    if (expectsPromise) return Promise.reject(refusal);
    throw refusal;
  }

  // Releasing the connection would hand the open transaction to another user of the pool.
  const replaced: Readonly<Record<string | symbol, unknown>> = { query, release() {} };
  const guarded = new Proxy(client, {
    get: (target, name) => (Object.hasOwn(replaced, name) ? replaced[name] : Reflect.get(target, name)),
  });
  try {
    await work(guarded);
  } finally {
    hasEnded = true;
  }
  if (violation !== null) throw violation;
}
