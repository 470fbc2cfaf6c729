import { once } from 'node:events';
import { IncomingMessage, ServerResponse } from 'node:http';
import { Socket } from 'node:net';
import { expect, it, vi } from 'vitest';
import { createCancellation, HttpContext } from '../../../../node/rpc/http-context.ts';

/** Two requests of one connection. Nothing closes their responses, as with pipelined requests on Node 24.11. */
function pipelinedRequests() {
  const [socket, closing] = [new Socket(), new AbortController()];
  const quota = { caller: null, charge: () => null, tryReserve: () => true, release: vi.fn() };
  const cancellation = createCancellation(closing.signal);
  const [response, next] = [0, 1].map(() => new ServerResponse(new IncomingMessage(socket)));
  const [first, second] = [response!, next!].map(each => new HttpContext(quota, each, cancellation));
  return { socket, closing, quota, response: response!, first: first!, second: second! };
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

it('a closing server cancels requests at once, whether they wait already or not', () => {
  const { closing, first, second } = pipelinedRequests();
  const { signal } = first;
  closing.abort();
  expect([signal.aborted, first.isCancelled, second.signal.aborted]).toEqual([true, true, true]);
});
