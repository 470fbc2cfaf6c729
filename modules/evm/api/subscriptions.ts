import * as v from 'valibot';
import { err, ok } from '../../../ledger/types/errors.ts';
import {
  type Frame,
  type Method,
  method,
  needsWebSocket,
  type Topic,
  tooManySubscriptions,
} from '../../../node/module.ts';
import { oneOf } from '../../../server/schemas.ts';
import { boundsOf, type Criteria, criteriaOf, logsIn, OPEN_RANGE, type Range, wantsPayments } from './logs.ts';
import type { EvmPorts } from './ports.ts';
import { presentHeader } from './presentation.ts';
import { logFilterObject, quantity, quantityOf } from './schemas.ts';

const frame: Frame = (subscription, result) => ({
  jsonrpc: '2.0',
  method: 'eth_subscription',
  params: { subscription: quantityOf(subscription), result },
});

export function subscriptionMethods(ports: EvmPorts): Method[] {
  const { viewAt, feedOf } = ports;
  const heads: Pick<Topic, 'read'> = {
    *read(_chain, height, index) {
      if (index === 0) yield { index, result: yield* presentHeader(viewAt(height)!) as Generator<undefined> };
    },
  };

  const logs = (criteria: Criteria, [first, last]: Range): Pick<Topic, 'read'> => ({
    *read(_chain, height, from) {
      if (height < first || height > last) return;
      for (const log of logsIn(viewAt(height)!, criteria, wantsPayments(ports, criteria))) {
        const index = log === null ? -1 : Number(log.logIndex);
        yield index >= from ? { index, result: log } : undefined;
      }
    },
  });

  return [
    method({
      name: 'eth_subscribe',
      summary: 'Sends the header of each new final block, or its logs, as notifications `eth_subscription`.',
      needsWebSocket: true,
      params: { topic: oneOf('newHeads', 'logs'), filter: v.optional(logFilterObject) },
      result: quantity,
      errors: ['TOO_MANY_SUBSCRIPTIONS', 'EVM_REFUSED'],
      handler({ topic, filter = {} }, { subscriptions }) {
        if (subscriptions === null) return err(needsWebSocket('eth_subscribe'));
        const bounds = boundsOf(ports, filter, OPEN_RANGE);
        if (!bounds.ok) return bounds;
        const id = subscriptions.add(feedOf(topic === 'logs' ? logs(criteriaOf(filter), bounds.value) : heads, frame));
        return id === null ? err(tooManySubscriptions()) : ok(quantityOf(id));
      },
    }),
    method({
      name: 'eth_unsubscribe',
      summary: 'Ends a subscription of this connection. Returns false if there is none.',
      needsWebSocket: true,
      params: { id: quantity },
      result: v.boolean(),
      handler: ({ id }, { subscriptions }) =>
        subscriptions === null ? err(needsWebSocket('eth_unsubscribe')) : ok(subscriptions.remove(Number(id))),
    }),
  ];
}
