/** Decides who may call a server, and with which scopes: see docs/access.md. The node and its gateways share it. */
import type { IncomingMessage } from 'node:http';
import { err, type Fault, ok } from '../../ledger/types/errors.ts';
import { cancelled, fault } from '../errors.ts';
import type { Config } from '../home/settings.ts';
import type { Requester, Scheduler } from '../scheduling/scheduler.ts';
import { SCOPES, type Scope } from './scopes.ts';
import { certificateFault, openTls, type Tls } from './tls.ts';
import { openTokens, type Verdict } from './tokens.ts';
import type { Watching } from './watch.ts';

export type { Verdict };

type GuardSettings = Pick<Config, 'auth' | 'tls'>;

/** Who asks, for the turns and the rate limit of verifications. */
export interface Applicant extends Requester {
  readonly scheduler: Scheduler;
  charge(calls: number): Fault | null;
}

export interface Guard {
  readonly tls: Tls | null;
  readonly needsToken: boolean;
  /** `applicant` is only asked for if the token has to be verified. */
  check(request: IncomingMessage, token: string | null, applicant: () => Applicant): Verdict | Promise<Verdict>;
}

const EVERYONE: Verdict = ok<readonly Scope[]>(['read', 'submit']);
const OPERATOR: Verdict = ok(SCOPES);

/** A proxy on this machine calls for others, and mostly says so. */
const isFromThisMachine = ({ socket, headers }: IncomingMessage): boolean =>
  /^(::1$|(::ffff:)?127\.)/.test(socket.remoteAddress ?? '') &&
  (headers['x-forwarded-for'] ?? headers.forwarded) === undefined;

/** The guard of a server without settings for it. */
export const NO_GUARD: Guard = {
  tls: null,
  needsToken: false,
  check: request => (isFromThisMachine(request) ? OPERATOR : EVERYONE),
};

/** Loads the files that the settings name, and follows them until `watching.signal` is aborted. */
export async function openGuard(home: string, settings: GuardSettings, watching: Watching): Promise<Guard> {
  const tls = await openTls(home, settings.tls, watching);
  const tokens = await openTokens(home, settings.auth, watching);
  const needsCertificate = settings.tls.clientAuthorities !== null;

  async function verify(token: string, applicant: Applicant): Promise<Verdict> {
    const limited = applicant.charge(1);
    if (limited) return err(limited);
    // The requests of a client that arrive together need only one verification.
    const check = async (): Promise<Verdict> => tokens!.recall(token) ?? tokens!.verify(token);
    return (await applicant.scheduler.withPermit('token', applicant, check)) ?? err(cancelled());
  }

  return {
    tls,
    needsToken: tokens !== null,
    check(request, token, applicant) {
      const certificateError: string | null = needsCertificate ? Reflect.get(request.socket, 'certificateError') : null;
      if (certificateError !== null) return err(certificateFault(certificateError));
      if (tokens === null) return NO_GUARD.check(request, token, applicant);
      if (token === null) return err(fault('AUTH_TOKEN_MISSING', 'this server answers only callers with a token'));
      return tokens.recall(token) ?? verify(token, applicant());
    },
  };
}
