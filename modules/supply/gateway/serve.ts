/** Puts the parts of a gateway together, and runs it until it is stopped. */

import {
  type Context,
  chainInfoFromNode,
  type GenesisOptions,
  type Output,
  openSignatory,
  type PassphraseOptions,
  roundRobinClients,
  selectSynced,
  terminationSignal,
  usageError,
} from '../../../cli/module.ts';
import {
  checkHost,
  ignoreStdoutErrors,
  loadAuthSettings,
  openAccess,
  pinWallet,
  WalletFolder,
} from '../../../cli/module-server.ts';
import { unwrap } from '../../../ledger/types/errors.ts';
import { needsCredentials, unencryptedFault } from '../../../server/auth/exposure.ts';
import { isLoopback } from '../../../server/endpoint.ts';
import type { Access } from '../../../server/routes/admission.ts';
import { captureDocuments } from '../capture/capture.ts';
import { createConcealer } from '../capture/disclosures.ts';
import { readLocalContexts } from '../capture/documents/local-contexts.ts';
import { checkCanFlag } from '../capture/options.ts';
import { parseDocument } from '../client/epcis.ts';
import { lockFolder, openAcceptedDocuments } from './accepted-documents.ts';
import { CaptureJobs } from './capture-jobs.ts';
import { captureRoutes, createEvent } from './capture-routes.ts';
import { startGateway } from './gateway.ts';
import { createPages } from './http/pages.ts';
import { createGatewayLog } from './log.ts';
import { createCatalogue } from './queries/catalogue.ts';
import { followLedger } from './queries/follow.ts';
import { queryRoutes } from './queries/query-routes.ts';
import { Repository } from './queries/repository.ts';
import { resourceRoutes } from './queries/resource-routes.ts';
import { thingStates } from './retries.ts';
import { captureAllOrNone } from './rollback.ts';
import { openStore } from './store.ts';
import type { AllowedHosts } from './subscriptions/allowed-hosts.ts';
import { newestNetworkOf, startSubscriptions, type Webhook } from './subscriptions/subscriptions.ts';

export interface GatewayOptions extends PassphraseOptions, GenesisOptions {
  readonly wallet: string;
  readonly port: number;
  readonly host: string;
  readonly authHome?: string;
  readonly conceal?: readonly string[];
  readonly onConflict: 'refuse' | 'flag';
  readonly attributes?: readonly string[];
  readonly context?: readonly string[];
  readonly webhookHosts?: AllowedHosts;
}

async function accessOf({ host, port, authHome }: GatewayOptions, output: Output): Promise<Access> {
  checkHost(host);
  if (authHome === undefined && isLoopback(host)) return { host, hosts: [], guard: null };
  const config = authHome === undefined ? null : loadAuthSettings(authHome, { host, port });
  if (config === null || !needsCredentials(config))
    throw usageError(
      `whoever reaches ${host} could record events in the name of the wallet`,
      'give --auth-home a directory in which quorate auth init has run',
    );
  const access = await openAccess(authHome!, config, output);
  const unencrypted = unencryptedFault(config);
  if (unencrypted) output.warn(`warning: ${unencrypted.message}; ${unencrypted.hint}`);
  return access;
}

export async function serve(options: GatewayOptions, given: Context): Promise<void> {
  const { wallet: walletName, port, onConflict, attributes = [], webhookHosts: allowedHosts = [] } = options;
  const conceal = options.conceal === undefined ? null : createConcealer(options.conceal, given.home);
  const contexts = readLocalContexts(options.context);
  const access = await accessOf(options, given.output);
  const wallet = await openSignatory(given, walletName, { ...options, timeout: Number.POSITIVE_INFINITY });
  const folder = new WalletFolder(given.home, walletName).path;
  await using running = new AsyncDisposableStack();
  running.defer(await lockFolder(folder));
  const store = running.adopt(openStore(folder), opened => opened.close());
  const webhooks = store.table<Webhook>('webhooks');
  const documents = openAcceptedDocuments(folder);
  const stored = { storedId: newestNetworkOf(webhooks), hasQueue: documents.left.length > 0 };
  const context = await pinWallet(given, options, stored);
  const { output } = context;
  const log = createGatewayLog(output, () => process.stdout.writableLength + process.stderr.writableLength);
  ignoreStdoutErrors();
  const repository = new Repository(context.urls, context.pin);
  const jobs = new CaptureJobs({
    documents,
    // Documents that were left may have come when nothing was to be concealed yet.
    parse: async document => unwrap(parseDocument(conceal === null ? document : (await conceal(document)).document)),
    async capture(accepted, signal, behaviour) {
      const synced = await selectSynced(context);
      const { rpc } = synced;
      if (onConflict === 'flag') await checkCanFlag(rpc);
      const nodes = roundRobinClients(synced);
      const ports = { nodes, chainInfo: await chainInfoFromNode(rpc), wallet, onConflict, attributes, signal };
      const results =
        behaviour === 'rollback'
          ? [await captureAllOrNone(accepted[0]!, ports)]
          : await captureDocuments(accepted, ports);
      // A sender that has seen its job end finds the events, whichever node answers.
      for (const { events } of results) for (const { height } of events) repository.require(height ?? 0);
      return results;
    },
    statesOf: async things => thingStates((await selectSynced(context)).rpc, things),
    ...log,
  });
  running.defer(async () => {
    const left = await jobs.stop();
    if (left > 0) output.note(`documents that are left for the next time the gateway runs: ${left}`);
  });
  const { signal: stopped } = running.adopt(new AbortController(), stopping => stopping.abort());
  const ledger = followLedger(context.rpc, repository, stopped);
  const subscriptions = startSubscriptions({ webhooks, ledger, allowedHosts, stopped, ...log });
  const intake = { jobs, conceal, contexts };
  const pages = createPages();
  const catalogue = createCatalogue(store, ledger, stopped);
  const routes = [
    ...captureRoutes(intake, pages),
    ...resourceRoutes({ repository, catalogue, pages, createEvent: createEvent(intake, repository) }),
    ...queryRoutes({ queries: store.table('queries'), subscriptions, repository, pages }),
    pages.route,
  ];
  const gateway = await startGateway(routes, { port, access, onRefusal: log.onRefusal });
  const terminated = terminationSignal();
  output.answerLine(
    { url: `${gateway.url}/capture`, baseUrl: gateway.url },
    () =>
      `EPCIS documents are accepted at ${gateway.url}/capture and signed by ${walletName}, until Ctrl-C\n` +
      `queries and subscriptions are served at ${gateway.url}`,
  );
  await terminated;
  await gateway.close();
}
