import { FaultError } from '../../ledger/types/errors.ts';
import { type Endpoint, endpointText } from '../../server/endpoint.ts';
import { environmentName } from './settings.ts';

const LISTEN_FAULTS: Readonly<Record<string, string>> = {
  EADDRINUSE: 'PORT_IN_USE',
  EACCES: 'PORT_NOT_PERMITTED',
  EADDRNOTAVAIL: 'ADDRESS_NOT_HERE',
  /** IPv6 is switched off. */
  EAFNOSUPPORT: 'ADDRESS_NOT_HERE',
  ENOTFOUND: 'ADDRESS_NOT_HERE',
  EAI_AGAIN: 'ADDRESS_NOT_HERE',
};

const LISTEN_MESSAGES: Readonly<Record<string, string>> = {
  PORT_IN_USE: 'is in use already',
  PORT_NOT_PERMITTED: 'may not be opened by this user',
  ADDRESS_NOT_HERE: 'is no address of this machine',
};

/**
 * Returns the fault for an error in opening `section.listen`, naming the setting to change. Returns null for any other
 * error.
 */
export function listenFault(
  error: unknown,
  section: 'network' | 'rpc' | 'metrics',
  listen: Endpoint,
): FaultError | null {
  const code = LISTEN_FAULTS[(error as NodeJS.ErrnoException | null)?.code ?? ''];
  if (code === undefined) return null;
  const endpoint = endpointText(listen);
  return new FaultError({
    code,
    message: `${endpoint} ${LISTEN_MESSAGES[code]}`,
    hint:
      `change ${section}.listen in config.toml, or set ${environmentName(section, 'listen')}` +
      (code === 'ADDRESS_NOT_HERE' ? '; 0.0.0.0 stands for all addresses that it has' : ''),
    data: { key: `${section}.listen`, endpoint },
  });
}
