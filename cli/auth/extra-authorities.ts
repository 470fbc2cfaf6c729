/** Follows the file of NODE_EXTRA_CA_CERTS, which Node reads only when it starts. */
import { readFile } from 'node:fs/promises';
import { followChanges, type Watching } from '../../client/follow-changes.ts';
import { invalidFile } from '../../server/auth/files.ts';
import { isCertificate, pemBlocks } from '../../server/auth/pem.ts';

const VARIABLE = 'NODE_EXTRA_CA_CERTS';

let isFollowing = false;
/** Those that Node trusts without the file. */
let ownAuthorities: readonly string[] | undefined;

function trust(text: string): void {
  // An `import` would load it whenever a command starts.
  const { getCACertificates, setDefaultCACertificates } = process.getBuiltinModule('node:tls');
  if (ownAuthorities === undefined) {
    const all = getCACertificates('default');
    const own = all.slice(0, all.length - getCACertificates('extra').length);
    // Node does not list the store of OpenSSL, which some builds use.
    ownAuthorities = own.length > 0 ? own : getCACertificates('system');
  }
  const extra = pemBlocks(text).filter(isCertificate);
  if (extra.length === 0) throw invalidFile(VARIABLE, 'the file has no certificate', 'give a PEM file');
  setDefaultCACertificates([...ownAuthorities, ...extra]);
}

/** Applies to the new connections of the process that name no authorities of their own. */
export function followExtraAuthorities(watching: Watching): void {
  const path = process.env[VARIABLE];
  if (!path || isFollowing) return;
  isFollowing = true;
  // Node has warned already if it cannot be read.
  const read = (): Promise<string> => readFile(path, 'utf8').catch(() => '');
  void read().then(loaded => followChanges(loaded, read, trust, watching));
}
