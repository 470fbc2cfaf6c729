/** Takes what connected nodes send from the transport: their input's budget, their streams and their gossip. */

import type { Bytes } from '../../ledger/types/bytes.ts';
import type { PublicKey } from '../../ledger/types/ids.ts';
import { GOSSIP_MESH } from '../limits.ts';
import { createLogThrottle } from '../log/log-throttle.ts';
import type { NetworkCounters } from './counters.ts';
import type { Links } from './links.ts';
import type { Connector } from './peers/connector.ts';
import type { NetworkOptions } from './ports.ts';
import { type Answerer, createRequestServer, REQUEST_PROTOCOL } from './requests.ts';
import { createTimeBudgets, type TimeBudget, VALIDATORS_SHARE } from './time-budget.ts';
import type { Connection, Stream, TransportHandlers, Verdict } from './transport.ts';

/** Stops the node. The gossip library would swallow the exception, but a broken invariant must not go unnoticed. */
function crash(error: unknown): Verdict {
  queueMicrotask(() => {
    throw error;
  });
  return 'ignore';
}

export interface Inbound extends TransportHandlers {
  /** Forgets the time budgets that are not in use. */
  prune(): void;
}

export function createInbound(
  options: NetworkOptions,
  connector: Connector,
  links: Links,
  counters: NetworkCounters,
): Inbound {
  const { handlers, log } = options;
  const shouldLog = createLogThrottle();
  const budgets = createTimeBudgets(
    () => performance.now(),
    group => {
      counters.floods++;
      if (shouldLog(`flood ${group}`))
        log.warn({ code: 'PEER_FLOOD', group }, 'peers send too much and are read slowly');
    },
  );
  const server = createRequestServer(counters);

  function budgetOf(key: PublicKey): TimeBudget {
    const link = links.byKey.get(key);
    const validators = options.validators();
    const validator = link && links.validatorOf(link, validators);
    if (validator) return budgets.ofValidator(`nodes of ${validator}`, VALIDATORS_SHARE / validators.length);
    return budgets.ofGroup(link?.group ?? connector.peerGroupOf(key).name);
  }

  function stream(protocol: string, opened: Stream, connection: Connection): void {
    const link = links.byKey.get(connection.key);
    const peer = link?.peer;
    if (link?.session.connection !== connection) {
      opened.abort('not a peer');
    } else if (protocol !== REQUEST_PROTOCOL) {
      link.session.acceptStream(protocol, opened);
    } else if (!peer) {
      opened.abort('hello first');
    } else {
      counters.requestsServed++;
      link.requestsServed += 1;
      const answer: Answerer = (question, signal) => {
        counters.bytesReceived += question.length;
        const window = handlers.isBulk?.(question) ? connection.sendWindow : null;
        return { frames: handlers.request(question, peer, signal), window };
      };
      const excess = (): void => link.session.close('MESSAGE_TOO_LARGE');
      const served = server.serve(opened, link.group, link.requestsServed === 1, answer, excess);
      void served.catch(handlers.requestFailed).finally(() => {
        link.requestsServed -= 1;
      });
    }
  }

  async function handleGossip(name: string, bytes: Bytes, from: PublicKey): Promise<Verdict> {
    const link = links.byKey.get(from);
    if (!link || link.session.closed) return 'ignore';
    counters.bytesReceived += bytes.length;
    counters.gossipReceived++;
    return link.handleGossip(name, bytes).catch(crash);
  }

  /** One node each of up to {@link GOSSIP_MESH} validators, others for each message. */
  function relayPeers(): PublicKey[] {
    const nodes = links.validatorPeers().map(peer => peer.key);
    const first = Math.floor(Math.random() * nodes.length);
    return [...nodes.slice(first), ...nodes.slice(0, first)].slice(0, GOSSIP_MESH);
  }

  return {
    admit: connector.admit,
    budgetOf,
    connected: links.add,
    stream,
    readFailed(error, node) {
      if (shouldLog(`read ${node}`))
        log.warn({ error, node }, 'closed a stream: this node failed to process data from the peer');
    },
    gossip: handleGossip,
    relayPeers,
    prune: budgets.prune,
  };
}
