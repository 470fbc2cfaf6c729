import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { verifyInclusion } from '../../ledger/crypto/merkle.ts';
import { toHex } from '../../ledger/types/bytes.ts';
import type { Hash } from '../../ledger/types/ids.ts';
import { hasSharedVectors, SHARED_FOLDER, VECTORS } from '../support/shared-vectors.ts';

interface Probe {
  readonly leafIdx: number;
  readonly treeSize: number;
  readonly root: string | null;
  readonly leafHash: string | null;
  readonly proof: readonly string[] | null;
  readonly desc: string;
  readonly wantErr: boolean;
}

const hashOf = (base64: string | null): Hash => toHex(Buffer.from(base64 ?? '', 'base64')) as Hash;

describe('inclusion proofs of transparency-dev/merkle', VECTORS, () => {
  const folder = join(SHARED_FOLDER, 'vectors/rfc6962-merkle/inclusion');
  const files = hasSharedVectors
    ? readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter(name => name.endsWith('.json'))
    : [];

  test.each(files.toSorted())('%s', name => {
    const probe = JSON.parse(readFileSync(join(folder, name), 'utf8')) as Probe;
    const verdict = verifyInclusion(hashOf(probe.root), hashOf(probe.leafHash), {
      index: probe.leafIdx,
      size: probe.treeSize,
      path: (probe.proof ?? []).map(hashOf),
    });
    expect(verdict, probe.desc).toBe(!probe.wantErr);
  });

  test('the folder has all 98 probes', () => {
    expect(files).toHaveLength(98);
  });
});
