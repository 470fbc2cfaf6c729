/**
 * The addresses at which the nodes of validators were last connected. With `network.peers` alone, a network that has
 * grown since its nodes were configured could not come together again after all of them have stopped.
 */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { replaceFile } from '../../home/replace-file.ts';
import type { Log } from '../../log/log.ts';
import { createLogThrottle } from '../../log/log-throttle.ts';

export interface AddressBook {
  /** Multiaddrs with peer ids, one for each node. Whoever answers there still has to prove the key. */
  readonly addresses: readonly string[];
  replace(addresses: readonly string[]): void;
}

/** Opens the address book in a data directory. The node also works without it, so no failure of the file stops it. */
export function openAddressBook(dataDirectory: string, log: Log): AddressBook {
  const path = join(dataDirectory, 'peers');
  let text = '';
  const shouldLog = createLogThrottle();
  const attempt = (what: string, access: () => void): void => {
    try {
      access();
    } catch (error) {
      if (shouldLog(what))
        log.warn({ path, error: String(error) }, 'the addresses of other nodes cannot be kept for the next start');
    }
  };
  attempt('read', () => {
    if (existsSync(path)) text = readFileSync(path, 'utf8');
  });
  let saved = text;
  return {
    get addresses() {
      return text.split('\n').filter(line => line !== '');
    },
    replace(addresses) {
      text = addresses.map(address => `${address}\n`).join('');
      if (text === saved) return;
      attempt('write', () => {
        replaceFile(path, text, 0o600);
        saved = text;
      });
    },
  };
}
