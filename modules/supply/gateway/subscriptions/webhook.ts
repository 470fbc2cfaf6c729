/** Sends one signed request to the receiver of a webhook. */
import { createHmac } from 'node:crypto';
import { once } from 'node:events';
import { request as httpRequest, type IncomingMessage } from 'node:http';
import { request as httpsRequest } from 'node:https';
import { parseNodeUrl, tlsNeededFault } from '../../../../client/rpc/node-url.ts';
import { Refusal } from '../http/answer.ts';
import { VERSION_HEADERS } from '../http/negotiation.ts';
import { type AllowedHosts, isAllowed } from './allowed-hosts.ts';

export interface Target {
  readonly dest: string;
  /** Null: requests are not signed. */
  readonly signatureToken: string | null;
}

/** The receiver asks for smaller batches. */
export class TooLarge extends Error {}

const ANSWER_MS = 30_000;
const CONTENT_TOO_LARGE = 413;

export function checkTarget(hosts: AllowedHosts, { dest }: Target): void {
  const url = new URL(dest);
  if (!isAllowed(hosts, url))
    throw new Refusal(
      403,
      'Security',
      `webhooks may not go to ${url.host}`,
      `start the gateway with --webhook-hosts ${url.host}`,
    );
  const address = parseNodeUrl(dest);
  if (address?.isPlain && address.headers.authorization !== undefined) {
    const { message, hint } = tlsNeededFault(address.url, 'the password');
    throw new Refusal(403, 'Security', message, hint);
  }
}

/**
 * Rejects unless the receiver answers with a status of success. Follows no redirect, which could lead to any host. Does
 * not use `fetch`, which would show the receiver the certificate that is meant for nodes.
 */
export async function postWebhook(
  hosts: AllowedHosts,
  target: Target,
  text: string,
  signal: AbortSignal,
): Promise<void> {
  // The operator may have taken the host off the list since.
  checkTarget(hosts, target);
  const { dest, signatureToken } = target;
  const url = new URL(dest);
  const signature = signatureToken && `sha256=${createHmac('sha256', signatureToken).update(text).digest('hex')}`;
  const request = (url.protocol === 'https:' ? httpsRequest : httpRequest)(url, {
    method: 'POST',
    agent: false,
    headers: {
      ...VERSION_HEADERS,
      'content-type': 'application/json',
      ...(signature && { 'gs1-signature': signature }),
    },
  });
  const timeout = AbortSignal.timeout(ANSWER_MS);
  try {
    request.on('error', () => {}).end(text);
    const answered = once(request, 'response', { signal: AbortSignal.any([signal, timeout]) });
    const [{ statusCode = 0 }] = (await answered) as [IncomingMessage];
    if (statusCode === CONTENT_TOO_LARGE) throw new TooLarge(`${url.host} did not take the events: status 413`);
    if (statusCode < 200 || statusCode > 299) throw new Error(`status ${statusCode}`);
  } catch (error) {
    if (error instanceof TooLarge) throw error;
    const { message, code } = error as NodeJS.ErrnoException;
    throw new Error(`${url.host} did not take the events: ${timeout.aborted ? 'no answer in time' : message || code}`);
  } finally {
    request.destroy();
  }
}
