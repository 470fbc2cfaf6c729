/** Applies the guard to every route of the node's server, and lets people sign in to its pages. */

import { randomBytes } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import { bareToken, isLoopbackName } from '../../../client/rpc/node-url.ts';
import { signInPage } from '../../../explorer/sign-in.ts';
import type { Fault } from '../../../ledger/types/errors.ts';
import { bearerToken } from '../../../server/auth/bearer.ts';
import { type Applicant, type Guard, plainTokenFault, type Verdict } from '../../../server/auth/guard.ts';
import { type Scope, scopeFault } from '../../../server/auth/scopes.ts';
import { fault } from '../../../server/errors.ts';
import { hostName } from '../../../server/http/origin-check.ts';
import { beginError, sendError } from '../../../server/http/response.ts';

/** What a route needs of its caller: a scope, `read` by default; what each of its `methods` needs; or `nothing`. */
export type Needs = Scope | 'methods' | 'nothing';

declare module 'fastify' {
  interface FastifyContextConfig {
    readonly needs?: Needs;
    /** A page for people, who sign in. Only these take a cookie, which other sites can make a browser send. */
    readonly isPage?: boolean;
    /** Sends a refusal, if the protocol of the route has a form of its own for it. */
    readonly refuse?: (reply: FastifyReply, reason: Fault) => void;
  }
  interface FastifyRequest {
    /** null until the guard has passed the request. */
    scopes: readonly Scope[] | null;
  }
}

type ApplicantOf = (request: FastifyRequest, reply: FastifyReply) => Applicant;

/** Browsers keep 4,096 bytes of a cookie's name and value. */
const COOKIE_TOKEN_LENGTH_MAX = 4_000;
const FORM_BYTES_MAX = 16 * 1024;

const portOf = ({ headers }: IncomingMessage): string | undefined => /:(\d+)$/.exec(headers.host ?? '')?.[1];

/** Browsers send a cookie to all ports of a host, where other nodes want other tokens. */
const cookieName = (request: IncomingMessage): string => `quorate-${portOf(request) ?? 0}`;

/** A secret name for this machine. A cookie for `localhost` would go to all its ports, which can be tunnels. */
const OWN_HOST = `n${randomBytes(8).toString('hex')}.localhost`;

const isEncrypted = (request: IncomingMessage): boolean => Reflect.get(request.socket, 'encrypted') === true;

const isSecure = (request: IncomingMessage): boolean =>
  isEncrypted(request) || request.headers.origin?.startsWith('https:') === true;

/** With TLS, whoever has a certificate for the host could pose as this node anyway. */
const isOnSharedHost = (request: IncomingMessage): boolean =>
  !isSecure(request) && isLoopbackName(hostName(request.headers.host ?? '') ?? '');

const moveToOwnHost = (reply: FastifyReply, next: string): FastifyReply =>
  reply.redirect(`http://${OWN_HOST}:${portOf(reply.request.raw) ?? 80}${ownPage(next)}`, 303);

export function cookieToken(request: IncomingMessage): string | null {
  const start = `${cookieName(request)}=`;
  const cookies = request.headers.cookie?.split(/; */);
  return cookies?.find(cookie => cookie.startsWith(start))?.slice(start.length) || null;
}

/** An empty token deletes the cookie. */
function setCookie({ raw }: FastifyRequest, reply: FastifyReply, token: string): void {
  const attributes = ['Path=/', 'HttpOnly', 'SameSite=Lax', isSecure(raw) && 'Secure', token === '' && 'Max-Age=0'];
  reply.header('set-cookie', [`${cookieName(raw)}=${token}`, ...attributes.filter(Boolean)].join('; '));
}

function sendSignIn(reply: FastifyReply, reason: Fault, next: string): FastifyReply {
  const { raw } = reply.request;
  if (raw.headers['sec-fetch-mode'] === 'navigate' && isOnSharedHost(raw)) return moveToOwnHost(reply, next);
  beginError(reply, reason);
  return reply.type('text/html; charset=utf-8').send(signInPage(reason, next));
}

/** Refuses a request before its body is read, but after the headers for other origins are set. */
export function guardRoutes(app: FastifyInstance, guard: Guard, applicantOf: ApplicantOf): void {
  app.decorateRequest('scopes', null);
  app.addHook('preParsing', (request, reply, _payload, pass) => {
    const { needs = 'read', isPage = false, refuse = sendError } = request.routeOptions.config;
    if (needs === 'nothing') return pass();
    const isBrowser = isPage && request.headers.accept?.includes('text/html');
    if (isBrowser && guard.needsToken && guard.isPlainPage(request.raw))
      return void sendSignIn(reply, plainTokenFault(), request.url);

    function decide(verdict: Verdict): void {
      if (verdict.ok) request.scopes = verdict.value;
      const reason = !verdict.ok
        ? verdict.error
        : needs === 'methods'
          ? null
          : scopeFault(verdict.value, needs as Scope);
      if (reason === null) pass();
      else if (isBrowser && guard.needsToken) sendSignIn(reply, reason, request.url);
      else refuse(reply, reason);
    }

    const token = guard.needsToken ? (bearerToken(request.raw) ?? (isPage ? cookieToken(request.raw) : null)) : null;
    const verdict = guard.check(request.raw, token, () => applicantOf(request, reply));
    if (verdict instanceof Promise) verdict.then(decide, pass);
    else decide(verdict);
  });
}

/** Only a page of this server: a browser takes `//host` and `/\host` for another. */
const ownPage = (address: string | null): string => (/^\/(?![/\\])[!-~]*$/.test(address ?? '') ? address! : '/');

export function serveSignIn(app: FastifyInstance, guard: Guard, applicantOf: ApplicantOf): void {
  const options = { config: { needs: 'nothing' }, bodyLimit: FORM_BYTES_MAX } as const;
  app.post('/sign-in', options, async (request, reply) => {
    const form = new URLSearchParams(String(request.body ?? ''));
    const next = ownPage(form.get('next'));
    if (guard.isPlainPage(request.raw)) return sendSignIn(reply, plainTokenFault(), next);
    if (isOnSharedHost(request.raw)) return moveToOwnHost(reply, next);
    const token = bareToken(form.get('token') ?? '');
    const verdict = await guard.check(request.raw, token, () => applicantOf(request, reply));
    const reason = verdict.ok ? scopeFault(verdict.value, 'read') : verdict.error;
    if (reason !== null) return sendSignIn(reply, reason, next);
    if (token.length > COOKIE_TOKEN_LENGTH_MAX || !/^[\w.-]+$/.test(token)) {
      const hint = `use a token of at most ${COOKIE_TOKEN_LENGTH_MAX} characters`;
      return sendSignIn(reply, fault('AUTH_TOKEN_INVALID', 'a browser cannot keep this token', { hint }), next);
    }
    setCookie(request, reply, token);
    return reply.redirect(next, 303);
  });
  app.post('/sign-out', options, (request, reply) => {
    setCookie(request, reply, '');
    return reply.redirect('/', 303);
  });
}
