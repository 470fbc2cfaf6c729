/** The defences of the API for the other HTTP servers: that of the metrics, and those of the gateways. */

import { createServer, type RequestListener, type Server, type ServerOptions } from 'node:http';
import type { Tls } from '../auth/tls.ts';
import type { Scheduler } from '../scheduling/scheduler.ts';
import { scheduleInput, UNBUFFERED } from './scheduled-socket.ts';

/** Creates a server that parses its input in slices. */
export function createPlainServer(
  options: ServerOptions,
  scheduler: Scheduler,
  listener: RequestListener,
  tls: Tls | null = null,
): Server {
  const server = createServer({ ...options, ...UNBUFFERED }, listener);
  scheduleInput(server, scheduler, tls);
  // Otherwise a client that closes its side after the request gets no answer.
  return Object.assign(server, { httpAllowHalfOpen: true });
}
