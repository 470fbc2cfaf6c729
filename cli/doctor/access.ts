/** Checks who may call the node: the files for TLS and tokens, and whether its port is open to all. */

import type { Config } from '../../node/home/config.ts';
import { exposureFault, isBeyondLoopback, needsCredentials, unencryptedFault } from '../../server/auth/exposure.ts';
import { atFault, type Finding, fine, runCheck, warning } from './finding.ts';

/** Says nothing of a node that only its own machine can call. */
export async function examineAccess(home: string, config: Config): Promise<Finding[]> {
  const exposure = exposureFault(config);
  if (exposure) return [atFault('access', exposure)];
  if (!needsCredentials(config) && config.tls.certificate === null)
    return isBeyondLoopback(config.rpc.listen) ? [fine('access', 'open to all on purpose, by rpc.open')] : [];
  const finding = await runCheck('access', async () => {
    const { openGuard } = await import('../../server/auth/guard.ts');
    const guard = await openGuard(home, config, { signal: AbortSignal.abort(), onFault() {} });
    const needs = [guard.tls && 'TLS', config.tls.clientAuthorities && 'a certificate', guard.needsToken && 'a token'];
    const unencrypted = unencryptedFault(config);
    return unencrypted
      ? warning('access', unencrypted)
      : fine('access', `callers need ${needs.filter(Boolean).join(', ')}`);
  });
  return [finding];
}
