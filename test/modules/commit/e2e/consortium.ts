/** Three companies, each with an account and a database, on a network of one validator. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { rpcClient } from '../../../../app/client.ts';
import { nodeHomes } from '../../../../cli/network/directory.ts';
import { choosePorts } from '../../../../cli/network/ports.ts';
import { killNode, runningPid } from '../../../../cli/network/process.ts';
import { networkUp } from '../../../../cli/network/up.ts';
import { LAUNCHER } from '../../../../cli/package-paths.ts';
import { saveWallet } from '../../../../cli/wallet/store.ts';
import { walletFromSecret } from '../../../../client/wallet/wallet.ts';
import { unwrap } from '../../../../ledger/types/errors.ts';
import { createTerms, type Terms } from '../../../../modules/commit/client/index.ts';
import type { Proposal } from '../../../../modules/commit/client/terms.ts';
import { createFundedNetwork } from '../../../support/funded-network.ts';
import type { Postgres } from '../../../support/postgres.ts';
import { eventually } from '../../../support/wait-until.ts';

export const NAMES = ['buyer', 'seller', 'carrier'] as const;
export const FUNDS = 1_000n;
const [CHAIN_ID, PASSPHRASE] = ['commit', 'a passphrase for tests'];

export async function killProcess(child: ChildProcess | undefined): Promise<void> {
  if (child?.exitCode === null && child.signalCode === null)
    await Promise.all([once(child, 'exit'), child.kill('SIGKILL')]);
}

export type Consortium = Awaited<ReturnType<typeof startConsortium>>;

/** `servers` has the server of each company's database. */
export async function startConsortium(servers: readonly Postgres[]) {
  const home = mkdtempSync(join(tmpdir(), 'quorate-commit-'));
  const [net, passphraseFile] = [join(home, 'net'), join(home, 'passphrase')];
  const { senders } = await createFundedNetwork(net, {
    chainId: CHAIN_ID,
    validators: 1,
    senders: 3,
    baseUnits: FUNDS,
  });
  await networkUp(net);
  const [node, ports] = [nodeHomes(net)[0]!, await choosePorts(0, 3)];
  const wallets = senders.map(({ key }) => unwrap(walletFromSecret(key)));
  writeFileSync(passphraseFile, PASSPHRASE);
  for (const [i, name] of NAMES.entries()) {
    await saveWallet(home, name, wallets[i]!, PASSPHRASE);
    await servers[i]!.createDatabase(name);
    await servers[i]!.query(name, 'CREATE TABLE changes (name text NOT NULL)');
  }
  const rpc = rpcClient({ urls: [node.rpcUrl] });
  const options = ['--rpc', node.rpcUrl, '--home', home];
  const agentUrls = ports.map(({ rpc }) => `http://127.0.0.1:${rpc}`);
  const agents: (ChildProcess | undefined)[] = [];
  const logs = NAMES.map(() => '');
  const query = <Row>(i: number, sql: string, ...values: unknown[]) => servers[i]!.query<Row>(NAMES[i]!, sql, values);

  return {
    home,
    rpc,
    wallets,
    options,
    passphraseFile,
    agents,
    agentUrls,
    logs,
    query,
    rpcUrl: node.rpcUrl,
    genesis: join(net, 'genesis.json'),
    databases: NAMES.map((name, i) => servers[i]!.url(name)),
    /** Under `2pc` the buyer pays one base unit to the seller. */
    terms(name: string, proposal: Partial<Proposal> = {}): Terms {
      const participants = wallets.map(({ address }) => address);
      const payment = { from: participants[0]!, to: participants[1]!, token: 'QRT', amount: 1n };
      const payments = proposal.protocol === '3pc' ? [] : [payment];
      return createTerms({ ledger: CHAIN_ID, name, participants, payments, ...proposal });
    },
    async startAgent(i: number): Promise<void> {
      const peers = NAMES.flatMap((name, other) => (other === i ? [] : ['--peer', `${name}=${agentUrls[other]}`]));
      const own = ['--database', servers[i]!.url(NAMES[i]), '--wallet', NAMES[i]!, '--port', String(ports[i]!.rpc)];
      const args = ['commit', 'agent', ...own, ...peers, '--passphrase-file', passphraseFile, ...options];
      const agent = spawn(process.execPath, [LAUNCHER, ...args]);
      agents[i] = agent;
      logs[i] = '';
      for (const stream of [agent.stdout, agent.stderr]) stream.on('data', text => (logs[i] += text));
      await eventually('the agent runs', () => {
        if (agent.exitCode !== null) throw new Error(logs[i]);
        return logs[i]!.includes('until Ctrl-C');
      });
    },
    async killValidator(): Promise<void> {
      killNode(node.home);
      await eventually('the validator is gone', () => runningPid(node.home) === null);
    },
    startValidator: () => networkUp(net),
    /** How often each database has the change. */
    copiesOf: (name: string): Promise<number[]> =>
      Promise.all(NAMES.map(async (_, i) => (await query(i, 'SELECT FROM changes WHERE name = $1', name)).length)),
    preparedIn: async (i: number): Promise<number> =>
      (await query(i, 'SELECT FROM pg_prepared_xacts WHERE database = current_database()')).length,
    async close(): Promise<void> {
      await Promise.all(agents.map(killProcess));
      await this.killValidator();
      rmSync(home, { recursive: true, force: true, maxRetries: 5 });
    },
  };
}
