/** Who may call a gateway that speaks HTTP: whom a node with the settings in `--auth-home` would admit. */
import type { IncomingMessage } from 'node:http';
import { isIP } from 'node:net';
import { join } from 'node:path';
import { err, type Fault, ok } from '../../ledger/types/errors.ts';
import { loadConfig } from '../../node/home/config.ts';
import { bearerToken } from '../../server/auth/bearer.ts';
import { type Applicant, type Guard, openGuard, type Verdict } from '../../server/auth/guard.ts';
import { checkOrigin } from '../../server/http/origin-check.ts';
import { usageError } from '../fault.ts';
import { type Output, warningOn } from '../output/output.ts';

export type AuthSettings = ReturnType<typeof loadConfig>;

/** Where a gateway listens, and who may call it. */
export interface Access {
  readonly host: string;
  /** The names under which it is called. */
  readonly hosts: readonly string[];
  /** null: any program on this machine. */
  readonly guard: Guard | null;
}

export function checkHost(host: string): void {
  if (isIP(host) === 0) throw usageError(`--host ${host} is no IP address`, 'write it like 127.0.0.1, 0.0.0.0 or ::1');
}

/** The settings in `authHome`, as if they were those of a node that listens where the gateway does. */
export function loadAuthSettings(authHome: string, listen: AuthSettings['rpc']['listen']): AuthSettings {
  const config = loadConfig(join(authHome, 'config.toml'), process.env);
  return { ...config, rpc: { ...config.rpc, listen } };
}

/** Follows the keys, certificates and revocations in `authHome` for as long as the process runs. */
export async function openAccess(authHome: string, settings: AuthSettings, output: Output): Promise<Access> {
  const guard = await openGuard(authHome, settings, warningOn(output));
  return { host: settings.rpc.listen.host, hosts: settings.rpc.hosts, guard };
}

/** Returns a fault if a request names another host, or comes from a web page of another origin. */
export const originFault = ({ hosts }: Access, request: IncomingMessage): Fault | null =>
  checkOrigin(request.headers, { hosts, origins: [] });

/** Returns the scopes of the caller, or why it may not call. */
export async function admit(access: Access, request: IncomingMessage, applicant: () => Applicant): Promise<Verdict> {
  const misdirected = originFault(access, request);
  if (misdirected !== null) return err(misdirected);
  return access.guard?.check(request, bearerToken(request), applicant) ?? ok(['read', 'submit']);
}
