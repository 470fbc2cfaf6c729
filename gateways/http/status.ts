/** What the gateway says about itself: its account, its health and its metrics. */
import * as v from 'valibot';
import { err, type Fault, ok } from '../../ledger/types/errors.ts';
import { addressText, named, note } from '../../server/schemas.ts';
import type { Gateway } from './module-http.ts';
import type { Metrics } from './server/metrics.ts';
import { Problem } from './server/problem.ts';
import { type Route, route } from './server/route.ts';
import type { Outcomes } from './transactions/outcomes.ts';

const healthy = {
  200: { description: 'It is.', schema: named('Health', 'A passed probe.', v.object({ ok: v.boolean() })) },
};

export const statusRoutes = ({ ledger, wallet }: Gateway, metrics: Metrics, outcomes: Outcomes): Route[] => [
  route({
    id: 'getGateway',
    method: 'GET',
    path: '/v1/gateway',
    tag: 'gateway',
    summary: 'Returns the account for which this gateway signs.',
    needs: 'token',
    answers: {
      200: {
        description: 'The account.',
        schema: named(
          'Gateway',
          'This gateway.',
          v.object({ account: note('The sender of its transactions.', addressText) }),
        ),
      },
    },
    answer: () => ({ json: { account: wallet.address } }),
  }),
  route({
    id: 'isLive',
    method: 'GET',
    path: '/health/live',
    tag: 'gateway',
    summary: 'Tells whether the gateway runs.',
    needs: 'nothing',
    answers: healthy,
    answer: () => ({ json: { ok: true } }),
  }),
  route({
    id: 'isReady',
    method: 'GET',
    path: '/health/ready',
    tag: 'gateway',
    summary: 'Tells whether the gateway reaches a node that is up to date.',
    needs: 'nothing',
    answers: healthy,
    errors: ['NOT_READY', 'OTHER_NETWORK'],
    async answer() {
      // The fault would tell a caller without a token where the nodes are.
      const status = await ledger.status().then(ok, (error: Fault) => err(error));
      if (status.ok && status.value.current !== false) return { json: { ok: true } };
      if (!status.ok && status.error.code === 'OTHER_NETWORK') {
        const { code, hint } = status.error;
        throw new Problem(503, { code, message: 'only nodes of another network answer', hint });
      }
      const hint = 'check the nodes in --rpc with quorate node status';
      throw new Problem(503, { code: 'NOT_READY', message: 'no node that is up to date answers', hint });
    },
  }),
  route({
    id: 'getMetrics',
    method: 'GET',
    path: '/metrics',
    tag: 'gateway',
    summary: 'Returns metrics for Prometheus.',
    needs: 'read',
    answers: { 200: { description: 'The metrics.', type: 'text/plain', schema: v.string() } },
    answer: () => metrics.answer(outcomes.pendingCount),
  }),
];
