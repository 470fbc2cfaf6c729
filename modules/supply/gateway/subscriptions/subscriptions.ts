/** The subscriptions of a gateway. Webhooks are stored and go on after a restart; a WebSocket ends with its connection. */

import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { withoutPassword } from '../../../../client/rpc/node-url.ts';
import { compareText } from '../../../../ledger/types/bytes.ts';
import type { Refusal } from '../http/answer.ts';
import type { EpcFormat } from '../http/negotiation.ts';
import type { Channel } from '../http/websocket.ts';
import { type EventFeed, timeText } from '../queries/follow.ts';
import type { NamedQuery } from '../queries/named-query.ts';
import type { Table } from '../store.ts';
import type { AllowedHosts } from './allowed-hosts.ts';
import { badControls, type Controls, nextRun } from './controls.ts';
import { Delivery, type DeliveryPorts, type Progress, type Subscription, startOf } from './delivery.ts';
import { checkTarget, notifyTarget, type Target } from './webhook.ts';

export interface Webhook extends Subscription, Target {}

/** What clients see of a webhook: not its secrets. */
export type WebhookView = ReturnType<typeof viewOf>;

interface SubscriptionPorts {
  readonly webhooks: Table<Webhook>;
  readonly ledger: EventFeed;
  readonly allowedHosts: AllowedHosts;
  onSubscription(subscriptionID: string, error: string | null): void;
  readonly stopped: AbortSignal;
}

interface Running {
  readonly queryName: string;
  readonly ended: AbortController;
  /** Null for a WebSocket. It can be ahead of the stored one, by blocks without events for it. */
  webhook: Webhook | null;
  error: string | null;
}

/** Each costs a query at a node for every block. */
const WEBHOOKS_MAX = 256;
/** How far the stored position may lag while nothing is delivered. Otherwise each block would cost a write. */
const UNSAVED_MS_MAX = 60_000;

const viewOf = (webhook: Webhook, error: string | null) => ({
  subscriptionID: webhook.subscriptionID,
  dest: withoutPassword(webhook.dest),
  createdAt: timeText(webhook.createdAt),
  ...(webhook.schedule === null
    ? { stream: true }
    : { schedule: webhook.schedule, reportIfEmpty: webhook.reportIfEmpty }),
  ...(webhook.initialRecordTime !== null && { initialRecordTime: webhook.initialRecordTime }),
  minRecordTime: timeText(webhook.minRecordTime),
  ...(webhook.lastNotifiedAt !== null && { lastNotifiedAt: timeText(webhook.lastNotifiedAt) }),
  epcFormat: webhook.epcFormat,
  ...(error !== null && { lastError: error }),
});

/** The genesis id of the latest webhook that names one. Release 0.3.0 stored its network nowhere else. */
export const newestNetworkOf = (webhooks: Table<Webhook>): string | undefined =>
  webhooks
    .list()
    .map(([, webhook]) => webhook)
    .sort((a, b) => a.createdAt - b.createdAt)
    .findLast(({ genesisId }) => genesisId !== undefined)?.genesisId;

const runningOf = ({ query }: Subscription, webhook: Webhook | null): Running => ({
  queryName: query.name,
  ended: new AbortController(),
  webhook,
  error: null,
});

export class Subscriptions {
  readonly #ports: SubscriptionPorts;
  readonly #running = new Map<string, Running>();

  constructor(ports: SubscriptionPorts) {
    this.#ports = ports;
    for (const [, webhook] of ports.webhooks.list()) this.#startWebhook(webhook);
  }

  /** Checks the controls, and fixes the time from which on events are delivered. */
  async prepare(query: NamedQuery, controls: Controls, epcFormat: EpcFormat): Promise<Subscription> {
    const limit = ['eventCountLimit', 'maxEventCount'].find(name => name in query.query);
    if (limit !== undefined)
      throw badControls(`a subscription gets all events, and cannot have ${limit}`, 'create a query without it');
    const start = startOf(controls);
    const newest = start === null ? await this.#ports.ledger.newest() : null;
    const createdAt = Date.now();
    const dueAt = controls.schedule && nextRun(controls.schedule, createdAt);
    return {
      ...controls,
      subscriptionID: randomUUID(),
      query,
      epcFormat,
      createdAt,
      genesisId: newest?.genesisId,
      lastBlock: newest?.block,
      minRecordTime: start ?? newest!.horizon,
      dueAt,
      lastNotifiedAt: null,
    };
  }

  /** Returns once the webhook is on the disk. */
  addWebhook(subscription: Subscription, target: Target): WebhookView {
    const { webhooks, allowedHosts } = this.#ports;
    checkTarget(allowedHosts, target);
    if (webhooks.list().length >= WEBHOOKS_MAX) throw badControls(`there are ${WEBHOOKS_MAX} webhooks`, 'delete some');
    const webhook = { ...subscription, ...target };
    webhooks.set([webhook.subscriptionID, webhook]);
    this.#startWebhook(webhook);
    return viewOf(webhook, null);
  }

  /** Resolves when the subscription has ended. */
  async stream(subscription: Subscription, channel: Channel): Promise<void> {
    const entry = runningOf(subscription, null);
    const signal = AbortSignal.any([this.#ports.stopped, entry.ended.signal, channel.signal]);
    // The client of a WebSocket cannot look up why nothing arrives.
    async function onOtherLedger(refusal: Refusal): Promise<never> {
      await channel.send(JSON.stringify(refusal.problem));
      throw refusal;
    }
    const serving = this.#serve(subscription, entry, { signal, send: channel.send, onOtherLedger, onProgress() {} });
    // The delivery may notice the end only with the next block.
    await Promise.race([serving, once(signal, 'abort')]);
  }

  /** In the order of their ids. */
  webhooksOf({ name }: NamedQuery): readonly WebhookView[] {
    return [...this.#running.values()]
      .flatMap(({ webhook, error }) => (webhook?.query.name === name ? viewOf(webhook, error) : []))
      .sort((a, b) => compareText(a.subscriptionID, b.subscriptionID));
  }

  end(subscriptionID: string): void {
    this.#ports.webhooks.delete(subscriptionID);
    this.#running.get(subscriptionID)?.ended.abort();
    this.#running.delete(subscriptionID);
  }

  endAllOf({ name }: NamedQuery): void {
    for (const [subscriptionID, { queryName }] of this.#running) if (queryName === name) this.end(subscriptionID);
  }

  #startWebhook(webhook: Webhook): void {
    const { webhooks, allowedHosts, stopped } = this.#ports;
    const entry = runningOf(webhook, webhook);
    const signal = AbortSignal.any([stopped, entry.ended.signal]);
    let saved: Progress = webhook;
    function onProgress(progress: Progress): void {
      entry.webhook = { ...webhook, ...progress };
      const hasDelivered = progress.lastNotifiedAt !== saved.lastNotifiedAt || progress.dueAt !== saved.dueAt;
      const isRecent = progress.minRecordTime - saved.minRecordTime < UNSAVED_MS_MAX;
      if (!hasDelivered && isRecent && progress.genesisId === saved.genesisId) return;
      webhooks.set([webhook.subscriptionID, entry.webhook]);
      saved = progress;
    }
    const send = (text: string) => notifyTarget(allowedHosts, webhook, text, signal);
    void this.#serve(webhook, entry, { signal, onProgress, send });
  }

  #serve(subscription: Subscription, entry: Running, own: Omit<DeliveryPorts, 'ledger' | 'onError'>): Promise<void> {
    const { ledger, onSubscription } = this.#ports;
    const { subscriptionID } = subscription;
    this.#running.set(subscriptionID, entry);
    function onError(reason: string | null): void {
      if (reason !== entry.error) onSubscription(subscriptionID, reason);
      entry.error = reason;
    }
    const delivery = new Delivery(subscription, { ...own, ledger, onError });
    return delivery.serve().finally(() => this.#running.delete(subscriptionID));
  }
}

export const startSubscriptions = (ports: SubscriptionPorts): Subscriptions => new Subscriptions(ports);
