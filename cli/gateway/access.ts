/** Reads from `--host` and `--auth-home` who may call a gateway. */
import { isIP } from 'node:net';
import { join } from 'node:path';
import { loadConfig } from '../../node/home/config.ts';
import { openGuard } from '../../server/auth/guard.ts';
import type { Access } from '../../server/routes/admission.ts';
import { usageError } from '../fault.ts';
import { type Output, warningOn } from '../output/output.ts';

export type AuthSettings = ReturnType<typeof loadConfig>;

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
