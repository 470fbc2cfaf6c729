/**
 * The directory of the demo. A marker file shows that the demo created it. A later run replaces such a directory only
 * if it contains nothing else, so that nobody's wallet or network is ever removed.
 */
import { lstatSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { GATEWAYS_FOLDER, hasOnlyNetworks } from '../../cli/gateway/wallet-folder.ts';
import { GIT_IGNORE } from '../../cli/network/directory.ts';
import { nodeName } from '../../cli/network/plan.ts';
import { runningPid } from '../../cli/network/process.ts';
import { FaultError } from '../../ledger/types/errors.ts';
import { VALIDATORS, WALLET_NAMES } from './participants.ts';

const MARKER_FILE = 'demo.json';
const MARKER = 'quorate demo';
export const PROOF_FILE = 'payment.proof';

const NODES = Array.from({ length: VALIDATORS }, (_, i) => nodeName(i));
const WALLETS = [GIT_IGNORE, ...WALLET_NAMES.map(name => `${name}.json`)];

/** Throws DEMO_DIRECTORY_NOT_OURS or DEMO_RUNNING if the demo may not replace the directory. Changes nothing. */
export function checkDemoDirectory(home: string): void {
  const entries = entriesOf(home);
  if (entries === null || entries.length === 0) return;
  if (!isMarked(home)) throw notOurs(home, 'the demo did not make it');
  const known = [GIT_IGNORE, MARKER_FILE, PROOF_FILE, 'genesis.json', 'wallets', 'pending', ...NODES];
  if (lstatSync(join(home, GATEWAYS_FOLDER), { throwIfNoEntry: false })?.isDirectory() && hasOnlyNetworks(home))
    known.push(GATEWAYS_FOLDER);
  const foreign = entries.find(entry => !known.includes(entry));
  if (foreign !== undefined) throw notOurs(home, `the demo did not make ${foreign} in it`);
  const wallet = entriesOf(join(home, 'wallets'))?.find(entry => !WALLETS.includes(entry));
  if (wallet !== undefined) throw notOurs(home, `the demo did not make ${join('wallets', wallet)} in it`);
  for (const node of NODES) {
    const pid = runningPid(join(home, node));
    if (pid !== null) throw running(home, node, pid);
  }
}

/** Lists a directory; null if it does not exist. */
function entriesOf(path: string): string[] | null {
  const found = lstatSync(path, { throwIfNoEntry: false });
  if (found === undefined) return null;
  if (!found.isDirectory()) throw notOurs(path, 'it is not a directory');
  return readdirSync(path);
}

function isMarked(home: string): boolean {
  try {
    return JSON.parse(readFileSync(join(home, MARKER_FILE), 'utf8')).madeBy === MARKER;
  } catch {
    return false;
  }
}

function notOurs(directory: string, why: string): FaultError {
  return new FaultError({
    code: 'DEMO_DIRECTORY_NOT_OURS',
    message: `${directory} already exists, and ${why}`,
    hint: 'move that elsewhere, or give the demo another directory with --home',
    data: { directory },
  });
}

function running(home: string, node: string, pid: number): FaultError {
  return new FaultError({
    code: 'DEMO_RUNNING',
    message: `${node} of ${home} is already running, as process ${pid}`,
    hint: `press Ctrl-C where that demo runs; if it is gone: quorate network down ${home}`,
    data: { home, pid },
  });
}

/** Removes what an earlier run has written. Call {@link checkDemoDirectory} first. */
export function removeEarlier(home: string): void {
  // Remove the marker last: if this is interrupted, what remains would otherwise be refused for ever.
  const others = (entriesOf(home) ?? []).filter(entry => entry !== MARKER_FILE);
  for (const name of [...others, MARKER_FILE]) rmSync(join(home, name), { recursive: true, force: true });
}

export function writeMarker(home: string): void {
  writeFileSync(join(home, MARKER_FILE), `${JSON.stringify({ madeBy: MARKER })}\n`);
}
