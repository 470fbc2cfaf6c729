/** A proxy in front of a real node, which loses the calls that send transactions or wait for them. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';

export interface LossyProxy {
  readonly url: string;
  /** With `answers`, the node gets the calls, and with `calls` it does not. */
  loses: 'answers' | 'calls' | null;
  /** How many calls it has lost. One whose answer is lost counts once the node has answered. */
  lost: number;
  close(): void;
}

export async function startLossyProxy(target: string): Promise<LossyProxy> {
  const server = createServer(async (request, response) => {
    const body = await text(request);
    const loses = /"tx_(submit|wait)/.test(body) ? proxy.loses : null;
    const forward = () => fetch(target, { method: 'POST', headers: { 'content-type': 'application/json' }, body });
    const answer =
      loses === 'calls'
        ? null
        : await forward().then(
            each => each.text(),
            () => null,
          );
    if (loses !== null) proxy.lost++;
    else if (answer === null) response.destroy();
    else response.end(answer);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const proxy: LossyProxy = {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    loses: null,
    lost: 0,
    close() {
      server.closeAllConnections();
      server.close();
    },
  };
  return proxy;
}
