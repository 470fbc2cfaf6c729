import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect, it } from 'vitest';
import { runCommand } from '../../../e2e/command-line.ts';
import { POSTGRES, startPostgres } from '../../../support/postgres.ts';
import { campaign } from '../../follower/e2e/campaign.ts';
import { contentOf, ledgerBalances, newPostgres, newSqlite } from './databases.ts';

describe('an export under load', POSTGRES, () => {
  it('has the rows of a fresh one after the exporter, its nodes and PostgreSQL were killed', async context => {
    const postgres = await startPostgres();
    context.onTestFinished(() => postgres.stop());
    const databases = [await newPostgres(postgres), newSqlite()];
    const argsOf = ({ to }: { to: string }, { directory }: { directory: string }) => [
      'sql',
      '--to',
      to,
      '--genesis',
      join(directory, 'genesis.json'),
    ];
    const { network, rpc, source, height, sentIds } = await campaign(context, {
      commands: network => databases.map(db => argsOf(db, network)),
      everyMs: 4,
      async crash() {
        await postgres.kill();
        await sleep(Math.random() * 1_000);
        await postgres.restart();
      },
    });
    const fresh = await newPostgres(postgres);
    expect((await runCommand(['export', ...argsOf(fresh, network), ...source, '--json'])).json()).toMatchObject({
      height,
    });
    const expected = await contentOf(fresh);
    expect(expected.transactions!.map(({ id }) => id).sort()).toEqual(sentIds);
    expect(expected.balances).toEqual(await ledgerBalances(rpc));
    for (const db of databases) expect(await contentOf(db), db.to).toEqual(expected);
    await context.annotate(`${sentIds.length} transfers in ${height} blocks`);
  });
});
