/** Sends one signed request to the receiver of a webhook. */
import { createHmac } from 'node:crypto';
import { postWebhook } from '../../../../cli/module-server.ts';
import { parseNodeUrl, tlsNeededFault } from '../../../../client/rpc/node-url.ts';
import { Refusal } from '../http/answer.ts';
import { VERSION_HEADERS } from '../http/negotiation.ts';
import { type AllowedHosts, isAllowed } from './allowed-hosts.ts';

export interface Target {
  readonly dest: string;
  /** Null: requests are not signed. */
  readonly signatureToken: string | null;
}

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

/** Rejects unless the receiver answers with a status of success. */
export async function notifyTarget(
  hosts: AllowedHosts,
  target: Target,
  body: string,
  signal: AbortSignal,
): Promise<void> {
  // The operator may have taken the host off the list since.
  checkTarget(hosts, target);
  const { dest, signatureToken } = target;
  const signature = signatureToken && `sha256=${createHmac('sha256', signatureToken).update(body).digest('hex')}`;
  const headers = {
    ...VERSION_HEADERS,
    'content-type': 'application/json',
    ...(signature && { 'gs1-signature': signature }),
  };
  await postWebhook({ url: new URL(dest), headers, body, signal });
}
