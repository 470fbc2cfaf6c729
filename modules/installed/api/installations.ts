/** Nodes tell each other which bundles they have, so that a vote can show it. Only what a peer says of itself is known. */

import { statSync } from 'node:fs';
import { type Bytes, fromHex, toHex } from '../../../ledger/types/bytes.ts';
import { orNull } from '../../../ledger/types/errors.ts';
import { HASH_LENGTH, type Hash, type PublicKey } from '../../../ledger/types/ids.ts';
import type { Service, ServicePorts } from '../../../node/module.ts';
import { bundleFile, findInstalled, readInstalled } from '../bundle/folder.ts';
import type { LoadedModule } from '../realm/load.ts';
import { guardLateSignatures } from './late-signatures.ts';
import { askPeer, UnrecordedRuns } from './unrecorded-runs.ts';

export interface Installations extends Service {
  /** Returns null if this node lacks the bundle, or cannot use it. */
  find(hash: Hash): LoadedModule | null;
  /** Whether this node would find it at its next start, too. */
  has(hash: Hash): boolean;
  /** Resolves to null if the peer does not answer, as one of an earlier release does not. */
  ask(peer: PublicKey, hash: Hash): Promise<boolean | null>;
}

export function startInstallations(ports: ServicePorts): Installations {
  const { home } = ports;
  /** A file is hashed again only when it has changed. Only an operator adds to these. */
  const checked = new Map<Hash, string>();

  function isIntact(hash: Hash): boolean {
    const file = statSync(bundleFile(home, hash), { bigint: true, throwIfNoEntry: false });
    if (file === undefined) return false;
    const stamp = `${file.ino} ${file.size} ${file.mtimeNs} ${file.ctimeNs}`;
    if (checked.get(hash) !== stamp && readInstalled(home, hash) === null) return false;
    checked.set(hash, stamp);
    return true;
  }

  // `doctor` tells the operator what is wrong with a file. For callers it is not installed.
  const has = (hash: Hash): boolean => orNull(() => isIntact(hash)) ?? false;
  const find: Installations['find'] = hash => orNull(() => findInstalled(home, hash));
  const runs = new UnrecordedRuns(ports);
  return {
    find,
    has,
    guard: guardLateSignatures(ports, runs, find),
    async ask(peer, hash) {
      const answer = await askPeer(ports, peer, fromHex(hash)!);
      return answer && answer[0] === 1;
    },
    async *answer(question): AsyncGenerator<Bytes> {
      if (question.length === HASH_LENGTH) return yield Uint8Array.of(Number(has(toHex(question) as Hash)));
      // A damaged block leaves the question to the other peers.
      const answer = await runs.answer(question).catch(() => null);
      if (answer !== null) yield answer;
    },
    async stop() {},
  };
}
