/** Checks the options of the command, and runs the gateway until it is stopped. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { Context } from '../../cli/context.ts';
import { faultLine, faultOf, usageError } from '../../cli/fault.ts';
import { type AuthSettings, checkHost, loadAuthSettings, openAccess } from '../../cli/gateway/access.ts';
import type { GenesisOptions } from '../../cli/gateway/genesis-option.ts';
import { pinWallet } from '../../cli/gateway/network.ts';
import { ignoreStdoutErrors } from '../../cli/gateway/stdout.ts';
import { quoted } from '../../cli/output/shell.ts';
import { createWarningLimit } from '../../cli/output/warnings.ts';
import { terminationSignal } from '../../cli/termination-signals.ts';
import type { PassphraseOptions } from '../../cli/wallet/passphrase.ts';
import { openSignatory } from '../../cli/wallet/store.ts';
import { FaultError } from '../../ledger/types/errors.ts';
import { declarationsOf } from '../../node/composition/declarations.ts';
import { needsToken, unencryptedFault } from '../../server/auth/exposure.ts';
import { Admission } from '../../server/routes/admission.ts';
import { createLedger } from './ledger.ts';
import type { Gateway, ModuleHttp } from './module-http.ts';
import { documentRoutes } from './openapi/routes.ts';
import { readRoutes } from './reads.ts';
import { createMetrics } from './server/metrics.ts';
import { startServer } from './server/server.ts';
import { statusRoutes } from './status.ts';
import { Outcomes } from './transactions/outcomes.ts';
import { Payloads } from './transactions/payload.ts';
import { transactionRoutes } from './transactions/routes.ts';

export interface RunOptions extends PassphraseOptions, GenesisOptions {
  readonly wallet: string;
  readonly authHome: string;
  readonly port: number;
  readonly host: string;
}

function safeSettings({ authHome, host, port }: RunOptions): AuthSettings {
  checkHost(host);
  const file = join(authHome, 'config.toml');
  const settings = existsSync(file) ? loadAuthSettings(authHome, { host, port }) : null;
  if (settings === null || !needsToken(settings))
    throw usageError(
      `${authHome} has no tokens, so whoever reaches the gateway could spend what the wallet has`,
      `${settings ? '' : `create an empty ${quoted(file)}, and `}run quorate auth init --home ${quoted(authHome)}`,
    );
  const unencrypted = unencryptedFault(settings);
  if (unencrypted === null) return settings;
  const message = `the tokens of other machines would travel to ${host} unencrypted`;
  throw new FaultError({ code: 'TLS_NEEDED', message, hint: unencrypted.hint });
}

export async function runGateway(options: RunOptions, context: Context, parts: readonly ModuleHttp[]): Promise<void> {
  const { output } = context;
  if (context.consistency === 'local')
    throw usageError(
      '--allow-stale would give old state to callers that have not asked for it',
      'leave it out; a caller can read with consistency=local',
    );
  const settings = safeSettings(options);
  const access = await openAccess(options.authHome, settings, output);
  const wallet = await openSignatory(context, options.wallet, { ...options, timeout: Number.POSITIVE_INFINITY });
  const nodes = await pinWallet(context, options);
  const mayWarn = createWarningLimit();
  function onFault(error: unknown): void {
    const fault = faultOf(error);
    if (mayWarn(fault.code)) output.warn(faultLine(fault));
  }
  ignoreStdoutErrors();
  const stopping = new AbortController();
  const metrics = createMetrics();
  const modules = await context.modules.loadNode();
  const ledger = createLedger(nodes);
  const outcomes = new Outcomes({ ledger, wallet, stopped: stopping.signal, onFault });
  const payloads = new Payloads(parts.flatMap(({ checkLeaf }) => checkLeaf ?? []));
  const gateway: Gateway = { rules: modules.rules, nodes, wallet, ledger, payloads };
  const described = [
    ...transactionRoutes(gateway, parts, outcomes),
    ...parts.flatMap(part => part.routes?.(gateway) ?? []),
    ...readRoutes(declarationsOf(modules).groups, ledger),
    ...statusRoutes(gateway, metrics, outcomes),
  ];
  const routes = [...described, ...documentRoutes(described, parts, ledger)];
  const ports = { admission: new Admission(access, settings.rpc), metrics, onFault };
  const server = await startServer(routes, options.port, ports);
  const terminated = terminationSignal();
  output.answerLine(
    { url: server.url, account: wallet.address },
    () => `${server.url} signs as ${options.wallet}, until Ctrl-C; its operations are in ${server.url}/openapi.json`,
  );
  await terminated;
  await server.close();
  stopping.abort();
}
