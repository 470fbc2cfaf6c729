/** Tests the dashboard and the alerts with a real Prometheus. */
import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, type TestContext } from 'vitest';
import { choosePorts } from '../../cli/network/ports.ts';
import { submitUntilFinal } from '../../client/transactions/submit.ts';
import { identify } from '../../ledger/crypto/ids.ts';
import { loadConfig } from '../../node/home/config.ts';
import { debianPackages } from '../support/outside-programs.ts';
import { temporaryDirectory } from '../support/temporary-directory.ts';
import { eventually } from '../support/wait-until.ts';
import { signTransfer, startLoad } from './load.ts';
import { DOCKER, panelQueries, variables } from './monitoring.ts';
import { startTestNetwork, type TestNetwork } from './network.ts';

await debianPackages('prometheus');

/** Returns the metrics address of the node that corresponds to a container. */
const addressOf = ({ nodes }: TestNetwork, name: string): string => {
  const { host, port } = loadConfig(join(nodes.find(each => each.name === name)!.home, 'config.toml'), {}).metrics
    .listen;
  return `${host}:${port}`;
};

/** Starts Prometheus with the files in docker/, but a scrape interval of a second. Returns the URL of its API. */
async function startPrometheus(context: TestContext, network: TestNetwork): Promise<string> {
  const directory = temporaryDirectory();
  const config = join(directory, 'prometheus.yml');
  const text = readFileSync(join(DOCKER, 'prometheus.yml'), 'utf8')
    .replaceAll(/\b(node\d):7402\b/g, (_, name) => addressOf(network, name))
    .replaceAll('15s', '1s');
  writeFileSync(config, text);
  cpSync(join(DOCKER, 'alerts.yml'), join(directory, 'alerts.yml'));
  execFileSync('promtool', ['check', 'config', config]);
  const [ports] = await choosePorts(0, 1);
  const address = `127.0.0.1:${ports!.rpc}`;
  const storage = `--storage.tsdb.path=${join(directory, 'data')}`;
  const child: ChildProcess = spawn(
    'prometheus',
    [`--config.file=${config}`, storage, `--web.listen-address=${address}`],
    { stdio: 'ignore' },
  );
  context.onTestFinished(async () => {
    const exited = new Promise(resolve => child.once('close', resolve));
    if (child.kill('SIGKILL')) await exited;
  });
  return `http://${address}/api/v1`;
}

/** Calls the API of Prometheus. Returns null if Prometheus reports an error or is not up yet. */
async function callApi<T>(url: string, parameters: Record<string, string> = {}): Promise<T | null> {
  try {
    const { status, data } = (await (await fetch(`${url}?${new URLSearchParams(parameters)}`)).json()) as {
      status: string;
      data: T;
    };
    return status === 'success' ? data : null;
  } catch {
    return null;
  }
}

/** Replaces the variables of the dashboard as Grafana does when all nodes are selected. */
const substitute = (expression: string): string =>
  expression.replaceAll('$node', '.+').replaceAll('$job', 'quorate').replaceAll('$__rate_interval', '10s');

it('every panel of the dashboard shows data of a network under load', async context => {
  const network = await startTestNetwork(context, { senders: 8 });
  const api = await startPrometheus(context, network);
  const load = startLoad(network, 10);
  const { body, signatures } = signTransfer(network, network.senders[0]!, network.senders[1]!, 1n);
  const forged = identify({ body, signatures: [{ key: signatures[0]!.key, signature: new Uint8Array(64).fill(1) }] });

  for (const { from, expression, label } of variables)
    await eventually(`${from} has a value for every node`, async () => {
      const found = await callApi<string[]>(`${api}/label/${label}/values`, { 'match[]': substitute(expression) });
      return found?.length === (label === 'instance' ? network.nodes.length : 1);
    });
  for (const { from, expression } of panelQueries)
    await eventually(`${from}: ${expression}`, async () => {
      // A rate needs two samples that differ, so cause another rejection each time.
      await submitUntilFinal(network.nodes[0]!.rpc, forged);
      const answer = await callApi<{ result: { value: [number, string] }[] }>(`${api}/query`, {
        query: substitute(expression),
      });
      return (
        answer !== null && answer.result.length > 0 && answer.result.every(each => Number.isFinite(+each.value[1]))
      );
    });
  await load.finish();

  const rules = await callApi<{ groups: { rules: { name: string; health: string }[] }[] }>(`${api}/rules`);
  expect(rules!.groups.flatMap(each => each.rules).filter(each => each.health !== 'ok')).toEqual([]);
});

const NODES = ['node0:7402', 'node1:7402'];

/** Samples of a metric for each node, 15 seconds apart, in the notation of promtool. */
const samplesOf = (metric: string, values: string, label = '') =>
  NODES.map(instance => ({ series: `${metric}{job="quorate",instance="${instance}"${label}}`, values }));

/** Between two samples a node syncs `all` times, of which `fast` take 50 ms at most. */
const syncSamples = (fast: number, all: number) =>
  Object.entries({ '0.05': fast, '0.1': all, '+Inf': all }).map(([bound, count]) =>
    samplesOf('quorate_storage_sync_seconds_bucket', `0+${count}x40`, `,le="${bound}"`),
  );

it.each([
  [
    'that is idle, with a heartbeat of an hour,',
    [samplesOf('up', '1x40'), samplesOf('quorate_consensus_overdue_seconds', '0x40')],
    [],
  ],
  [
    'without a quorum',
    [samplesOf('up', '1x40'), samplesOf('quorate_consensus_overdue_seconds', '0+15x40')],
    ['QuorateStands'],
  ],
  [
    'whose nodes are all down',
    [samplesOf('up', '1x20 0x20'), samplesOf('quorate_consensus_overdue_seconds', '0x20 stale')],
    ['QuorateDown', 'QuorateNodeDown'],
  ],
  [
    'whose validators have not voted since the first sample',
    [
      samplesOf('up', '1x40'),
      samplesOf('quorate_consensus_voting', '0x40'),
      samplesOf('quorate_consensus_validator', '1x40'),
    ],
    ['QuorateValidatorSilent'],
  ],
  [
    'whose validators were just removed by vote',
    [
      samplesOf('up', '1x40'),
      samplesOf('quorate_consensus_voting', '1 0x40'),
      samplesOf('quorate_consensus_validator', '1 0x40'),
    ],
    ['QuorateValidatorSilent'],
  ],
  [
    'of observers',
    [
      samplesOf('up', '1x40'),
      samplesOf('quorate_consensus_voting', '0x40'),
      samplesOf('quorate_consensus_validator', '0x40'),
    ],
    [],
  ],
  [
    'in which a home directory runs twice',
    [samplesOf('up', '1x40'), samplesOf('quorate_network_peers', '3 2 '.repeat(20))],
    ['QuorateConnectionsUnstable'],
  ],
  [
    'whose nodes are restarted one after the other',
    [samplesOf('up', '1x40'), samplesOf('quorate_network_peers', '3 3 2 2 '.repeat(4))],
    [],
  ],
  [
    'whose disks are nearly full',
    [
      samplesOf('up', '1x40'),
      samplesOf('quorate_disk_free_bytes', '9x40'),
      samplesOf('quorate_disk_size_bytes', '100x40'),
    ],
    ['QuorateDiskNearlyFull'],
  ],
  ['with a few slow writes', [samplesOf('up', '1x40'), ...syncSamples(6, 10)], []],
  ['whose disks are slow', [samplesOf('up', '1x40'), ...syncSamples(4, 10)], ['QuorateDiskSlow']],
  [
    'whose disks hang',
    [samplesOf('quorate_node_unready', '0x20 1x20', ',code="DISK_STALLED"')],
    ['QuorateDiskStalled'],
  ],
  [
    'whose disks are full',
    [samplesOf('quorate_node_unready', '0x20 1x20', ',code="DISK_FULL"')],
    ['QuorateCannotWrite'],
  ],
  ['whose databases are slow', [samplesOf('quorate_storage_stall_seconds_total', '0+12x40')], ['QuorateDatabaseSlow']],
  [
    'whose signers are slow',
    Object.entries({ '0.1': 0, '0.5': 3, '+Inf': 3 }).map(([bound, count]) =>
      samplesOf('quorate_signer_seconds_bucket', `0+${count}x40`, `,le="${bound}"`),
    ),
    ['QuorateSignerSlow'],
  ],
  ['with a busy member', [samplesOf('quorate_budget_used_ratio', '0.7x40', ',member="org0"')], []],
  [
    'with a member that floods',
    [samplesOf('quorate_budget_used_ratio', '0+0.025x40', ',member="org0"')],
    ['QuorateBudgetNearlySpent'],
  ],
  ['after a burst', [samplesOf('quorate_mempool_busy_total', '0x25 9000x15')], []],
  ['that is overloaded', [samplesOf('quorate_mempool_busy_total', '0+900x40')], ['QuorateOverloaded']],
])('a network %s fires the expected alerts', (_description, series, alertNames) => {
  const directory = temporaryDirectory();
  const path = join(directory, 'test.yml');
  const samples = alertNames.map(alertname => ({ labels: `{alertname="${alertname}"}`, value: 1 }));
  const firing = { expr: 'max by (alertname) (ALERTS{alertstate="firing"})', eval_time: '10m', exp_samples: samples };
  const test = { interval: '15s', input_series: series.flat(), promql_expr_test: [firing] };
  const rules = { rule_files: [join(DOCKER, 'alerts.yml')], evaluation_interval: '15s', tests: [test] };
  // JSON is valid YAML.
  writeFileSync(path, JSON.stringify(rules));
  execFileSync('promtool', ['test', 'rules', path], { encoding: 'utf8' });
});
