import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect, it } from 'vitest';
import { runCommand } from '../../../e2e/command-line.ts';
import { startLoad } from '../../../e2e/load.ts';
import { finalHeight, kill, start, startTestNetwork, waitForSameHead } from '../../../e2e/network.ts';
import { hasPostgres, postgresTitle, startPostgres } from '../../../support/postgres.ts';
import { startExporter } from '../../follower/e2e/exporter.ts';
import { contentOf, ledgerBalances, newPostgres, newSqlite } from './databases.ts';

const ROUNDS = 5;

describe.skipIf(!hasPostgres)(postgresTitle('an export under load'), () => {
  it('has the rows of a fresh one after the exporter, its nodes and PostgreSQL were killed', async context => {
    // The exporters read from the observers, so the ledger goes on while they or their nodes are down.
    const network = await startTestNetwork(context, {
      validators: 1,
      observers: [1, 1],
      senders: 20,
      params: { heartbeatMs: 3_600_000 },
    });
    const [validator, ...observers] = network.nodes;
    const postgres = await startPostgres();
    context.onTestFinished(() => postgres.stop());
    const source = [
      '--rpc',
      observers.map(({ url }) => url).join(),
      '--genesis',
      join(network.directory, 'genesis.json'),
    ];
    const command = ({ to }: { to: string }) => ['export', 'sql', '--to', to, ...source];
    const databases = [await newPostgres(postgres), newSqlite()];
    let exporters = databases.map(db => startExporter(command(db)));
    const load = startLoad({ ...network, nodes: [validator!] }, 4);

    /** Lets both commit more, and returns at a random moment of their work. */
    async function advance(): Promise<void> {
      const height = await finalHeight(validator!);
      await Promise.all(exporters.map(each => each.reach(height + 3)));
      await sleep(Math.random() * 300);
    }

    for (let round = 0; round < ROUNDS; round++) {
      await advance();
      await Promise.all(exporters.map(each => each.kill()));
      exporters = databases.map(db => startExporter(command(db)));
      await advance();
      await postgres.kill();
      await sleep(Math.random() * 1_000);
      await postgres.restart();
      for (const node of observers) {
        await advance();
        await kill(node);
        await advance();
        await start(node);
      }
      await Promise.all(observers.map(kill));
      await Promise.all(observers.map(node => start(node)));
    }

    const sent = await load.finish();
    const height = await waitForSameHead(network.nodes);
    await Promise.all(exporters.map(each => each.reach(height)));
    const fresh = await newPostgres(postgres);
    expect((await runCommand([...command(fresh), '--json'])).json()).toMatchObject({ height });
    const expected = await contentOf(fresh);
    expect(expected.transactions!.map(({ id }) => id).sort()).toEqual(sent.map(each => each.transaction.id).sort());
    expect(expected.balances).toEqual(await ledgerBalances(validator!.rpc));
    for (const db of databases) expect(await contentOf(db), db.to).toEqual(expected);
    await context.annotate(`${sent.length} transfers in ${height} blocks`);
  });
});
