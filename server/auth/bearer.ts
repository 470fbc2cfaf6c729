/** The headers of HTTP that carry a bearer token, and its refusal. */
import type { IncomingMessage } from 'node:http';
import type { Fault } from '../../ledger/types/errors.ts';

/** The token in the header Authorization (RFC 6750), or in a subprotocol: browsers give a WebSocket no headers. */
export function bearerToken({ headers }: IncomingMessage): string | null {
  const found =
    /^Bearer +(\S+)$/i.exec(headers.authorization ?? '') ??
    /(?:^|[ ,])bearer\.([^\s,]+)/.exec(headers['sec-websocket-protocol'] ?? '');
  return found?.[1] ?? null;
}

/** The header WWW-Authenticate that goes with a refusal (RFC 6750, section 3); null if it is not about a token. */
export function challengeOf({ code, data }: Fault): string | null {
  if (code === 'AUTH_SCOPE_MISSING') return `Bearer error="insufficient_scope", scope="${data?.scope}"`;
  if (!code.startsWith('AUTH_TOKEN_')) return null;
  return code === 'AUTH_TOKEN_MISSING' ? 'Bearer realm="quorate"' : 'Bearer error="invalid_token"';
}
