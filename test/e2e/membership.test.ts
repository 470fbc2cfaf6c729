import { expect, it } from 'vitest';
import { runningPid, stopNode } from '../../cli/network/process.ts';
import { loadConfig } from '../../node/home/config.ts';
import { VERSION } from '../../server/version.ts';
import { eventually } from '../support/wait-until.ts';
import { runCommand } from './command-line.ts';
import { callNode, kill, start, startTestNetwork, type TestNode } from './network.ts';

const statesOn = async (node: TestNode): Promise<string> =>
  (await callNode(node, 'node_getMembers', {})).items
    .map(({ name, state }) => `${name} ${state}`)
    .sort()
    .join(', ');

const seenBy = (nodes: readonly TestNode[], states: string) =>
  eventually(`all see ${states}`, async () => (await Promise.all(nodes.map(statesOn))).every(seen => seen === states));

it('a killed and a frozen node are failed everywhere, a stopped one has left, and all are alive when back', async context => {
  const { nodes } = await startTestNetwork(context, { senders: 2, observers: [4] });
  const [first, killed, frozen, stopped, observer] = nodes as [TestNode, TestNode, TestNode, TestNode, TestNode];
  const allAlive = 'node0 alive, node1 alive, node2 alive, node3 alive, node4 alive';
  await seenBy(nodes, allAlive);

  const pid = runningPid(frozen.home)!;
  await stopNode(stopped.home);
  process.kill(pid, 'SIGSTOP');
  await kill(killed);
  await seenBy([first, observer], 'node0 alive, node1 failed, node2 failed, node3 left, node4 alive');

  const { stdout } = await runCommand(['node', 'members', '--rpc', observer.url]);
  expect(stdout).toMatch(/^name +member +role +state +last seen +height +version +clock$/im);
  expect(stdout).toMatch(new RegExp(`^node2 +org2 +validator +failed +\\d{4}-\\S+Z +\\d+ +${VERSION} +\\S+`, 'm'));
  const { port } = loadConfig(`${first.home}/config.toml`, {}).metrics.listen;
  expect(await (await fetch(`http://127.0.0.1:${port}/metrics`)).text()).toContain(
    'quorate_membership_nodes{member="org1",name="node1",state="failed"} 1',
  );

  process.kill(pid, 'SIGCONT');
  await Promise.all([start(killed), start(stopped)]);
  await seenBy(nodes, allAlive);
});
