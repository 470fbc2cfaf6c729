/** The files that the output of a command must never replace: keys, what a node keeps, and private data. */

import { existsSync, readSync, realpathSync, statSync } from 'node:fs';
import { basename, dirname, join, relative, resolve, sep } from 'node:path';
import { decodeText } from '../../client/text/decode-text.ts';
import { parseKeyFile } from '../../client/wallet/key-file.ts';
import { containsMnemonic } from '../../client/wallet/mnemonic.ts';
import { FaultError } from '../../ledger/types/errors.ts';
import { parseConfig } from '../../node/home/config.ts';
import { openFile, readLossyText } from '../input/input-files.ts';

interface Place {
  readonly what: string;
  /** Paths below a directory, of which any shows that it is such a place. */
  readonly marks: readonly string[];
  /** The paths below the directory that are protected, with all below them. */
  readonly names: RegExp;
}

const PLACES: readonly Place[] = [
  {
    what: 'belongs to a node',
    marks: ['keys/node.key', 'keys/validator.key', 'data/level'],
    names:
      /^(keys|auth|data|config\.toml|genesis\.json|node\.(pid|log|fault)|validator\.voted|[a-z]+\/[\da-f]{64}\.js)$/,
  },
  { what: 'belongs to a database', marks: ['CURRENT'], names: /^(CURRENT|LOCK|MANIFEST-\d+|\d+\.(ldb|log)|blobs)$/ },
  {
    what: 'belongs to the data of a node',
    marks: ['level/CURRENT', 'unused-key'],
    names: /^(level(\..+)?|log|module-.+|sealed-.+|evidence|peers|unused-key)$/,
  },
  {
    what: 'belongs to a home with wallets',
    marks: ['wallets'],
    names: /^(wallets|pending|documents\/.+-[\da-f]{16}|disclosures\/[\da-f]+\.jsonl|gateway\/.+\/.+|genesis\.json)$/,
  },
];

/** These are recognised wherever they are: a key can be a link to a secret, and a copy can be the only one. */
const CONTENTS: readonly (readonly [what: string, start: RegExp])[] = [
  ['is a key', /^ed25519:[\da-f]{64}\s*$|-----BEGIN [A-Z ]*PRIVATE KEY-----/],
  ['is a backup', /^quorate-backup\.json\0/],
  ['is a database', /^SQLite format 3\0/],
];

/** Enough for a wallet, and for a key behind its certificates. */
const START_BYTES = 64 * 1024;

const secretFiles = new Set<string>();

/** Protects a file from which this command has read a secret that is not recognisable, such as a passphrase. */
export function protectFile(path: string): void {
  if (statSync(path).isFile()) secretFiles.add(realpathSync(path));
}

const refusal = (path: string, what: string, code = 'FILE_PROTECTED'): FaultError =>
  new FaultError({
    code,
    message: `${path} ${what}`,
    hint: 'choose another name: keys, the files of a node and private data are never overwritten',
    data: { path },
  });

/** Follows the links of a path, of which the last parts need not exist. */
const followed = (path: string): string =>
  existsSync(path) || dirname(path) === path ? realpathSync(path) : join(followed(dirname(path)), basename(path));

/** The paths that the settings of a node name, if the directory is its home. */
function namedIn(home: string): string[] {
  const file = join(home, 'config.toml');
  const config = existsSync(file) && existsSync(join(home, 'keys')) ? parseConfig(readLossyText(file), {}) : null;
  if (!config?.ok) return [];
  const { tls, auth, storage } = config.value;
  const names = [tls.certificate, tls.key, tls.clientAuthorities, auth.keys, storage.directory];
  return names.flatMap(name => (name === null ? [] : resolve(home, name))).filter(path => path !== home);
}

function placeOf(path: string): string | null {
  const below: string[] = [];
  for (let entry = path; dirname(entry) !== entry; entry = dirname(entry)) {
    const directory = dirname(entry);
    below.push(entry);
    const paths = below.map(each => relative(directory, each).replaceAll(sep, '/'));
    for (const { what, marks, names } of PLACES)
      if (paths.some(each => names.test(each)) && marks.some(mark => existsSync(join(directory, mark)))) return what;
    if (namedIn(directory).some(named => below.includes(named))) return 'belongs to a node';
  }
  return null;
}

/** Throws FILE_PROTECTED if a file at this path would be among those of a node or of a home, even a new one. */
export function checkPlace(path: string): void {
  const real = followed(resolve(path));
  const what = secretFiles.has(real) ? 'has a secret of this command' : (placeOf(resolve(path)) ?? placeOf(real));
  if (what !== null) throw refusal(path, what);
}

/** Throws WALLET_EXISTS and FILE_PROTECTED for a regular file that has what must not be lost. */
export function checkContent(path: string): void {
  const start = Buffer.alloc(START_BYTES);
  using file = openFile(path, 'r');
  const text = decodeText(start.subarray(0, readSync(file.fd, start)));
  if (parseKeyFile(text).ok) throw refusal(path, 'is a wallet', 'WALLET_EXISTS');
  if (containsMnemonic(text)) throw refusal(path, 'has the recovery words of a wallet');
  const found = CONTENTS.find(([, pattern]) => pattern.test(text));
  if (found !== undefined) throw refusal(path, found[0]);
}
