/** Runs an agent for PostgreSQL until it is told to stop. */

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
import { createPool, createWarningLimit, listen, type Pool, pinWallet } from '../../../cli/module-server.ts';
import { type Fault, FaultError } from '../../../ledger/types/errors.ts';
import { receiveBody } from '../../../server/http/request-body.ts';
import { type Protocol, serveConnections } from '../../../server/routes/protocol.ts';
import { type Agent, startAgent } from '../client/agent.ts';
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
  const { output } = context;
  const { database, port } = settings;
  const wallet = await openSignatory(context, settings.wallet, { ...settings, timeout: Number.POSITIVE_INFINITY });
  const { rpc } = await pinWallet(context, settings);
  const onFault = warningsTo(output);
  await using running = new AsyncDisposableStack();
  const pool = running.adopt(poolAt(database, onFault), opened => opened.end());
  const participant = postgresParticipant(pool);
  try {
    // Wrong settings end the command. Once it has worked, the agent waits out whatever is down.
    await participant.recover(wallet.address);
    await participant.journal.listOpen(wallet.address, 'undecided', 1);
  } catch (error) {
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
  running.defer(() => agent.stop());
  if (port !== undefined) {
    const listener = await listen({ ...settings, port }, onFault);
    running.defer(() => listener.close());
    listener.serve(serveConnections(peerProtocol(agent, settings.hostNames ?? [], onFault), TIMEOUTS));
  }
  const stopped = terminationSignal();
  const protocols = port === undefined ? ['2pc'] : ['2pc', '3pc'];
  output.answerLine(
    { account: wallet.address, protocols },
    () => `the agent of ${settings.wallet} runs for ${protocols.join(' and ')}, until Ctrl-C`,
  );
  await stopped;
}

const REQUEST_MS = 5_000;
const TIMEOUTS = { requestTimeout: REQUEST_MS, headersTimeout: REQUEST_MS, connectionsCheckingInterval: REQUEST_MS };
const CLOSE = { connection: 'close' };

const OTHER_HOST: Fault = {
  code: 'HOST_REFUSED',
  message: 'this agent was called under a host name that it does not know',
  hint: 'give the name that its peers use with --host-names',
};

/** How an agent takes the messages of its peers. */
const peerProtocol = (agent: Agent, hostNames: readonly string[], onFault: (fault: Fault) => void): Protocol => ({
  async answer({ request }) {
    if (!isForThisHost(request, hostNames)) {
      onFault(OTHER_HOST);
      return { status: 403, headers: CLOSE };
    }
    if (request.method !== 'POST') return { status: 405, headers: CLOSE };
    const hasLength = request.headers['content-length'] !== undefined;
    const body = hasLength ? await receiveBody(request, MESSAGE_BYTES_MAX).catch(() => null) : null;
    if (body === null) return { status: 413, headers: CLOSE };
    const fault = agent.receive(new Uint8Array(body));
    if (fault === null) return { status: 204 };
    onFault(fault);
    return { status: fault.code === 'BUSY' ? 503 : 403 };
  },
});
