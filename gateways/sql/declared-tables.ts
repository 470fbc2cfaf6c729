/** Finds the tables that the ledger itself declares, and notices when they change. */
import type { Table, TableSource } from '../../client/module-tables.ts';
import type { CallOptions, Rpc } from '../../client/rpc/rpc.ts';
import { pause } from '../../client/rpc/timer.ts';
import { FaultError, unwrap } from '../../ledger/types/errors.ts';
import type { Follower } from '../follower/follower.ts';
import { cursorTable } from './cursors.ts';
import { indexName } from './migrate.ts';

export interface DeclaredTables {
  readonly tables: readonly Table[];
  /** Throws {@link TablesChanged} unless they still hold for the blocks up to `minHeight`. */
  check(options: CallOptions & { readonly minHeight: number }): Promise<void>;
}

export class TablesChanged extends Error {}

const RETRY_MS = 1_000;

/** Tables and indexes share their names in both databases. */
const namesOf = (tables: readonly Table[]): ReadonlySet<string> =>
  new Set(tables.flatMap(({ name, indexed = [] }) => [name, ...indexed.map(column => indexName(name, column))]));

async function readTables(
  rpc: Rpc,
  source: TableSource,
  fixed: readonly Table[],
  options: CallOptions,
): Promise<DeclaredTables> {
  const read = async (given: CallOptions): Promise<string | null> =>
    unwrap(await rpc.call('state_get', { key: source.stateKey }, given)).value;
  const value = await read(options);
  const taken = namesOf([...fixed, cursorTable]);
  return {
    tables: await source.tablesOf(value, (method, params) => rpc.call(method, params, options), taken),
    async check(given) {
      if ((await read(given)) !== value) throw new TablesChanged();
    },
  };
}

/** A node that lacks a bundle stops until it has it. An export that follows waits for that, as for any other outage. */
export async function declaredTables(
  rpc: Rpc,
  source: TableSource,
  fixed: readonly Table[],
  { follows, callOptions }: Follower,
): Promise<DeclaredTables> {
  for (let options: CallOptions = callOptions; ; options = { ...callOptions, shouldSwitchNode: true }) {
    try {
      return await readTables(rpc, source, fixed, options);
    } catch (error) {
      if (!follows || !(error instanceof FaultError) || error.code !== 'MODULE_NOT_INSTALLED') throw error;
      callOptions.onRetry?.(error);
      await pause(RETRY_MS, callOptions.signal);
    }
  }
}
