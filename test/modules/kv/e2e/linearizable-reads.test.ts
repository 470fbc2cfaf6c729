import { expect, it } from 'vitest';
import { rpcClient } from '../../../../app/client.ts';
import { expectRefusal, runCommand } from '../../../e2e/command-line.ts';
import { startTestNetwork, type TestNode, waitForSameHead } from '../../../e2e/network.ts';
import { startProxiedNetwork } from '../../../e2e/partition-proxy.ts';
import { checkKvHistory } from '../../../linearizability/kv-model.ts';
import { longCases, sized } from '../../../support/long.ts';
import { WAIT_TIMEOUT_MS } from '../../../support/timeouts.ts';
import { eventually } from '../../../support/wait-until.ts';
import { spawnCli } from '../../../unit/cli/run.ts';
import { type HistoryEvent, readLinearizable, transact } from './client.ts';
import { completeHistory } from './linearizability.ts';

const key = 'org0/price';

it.for([['pbft', 4], ...longCases(['pos', 4], ['raft', 3], ['paxos', 3])] as const)(
  '%s: under partitions, linearizable reads are linearizable and make no block; plain reads are not',
  async ([engine, validators], context) => {
    const params = { viewTimeoutMs: 500, heartbeatMs: 600_000 };
    const { network, proxy } = await startProxiedNetwork(context, { senders: 2, engine, validators, params });
    const { nodes, genesis, senders } = network;
    const writes: HistoryEvent[] = [];
    const reads = { local: [] as HistoryEvent[], linearizable: [] as HistoryEvent[] };
    let value = 0;

    async function write({ rpc }: TestNode): Promise<void> {
      const record = (event: HistoryEvent) => void writes.push(event);
      const client = {
        process: 0,
        chainId: genesis.chainId,
        sender: senders[0]!,
        rpc,
        timeoutMs: WAIT_TIMEOUT_MS,
        record,
      };
      const put = { kind: 'put', key, value: `${++value}`, condition: null, ttlMs: null } as const;
      expect(await transact(client, [put])).toMatchObject({ succeeded: true });
    }

    /** Reads from all nodes in both ways. Returns which nodes have answered the linearizable read. */
    async function readAll(): Promise<boolean[]> {
      const [, answers] = await Promise.all(
        (['local', 'linearizable'] as const).map(consistency => {
          const record = (event: HistoryEvent) => void reads[consistency].push(event);
          return Promise.all(
            nodes.map(({ rpc }, i) => readLinearizable({ process: 1 + i, rpc, record }, key, consistency)),
          );
        }),
      );
      return answers!.map(answer => answer !== null);
    }

    await write(nodes[0]!);
    const height = await waitForSameHead(nodes);
    const many = await Promise.all(
      Array.from({ length: 200 }, () => nodes[1]!.rpc.call('kv_get', { key, consistency: 'linearizable' })),
    );
    expect(many.filter(answer => !answer.ok)).toEqual([]);
    expect(await waitForSameHead(nodes)).toBe(height);

    // Under raft and paxos, one of the victims is a leader that does not know that it was replaced.
    for (const [i, victim] of nodes.slice(0, sized(1, validators)).entries()) {
      proxy.partition(nodes.map(node => Number(node === victim)));
      await write(nodes[(i + 1) % validators]!);
      expect(await readAll()).toEqual(nodes.map(node => node !== victim));
      proxy.heal();
      await eventually('all nodes answer', async () => (await readAll()).every(Boolean));
    }

    const isLinearizable = async (events: readonly HistoryEvent[]) =>
      checkKvHistory((await completeHistory(network, [...writes, ...events])).history).linearizable;
    expect(await isLinearizable(reads.linearizable)).toBe(true);
    expect(await isLinearizable(reads.local)).toBe(false);

    // The library passes over a node that cannot confirm, and the command says why it gets no answer.
    proxy.partition(nodes.map((_, i) => Number(i === 0)));
    await write(nodes[1]!);
    const rpc = rpcClient({ urls: nodes.map(({ url }) => url), consistency: 'linearizable' });
    const [read, refusal] = await Promise.all([
      rpc.call('kv_get', { key }),
      expectRefusal(['kv', 'get', key, '--linearizable', '--rpc', nodes[0]!.url]),
    ]);
    expect(read).toMatchObject({ ok: true, value: { value: btoa(`${value}`) } });
    expect(refusal).toContain('NO_READ_QUORUM');
    const { stdout } = await runCommand(['kv', 'get', key, '--linearizable', '--json', '--rpc', nodes[1]!.url]);
    expect(JSON.parse(stdout)).toMatchObject({ key, revision: value });

    // Another process has no more than the files of the commands before it to tell that this node is behind.
    await runCommand(['kv', 'get', key, '--rpc', nodes[1]!.url], spawnCli);
    const cutOff = ['kv', 'get', key, '--rpc', nodes[0]!.url];
    expect(await expectRefusal(cutOff, 1, spawnCli)).toBe('NOT_CURRENT');
    const old = await runCommand([...cutOff, '--allow-stale', '--json']);
    expect(JSON.parse(old.stdout).revision).toBeLessThan(value);
  },
);

it('pow refuses linearizable reads, and any engine an unknown consistency', async context => {
  const [{ rpc }] = (await startTestNetwork(context, { senders: 1, engine: 'pow', validators: 1 })).nodes as [TestNode];
  const codeOf = async (consistency: unknown) => {
    const answer = await rpc.call('chain_getStatus', [consistency] as never);
    return answer.ok ? 'ok' : answer.error.code;
  };
  expect(await Promise.all(['linearizable', 'strong', 'local', null].map(codeOf))).toEqual([
    'NOT_LINEARIZABLE',
    'INVALID_PARAMS',
    'ok',
    'ok',
  ]);
});
