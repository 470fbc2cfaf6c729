/** Runs an agent for PostgreSQL until it is told to stop. */

import { createServer } from 'node:http';
import { buffer } from 'node:stream/consumers';
import {
  type Context,
  faultLine,
  type GenesisOptions,
  isForThisHost,
  type ListenOptions,
  type Output,
  openSignatory,
  type PassphraseOptions,
  printable,
  terminationSignal,
} from '../../../cli/module.ts';
import {
  createPool,
  createWarningLimit,
  type Listener,
  listen as openPort,
  type Pool,
  pinWallet,
} from '../../../cli/module-server.ts';
import type { Bytes } from '../../../ledger/types/bytes.ts';
import { type Fault, FaultError } from '../../../ledger/types/errors.ts';
import { startAgent } from '../client/agent.ts';
import { MESSAGE_BYTES_MAX } from '../client/message.ts';
import { faultOf } from '../client/party.ts';
import type { Peers } from '../client/peers.ts';
import { postgresParticipant } from '../client/postgres.ts';

/** A database that has frozen would otherwise keep the connections of the pool for ever. */
const QUERY_MS = 30_000;

export interface AgentSettings extends PassphraseOptions, GenesisOptions, Omit<ListenOptions, 'port'> {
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

function poolAt(url: string, onFault: (fault: Fault) => void): Pool {
  const timeouts = { connectionTimeoutMillis: QUERY_MS, query_timeout: QUERY_MS };
  try {
    return createPool(url, timeouts, error => onFault(faultOf(error)));
  } catch (error) {
    throw new FaultError(faultOf(error));
  }
}

export async function runAgent(context: Context, settings: AgentSettings, peers: Peers): Promise<void> {
  const { home, output } = context;
  const { database, port } = settings;
  const wallet = await openSignatory({ home, output }, settings.wallet, {
    ...settings,
    timeout: Number.POSITIVE_INFINITY,
  });
  const { rpc } = await pinWallet(context, settings);
  const onFault = warningsTo(output);
  const pool = poolAt(database, onFault);
  const participant = postgresParticipant(pool);
  try {
    // Wrong settings end the command. Once it has worked, the agent waits out whatever is down.
    await participant.recover(wallet.address);
    await participant.journal.listOpen(wallet.address, 'undecided', 1);
  } catch (error) {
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
    const stopped = terminationSignal();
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

const REQUEST_MS = 5_000;

const OTHER_HOST: Fault = {
  code: 'HOST_REFUSED',
  message: 'this agent was called under a host name that it does not know',
  hint: 'give the name that its peers use with --host-names',
};

/** Opens the port on which an agent takes the messages of its peers. */
async function listen(
  options: ListenOptions,
  receive: (bytes: Bytes) => Fault | null,
  onFault: (fault: Fault) => void,
): Promise<Pick<Listener, 'close'>> {
  const limits = { requestTimeout: REQUEST_MS, headersTimeout: REQUEST_MS, connectionsCheckingInterval: REQUEST_MS };
  const server = createServer(limits, async (request, response) => {
    if (!isForThisHost(request, options.hostNames ?? [])) {
      onFault(OTHER_HOST);
      return void response.writeHead(403, { connection: 'close' }).end();
    }
    if (request.method !== 'POST' || !(Number(request.headers['content-length']) <= MESSAGE_BYTES_MAX))
      return void response.writeHead(request.method === 'POST' ? 413 : 405, { connection: 'close' }).end();
    const body = await buffer(request).catch(() => null);
    if (body === null) return;
    const fault = receive(new Uint8Array(body));
    response.writeHead(fault === null ? 204 : fault.code === 'BUSY' ? 503 : 403).end();
  });
  const listener = await openPort(options, onFault);
  // It has no port of its own, and starts the timer for requests that never end with this event.
  server.emit('listening');
  listener.serve(socket => server.emit('connection', socket));
  return listener;
}
