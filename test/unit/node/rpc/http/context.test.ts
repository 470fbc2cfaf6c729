import { once } from 'node:events';
import { IncomingMessage, ServerResponse } from 'node:http';
import { Socket } from 'node:net';
import { expect, it, vi } from 'vitest';
import { HttpContext } from '../../../../../node/rpc/http/server.ts';
import { createConnectionSignals } from '../../../../../server/http/connection-signals.ts';
import { testScheduler } from '../../../../support/scheduler.ts';

/** Two requests of one connection. Nothing closes their responses, as with pipelined requests on Node 24.11. */
function pipelinedRequests() {
  const [socket, closing] = [new Socket(), new AbortController()];
  const quota = {
    caller: null,
    address: '',
    charge: () => null,
    chargeSubscription: () => 0,
    tryReserve: () => true,
    release: vi.fn(),
  };
  const signalOf = createConnectionSignals(closing.signal);
  const [response, next] = [0, 1].map(() => new ServerResponse(new IncomingMessage(socket)));
  const [first, second] = [response!, next!].map(
    each => new HttpContext(quota, each, signalOf(socket), testScheduler()),
  );
  return { signalOf, socket, closing, quota, response: response!, first: first!, second: second! };
}

it('a closed connection cancels its requests, and releases their memory once', async () => {
  const { socket, quota, response, first, second } = pipelinedRequests();
  const { signal } = first;
  expect([first.tryReserve(1), first.tryReserve(2), signal.aborted]).toEqual([true, true, false]);
  await once(socket.destroy(), 'close');
  expect([signal.aborted, first.isCancelled, second.signal.aborted]).toEqual([true, true, true]);
  expect(second.tryReserve(1)).toBe(false);
  expect(quota.release).toHaveBeenCalledWith(3);
  response.emit('close');
  expect(quota.release).toHaveBeenCalledOnce();
});

it('a request that ends releases only its own memory, and does not cancel the next one', async () => {
  const { socket, quota, response, first, second } = pipelinedRequests();
  first.tryReserve(0);
  first.tryReserve(1);
  second.tryReserve(2);
  response.emit('close');
  expect([quota.release.mock.calls, second.signal.aborted]).toEqual([[[1]], false]);
  await once(socket.destroy(), 'close');
  expect(quota.release.mock.calls).toEqual([[1], [2]]);
});

it('a closed connection cancels no other, and is cancelled even if it had no request before', async () => {
  const { signalOf, first } = pipelinedRequests();
  const [used, unused] = [new Socket(), new Socket()];
  signalOf(used);
  await Promise.all([used, unused].map(each => once(each.destroy(), 'close')));
  expect([signalOf(used).aborted, signalOf(unused).aborted, first.isCancelled]).toEqual([true, true, false]);
});

it('a closing server cancels requests at once, also those of new connections', () => {
  const { signalOf, closing, first, second } = pipelinedRequests();
  closing.abort();
  expect([first.signal.aborted, first.isCancelled, signalOf(new Socket()).aborted]).toEqual([true, true, true]);
  expect(second.signal.aborted).toBe(true);
});

it('a closing server still has room for a large response, within the quota', () => {
  const { closing, quota, first } = pipelinedRequests();
  closing.abort();
  expect(first.tryReserve(1)).toBe(true);
  quota.tryReserve = () => false;
  expect(first.tryReserve(1)).toBe(false);
});
