/** Runs a gateway until it is told to stop. */

import { once } from 'node:events';
import type { Socket } from 'node:net';
import {
  type Context,
  faultLine,
  type GenesisOptions,
  type ListenOptions,
  openSignatory,
  type PassphraseOptions,
  TERMINATION_SIGNALS,
  usageError,
} from '../../../../cli/module.ts';
import { createWarningLimit, listen, pinWallet } from '../../../../cli/module-server.ts';
import { createRpc } from '../../../../client/rpc/rpc.ts';
import type { Signatory } from '../../../../client/wallet/signing-key.ts';
import type { Fault } from '../../../../ledger/types/errors.ts';
import { isLoopback } from '../../../../server/endpoint.ts';
import { type AccessOptions, accessOf, accessText } from '../../cli/access.ts';
import type { Protocol } from '../../rules/state.ts';
import { compactRegularly } from './compaction.ts';
import { Keeper } from './keeper.ts';
import { type Namespace, openNamespace } from './namespace.ts';

/** For the first bytes of a protocol. */
export const GREETING_MS = 10_000;
const STOPPED = 'stopped';

export interface GatewayOptions extends ListenOptions, PassphraseOptions, AccessOptions, GenesisOptions {
  readonly wallet: string;
  readonly namespace: string;
  readonly allowAnyone?: true;
  readonly lockDelay?: number;
  readonly keepRevisions: number;
  /** Of etcd. */
  readonly advertiseClientUrl?: string;
  /** Of ZooKeeper. */
  readonly allowPublicAcls?: true;
}

export interface Backend {
  readonly namespace: Namespace;
  readonly keeper: Keeper;
  readonly wallet: Signatory;
  readonly options: GatewayOptions;
  /** The one that it listens on, also if the option is 0. */
  readonly port: number;
  /** Writes a warning to the log. */
  onFault(fault: Fault): void;
  /** Reports an exception that has ended a request or a connection. */
  onError(error: unknown): void;
}

/** Returns what takes over each new connection. */
export type Serve = (backend: Backend) => Promise<(socket: Socket) => void>;

function checkExposure({ host, trustedCaFile, allowAnyone }: GatewayOptions): void {
  if (isLoopback(host) || trustedCaFile !== undefined || allowAnyone) return;
  throw usageError(
    `whoever reaches ${host} could write in the name of the wallet`,
    'listen on 127.0.0.1, or add --cert-file, --key-file and --trusted-ca-file; or --allow-anyone behind a firewall',
  );
}

export async function runGateway(
  protocol: Protocol,
  serve: Serve,
  options: GatewayOptions,
  context: Context,
): Promise<void> {
  const { output, urls } = context;
  const { namespace: name, lockDelay = 0 } = options;
  const isDue = createWarningLimit();
  function onFault(fault: Fault): void {
    if (isDue(fault.code)) output.warn(faultLine(fault).replace(/^error/, 'warning'));
  }
  checkExposure(options);
  using running = new DisposableStack();
  const listener = running.adopt(await listen(options, onFault), opened => opened.close());
  const stop = running.adopt(new AbortController(), controller => controller.abort(STOPPED));
  const wallet = await openSignatory(context, options.wallet, { ...options, timeout: Number.POSITIVE_INFINITY });
  const { pin } = await pinWallet(context, options);
  const rpc = createRpc({ urls, pin }, context.clients);
  const wanted = accessOf(options);
  const namespace = await openNamespace({ rpc, wallet, name, protocol, access: wanted, stop, onFault, output });
  if (options.writers !== undefined && accessText(wanted) !== accessText(namespace.access))
    output.warn(`warning: ${name} exists with other writers; change them with quorate coordination set-access`);
  compactRegularly(namespace, options.keepRevisions);
  const onError = (error: unknown): void =>
    onFault({ code: 'INTERNAL_ERROR', message: String((error as Error).stack ?? error), hint: 'report it' });
  const { address } = listener;
  const port = Number(address.split(':').at(-1));
  const keeper = new Keeper(namespace, lockDelay);
  listener.serve(await serve({ namespace, keeper, wallet, options, port, onFault, onError }));
  const how = options.certFile === undefined ? '' : ' with TLS';
  output.answerLine(
    { protocol, address, namespace: name, writers: namespace.access.writers },
    () => `${protocol} clients are served at ${address}${how}, until Ctrl-C\n${name}: ${accessText(namespace.access)}`,
  );
  for (const signal of TERMINATION_SIGNALS) process.once(signal, () => stop.abort(STOPPED));
  await once(stop.signal, 'abort');
  if (stop.signal.reason !== STOPPED) throw stop.signal.reason;
}
