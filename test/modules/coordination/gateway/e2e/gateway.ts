/** Runs gateways as processes, on a network of the command line. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { expect } from 'vitest';
import { runCommand, startUserNetwork } from '../../../../e2e/command-line.ts';
import { PROGRAM } from '../../../../unit/cli/run.ts';

export interface Gateway {
  readonly address: string;
  readonly port: number;
  signal(name: NodeJS.Signals): void;
  kill(): Promise<void>;
  /** Starts it again on its port. */
  restart(): Promise<void>;
}

export async function startGateways(validators: number) {
  const network = await startUserNetwork(validators);
  const gateways: Gateway[] = [];
  let logs = '';
  /** The member's own node comes first. */
  const line = (member: number, ...args: string[]) => {
    const urls = [...network.urls.slice(member), ...network.urls.slice(0, member)];
    return [...args, '--home', network.directory, '--rpc', urls.join(), '--json'];
  };
  const as = (member: number) => ['--wallet', `org${member}`, '--passphrase-file', network.passphraseFile];

  async function launch(args: readonly string[]) {
    const child = spawn(process.execPath, [PROGRAM, ...args]);
    child.stderr.on('data', text => {
      logs += text;
    });
    const exit = once(child, 'exit');
    const [first] = await once(createInterface(child.stdout), 'line');
    return { child, exit, address: (JSON.parse(first).address ?? expect.fail(first)) as string };
  }

  async function start(protocol: string, member: number, namespace: string, ...options: string[]): Promise<Gateway> {
    const args = line(member, 'gateway', protocol, '--namespace', namespace, ...as(member), ...options);
    let running = await launch([...args, '--port', '0']);
    const gateway: Gateway = {
      address: running.address,
      port: Number(running.address.split(':')[1]),
      signal: name => void running.child.kill(name),
      async kill() {
        running.child.kill('SIGKILL');
        await running.exit;
      },
      async restart() {
        running = await launch([...args, '--port', String(gateway.port)]);
      },
    };
    gateways.push(gateway);
    return gateway;
  }

  return {
    network,
    line,
    as,
    start,
    // biome-ignore lint/suspicious/noExplicitAny: the output of commands
    quorate: async (...args: string[]) => (await runCommand(line(0, ...args))).json<any>(),
    async close() {
      await Promise.all(gateways.map(each => each.kill()));
      await network.close();
      expect(logs).not.toMatch(/\n {4}at /);
    },
  };
}

export type Gateways = Awaited<ReturnType<typeof startGateways>>;
