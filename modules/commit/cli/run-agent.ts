/** Runs an agent for PostgreSQL until it is told to stop. */

import { Socket } from 'node:net';
import pg from 'pg';
import type { ListenOptions } from '../../../cli/auth/listen-options.ts';
import type { Context } from '../../../cli/context.ts';
import { faultLine } from '../../../cli/fault.ts';
import { printable } from '../../../cli/output/layout.ts';
import type { Output } from '../../../cli/output/output.ts';
import { createWarningLimit } from '../../../cli/output/warnings.ts';
import { TERMINATION_SIGNALS } from '../../../cli/termination-signals.ts';
import type { PassphraseOptions } from '../../../cli/wallet/passphrase.ts';
import { openWallet } from '../../../cli/wallet/store.ts';
import { type Fault, FaultError } from '../../../ledger/types/errors.ts';
import { startAgent } from '../client/agent.ts';
import { faultOf } from '../client/party.ts';
import type { Peers } from '../client/peers.ts';
import { postgresParticipant } from '../client/postgres.ts';
import { listen } from './listener.ts';

/** A database that has frozen would otherwise keep the connections of the pool for ever. */
const QUERY_MS = 30_000;

export interface AgentSettings extends PassphraseOptions, Omit<ListenOptions, 'port'> {
  readonly database: string;
  readonly wallet: string;
  readonly port?: number;
}

function warningsTo(output: Output): (fault: Fault) => void {
  const isDue = createWarningLimit();
  return fault => {
    // Each of these is reported only once, and needs a person.
    if (fault.code === 'OTHER_OUTCOME' || isDue(fault.code)) output.warn(faultLine(fault));
  };
}

export async function runAgent({ home, rpc, output }: Context, settings: AgentSettings, peers: Peers): Promise<void> {
  const { database, port } = settings;
  const wallet = await openWallet(home, settings.wallet, settings);
  const onFault = warningsTo(output);
  let socket: Socket | undefined;
  const stream = (): Socket => {
    socket = new Socket();
    return socket;
  };
  const pool = new pg.Pool({
    connectionString: database,
    stream,
    connectionTimeoutMillis: QUERY_MS,
    query_timeout: QUERY_MS,
  });
  pool.on('error', error => onFault(faultOf(error)));
  const participant = postgresParticipant(pool);
  try {
    // Wrong settings end the command. Once it has worked, the agent waits out whatever is down.
    await participant.recover(wallet.address);
    await participant.journal.listOpen(wallet.address, 'undecided', 1);
  } catch (error) {
    // Without a password, the driver leaves it open until the server gives up.
    socket?.destroy();
    await pool.end();
    throw new FaultError(faultOf(error));
  }
  const agent = startAgent(
    { rpc, wallet, participant },
    {
      peers,
      onFault,
      onFinished: (id, { name }, outcome) =>
        output.answerLine({ id, name, outcome }, () => `${outcome} ${id} ${printable(name)}`),
    },
  );
  function receive(bytes: Uint8Array): Fault | null {
    const fault = agent.receive(bytes);
    if (fault !== null) onFault(fault);
    return fault;
  }
  let server: { close(): void } | undefined;
  try {
    if (port !== undefined) server = await listen({ ...settings, port }, receive, onFault);
    const stopped = new Promise(resolve => {
      for (const signal of TERMINATION_SIGNALS) process.once(signal, resolve);
    });
    const protocols = port === undefined ? ['2pc'] : ['2pc', '3pc'];
    output.answerLine(
      { account: wallet.address, protocols },
      () => `the agent of ${settings.wallet} runs for ${protocols.join(' and ')}, until Ctrl-C`,
    );
    await stopped;
  } finally {
    server?.close();
    await agent.stop();
    await pool.end();
  }
}
