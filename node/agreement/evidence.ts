import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Evidence } from '../../consensus/core.ts';
import { bytes, decode, encode, fixed, list, struct, text, uint } from '../../ledger/types/codec.ts';
import { height, publicKey } from '../../ledger/types/ids.ts';
import { SIGNATURE_BYTES } from '../../ledger/types/transaction.ts';
import { diskFault } from '../home/disk-faults.ts';
import { replaceFile } from '../home/replace-file.ts';
import type { Log } from '../log/log.ts';

/** Evidence of equivocation that is kept. Without it, a member can fill the memory with that of ever new validators. */
const EVIDENCE_MAX = 1_000;

/**
 * The longest statement that is kept. No engine signs longer statements: they contain a tag, the chain id, and a few
 * numbers and hashes.
 */
const STATEMENT_BYTES_MAX = 1024;

const statement = struct({ signed: bytes(STATEMENT_BYTES_MAX), signature: fixed(SIGNATURE_BYTES) });
const evidenceList = list(
  struct<Evidence>({ offender: publicKey, height, view: uint(), phase: text(32), first: statement, second: statement }),
  EVIDENCE_MAX,
);

/** The evidence of equivocation that this node has seen, oldest first. */
export interface EvidenceFile {
  readonly all: readonly Evidence[];
  /**
   * Adds evidence, and makes it durable. Of each validator, only the first in each phase is kept: with the others it
   * could displace the one for which it can be slashed. Throws DISK_FULL or STORE_FAILED.
   */
  add(evidence: Evidence): void;
}

/** Opens the evidence in a data directory. It survives restarts, as there are weeks in which to slash a validator. */
export function openEvidence(dataDirectory: string, log: Log): EvidenceFile {
  const path = join(dataDirectory, 'evidence');
  const stored = existsSync(path) ? decode(evidenceList, readFileSync(path)) : null;
  if (stored?.ok === false) log.warn({ path }, 'the file with the evidence of equivocation is damaged and is replaced');
  const all: Evidence[] = stored?.ok ? [...stored.value] : [];
  return {
    all,
    add(evidence) {
      const isKnown = all.some(known => known.offender === evidence.offender && known.phase === evidence.phase);
      if (isKnown || all.length >= EVIDENCE_MAX) return;
      all.push(evidence);
      try {
        replaceFile(path, encode(evidenceList, all), 0o600);
      } catch (error) {
        throw diskFault('STORE_FAILED', path, error as NodeJS.ErrnoException);
      }
    },
  };
}
