/** Decides who may call a server, and with which scopes: see docs/access.md. The node and its gateways share it. */
import type { IncomingMessage } from 'node:http';
import type { Watching } from '../../client/follow-changes.ts';
import { err, type Fault, ok } from '../../ledger/types/errors.ts';
import { cancelled, fault } from '../errors.ts';
import type { Requester, Scheduler } from '../scheduling/scheduler.ts';
import type { ServerSettings } from '../settings.ts';
import { createEncryptionCheck, type Encryption } from './encryption.ts';
import { SCOPES, type Scope } from './scopes.ts';
import { certificateFault, openTls, type Tls } from './tls.ts';
import { openTokens, type Verdict } from './tokens.ts';

export type { Verdict };

/** Who asks, for the turns and the rate limit of verifications. */
export interface Applicant extends Requester {
  readonly scheduler: Scheduler;
  charge(calls: number): Fault | null;
}

export interface Guard extends Encryption {
  readonly tls: Tls | null;
  readonly needsToken: boolean;
  /** The part of `check` that concerns mutual TLS. */
  checkCertificate(request: IncomingMessage): Fault | null;
  /** `applicant` is only asked for if the token has to be verified. */
  check(request: IncomingMessage, token: string | null, applicant: () => Applicant): Verdict | Promise<Verdict>;
}

const EVERYONE: Verdict = ok<readonly Scope[]>(['read', 'submit']);
const OPERATOR: Verdict = ok(SCOPES);

/** A proxy on this machine calls for others, and mostly says so with one of these. */
const PROXY_HEADERS = ['x-forwarded-for', 'forwarded', 'x-real-ip', 'x-forwarded-proto', 'x-forwarded-host', 'via'];

const isFromThisMachine = ({ socket, headers }: IncomingMessage): boolean =>
  /^(::1$|(::ffff:)?127\.)/.test(socket.remoteAddress ?? '') &&
  PROXY_HEADERS.every(name => headers[name] === undefined);

export const plainTokenFault = (): Fault =>
  fault('TLS_NEEDED', 'this server needs a token, and takes none over plain HTTP');

/** The guard of a server without settings for it. */
export const NO_GUARD: Guard = {
  ...createEncryptionCheck({ proxies: [], plainHttp: false }),
  tls: null,
  needsToken: false,
  checkCertificate: () => null,
  check: request => (isFromThisMachine(request) ? OPERATOR : EVERYONE),
};

/** Loads the files that the settings name, and follows them until `watching.signal` is aborted. */
export async function openGuard(home: string, settings: ServerSettings, watching: Watching): Promise<Guard> {
  const tls = await openTls(home, settings.tls, watching);
  const tokens = await openTokens(home, settings.auth, watching);
  const needsCertificate = settings.tls.clientAuthorities !== null;
  const encryption = createEncryptionCheck(settings.rpc);

  function checkCertificate({ socket }: IncomingMessage): Fault | null {
    const error: string | null = needsCertificate ? Reflect.get(socket, 'certificateError') : null;
    return error === null ? null : certificateFault(error);
  }

  async function verify(token: string, applicant: Applicant): Promise<Verdict> {
    const limited = applicant.charge(1);
    if (limited) return err(limited);
    // The requests of a client that arrive together need only one verification.
    const check = async (): Promise<Verdict> => tokens!.recall(token) ?? tokens!.verify(token);
    return (await applicant.scheduler.withPermit('token', applicant, check)) ?? err(cancelled());
  }

  return {
    ...encryption,
    tls,
    needsToken: tokens !== null,
    checkCertificate,
    check(request, token, applicant) {
      const uncertified = checkCertificate(request);
      if (uncertified) return err(uncertified);
      if (tokens === null) return NO_GUARD.check(request, token, applicant);
      // Before a token is asked for.
      if (encryption.isPlain(request)) return err(plainTokenFault());
      if (token === null) return err(fault('AUTH_TOKEN_MISSING', 'this server answers only callers with a token'));
      return tokens.recall(token) ?? verify(token, applicant());
    },
  };
}
