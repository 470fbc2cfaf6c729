/** Puts the parts of a gateway together, and runs it until it is stopped. */

import {
  type Context,
  chainInfoFromNode,
  type GenesisOptions,
  roundRobinClients,
  selectSynced,
  terminationSignal,
} from '../../../cli/module.ts';
import { ignoreStdoutErrors, pinWallet, WalletFolder } from '../../../cli/module-server.ts';
import type { Signatory } from '../../../client/wallet/signing-key.ts';
import { unwrap } from '../../../ledger/types/errors.ts';
import type { Access } from '../../../server/routes/admission.ts';
import { captureDocuments } from '../capture/capture.ts';
import type { Conceal } from '../capture/disclosures.ts';
import type { LocalContexts } from '../capture/documents/local-contexts.ts';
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

interface Settings extends GenesisOptions {
  readonly walletName: string;
  readonly wallet: Signatory;
  readonly port: number;
  readonly access: Access;
  readonly conceal: Conceal | null;
  readonly contexts: LocalContexts;
  readonly onConflict: 'refuse' | 'flag';
  readonly attributes: readonly string[];
  readonly allowedHosts: AllowedHosts;
}

export async function serve(settings: Settings, given: Context): Promise<void> {
  const { walletName, wallet, port, access, conceal, contexts, onConflict, allowedHosts } = settings;
  const folder = new WalletFolder(given.home, walletName).path;
  const unlock = await lockFolder(folder);
  const store = openStore(folder);
  const webhooks = store.table<Webhook>('webhooks');
  const documents = openAcceptedDocuments(folder);
  const stored = { storedId: newestNetworkOf(webhooks), hasQueue: documents.left.length > 0 };
  const pinning = pinWallet(given, { wallet: walletName, genesis: settings.genesis }, stored);
  const context = await pinning.catch(error => {
    store.close();
    unlock();
    throw error;
  });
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
      const ports = {
        nodes: roundRobinClients(synced),
        chainInfo: await chainInfoFromNode(rpc),
        wallet,
        onConflict,
        attributes: settings.attributes,
        signal,
      };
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
  const stopping = new AbortController();
  const stopped = stopping.signal;
  try {
    const ledger = followLedger(context.rpc, repository, stopped);
    const subscriptions = startSubscriptions({
      webhooks,
      ledger,
      allowedHosts,
      stopped,
      ...log,
    });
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
  } finally {
    stopping.abort();
    const left = await jobs.stop();
    store.close();
    unlock();
    if (left > 0) output.note(`documents that are left for the next time the gateway runs: ${left}`);
  }
}
