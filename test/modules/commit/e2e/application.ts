/** An application that takes part in what its parent sends, and can halt at any step of that. */
import pg from 'pg';
import { rpcClient } from '../../../../app/client.ts';
import type { Rpc } from '../../../../client/rpc/rpc.ts';
import type { Wallet } from '../../../../client/wallet/wallet.ts';
import {
  type Participant,
  type PostgresWork,
  postgresParticipant,
  type Terms,
  takePart,
} from '../../../../modules/commit/client/index.ts';

export type Step = 'begun' | 'working' | 'prepared' | 'promised' | 'voted' | 'decided' | 'finished';
export type Order = { readonly terms: Terms; readonly wallet: Wallet; readonly haltAt: Step | null } | 'continue';
/** `outcome` is null if it has halted. */
export type News = { readonly name: string; readonly outcome: string | null } | 'ready';

const [connectionString, url] = process.argv.slice(2);
const pool = new pg.Pool({ connectionString }).on('error', () => {});
const [real, node] = [postgresParticipant(pool), rpcClient({ urls: [url!] })];
const tell = (news: News) => process.send!(news);
const halted: (() => void)[] = [];

process.on('disconnect', () => process.exit());
process.on('message', async (order: Order) => {
  if (order === 'continue') return halted.splice(0).forEach(go => void go());
  const { terms, wallet } = order;
  let { haltAt } = order;
  async function reach<T>(step: Step | null, result: T): Promise<T> {
    if (step === null || step !== haltAt) return result;
    haltAt = null;
    tell({ name: terms.name, outcome: null });
    await new Promise<void>(resolve => halted.push(resolve));
    return result;
  }
  const participant: Participant<PostgresWork> = {
    ...real,
    prepare: async (...args) => reach('prepared', await real.prepare(...args)),
    commit: async branch => reach('finished', await real.commit(await reach('decided', branch))),
    abort: async branch => reach('finished', await real.abort(await reach('decided', branch))),
    journal: {
      ...real.journal,
      add: async entry => reach('begun', await real.journal.add(entry)),
      replace: async (entry, next) =>
        reach(next.phase === 'prepared' ? 'promised' : null, await real.journal.replace(entry, next)),
    },
  };
  const rpc: Rpc = {
    ...node,
    call: async (method, ...args) =>
      reach(method === 'tx_submitAndWait' ? 'voted' : null, await node.call(method, ...args)),
  };
  const result = await takePart({ rpc, wallet, participant }, terms, async sql =>
    reach('working', await sql.query('INSERT INTO changes VALUES ($1)', [terms.name])),
  );
  tell({ name: terms.name, outcome: result.ok ? 'committed' : result.error.code });
});
tell('ready');
