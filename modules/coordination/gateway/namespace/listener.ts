/** The port of a gateway. */
import { isLoopback, type ListenOptions as PortOptions, usageError } from '../../../../cli/module.ts';
import { type Listener, listen as openPort } from '../../../../cli/module-server.ts';
import type { Fault } from '../../../../ledger/types/errors.ts';

/** For the first bytes of a protocol. */
export const GREETING_MS = 10_000;

export interface ListenOptions extends PortOptions {
  readonly allowAnyone?: true;
}

export function listen(options: ListenOptions, onFault: (fault: Fault) => void): Promise<Listener> {
  const { host, trustedCaFile, allowAnyone } = options;
  if (!isLoopback(host) && trustedCaFile === undefined && !allowAnyone)
    throw usageError(
      `whoever reaches ${host} could write in the name of the wallet`,
      'listen on 127.0.0.1, or add --cert-file, --key-file and --trusted-ca-file; or --allow-anyone behind a firewall',
    );
  return openPort(options, onFault);
}
