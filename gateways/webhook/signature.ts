/** Signs requests as Standard Webhooks 1.0 says, with HMAC-SHA256. */
import { createHmac } from 'node:crypto';
import { FaultError } from '../../ledger/types/errors.ts';

const KEY_BYTES_MIN = 24;
const KEY_BYTES_MAX = 64;
/** Each adds a signature to a header, and servers limit the size of that. */
const SECRETS_MAX = 8;

/** Parses secrets with white space between them. Errors name the `source`, and never show the text. */
export function parseSecrets(text: string, source: string): readonly Buffer[] {
  const keys = text.trim().split(/\s+/).map(keyOf);
  if (keys.length <= SECRETS_MAX && keys.every(key => key !== null)) return keys;
  throw new FaultError({
    code: 'BAD_SECRET',
    message: `${source} does not have 1 to ${SECRETS_MAX} secrets, each whsec_ and ${KEY_BYTES_MIN} to ${KEY_BYTES_MAX} bytes in base64`,
    hint: 'make one with: echo whsec_$(openssl rand -base64 32)',
  });
}

function keyOf(secret: string): Buffer | null {
  const key = Buffer.from(secret.slice('whsec_'.length), 'base64');
  // Node skips what is not base64, and a receiver would get another key from such a text.
  const isExact = `whsec_${key.toString('base64')}`.replace(/=+$/, '') === secret.replace(/=+$/, '');
  return isExact && key.length >= KEY_BYTES_MIN && key.length <= KEY_BYTES_MAX ? key : null;
}

/** For one attempt, as receivers refuse an old timestamp. A receiver needs any one of the keys. */
export function signedHeaders(keys: readonly Buffer[], id: string, body: string): Record<string, string> {
  const timestamp = String(Math.floor(Date.now() / 1_000));
  const sign = (key: Buffer): string => createHmac('sha256', key).update(`${id}.${timestamp}.${body}`).digest('base64');
  return {
    'webhook-id': id,
    'webhook-timestamp': timestamp,
    'webhook-signature': keys.map(key => `v1,${sign(key)}`).join(' '),
  };
}
