/** The metrics of the gateway, for Prometheus. Their names never change. */
import { Counter, collectDefaultMetrics, Gauge, Histogram, Registry } from 'prom-client';
import type { Answer } from '../../../server/routes/protocol.ts';

export interface Metrics {
  /** `route` is the id of a route, or `none`. */
  answered(route: string, status: number, durationMs: number): void;
  answer(pendingWrites: number): Promise<Answer>;
}

export function createMetrics(): Metrics {
  const registry = new Registry();
  const registers = [registry];
  collectDefaultMetrics({ register: registry });
  const requests = new Counter({
    name: 'quorate_gateway_requests_total',
    help: 'Requests that were answered.',
    labelNames: ['route', 'status'],
    registers,
  });
  const seconds = new Histogram({
    name: 'quorate_gateway_request_seconds',
    help: 'Time from a request to the beginning of its answer.',
    labelNames: ['route'],
    registers,
  });
  const pending = new Gauge({
    name: 'quorate_gateway_pending_transactions',
    help: 'Transactions whose outcome the gateway waits for.',
    registers,
  });
  return {
    answered(route, status, durationMs) {
      requests.inc({ route, status });
      seconds.observe({ route }, durationMs / 1_000);
    },
    async answer(pendingWrites) {
      pending.set(pendingWrites);
      return { headers: { 'content-type': registry.contentType }, text: await registry.metrics() };
    },
  };
}
