/** Finds in a user's file what belongs to the code of a contract. */
import { type Bytes, toHex, utf8 } from '../../../ledger/types/bytes.ts';
import { FaultError } from '../../../ledger/types/errors.ts';
import { ipfsHashOf, metadataHashIn } from '../rules/metadata-hash.ts';
import { type Candidate, readCandidates } from './candidates.ts';
import { collectFiles, type Files, substituteMetadata } from './files.ts';
import { isSameCode } from './same-code.ts';

export interface Choice {
  /** The name of the contract, if several have the same code. */
  readonly contract?: string;
  /** To vouch for what cannot be compared, or lacks the metadata that the code names. */
  readonly anyway?: true;
}

const VOUCH = 'its deployer or an administrator can vouch for it with --anyway';

function choose(file: string, code: Bytes, { contract, anyway }: Choice): Candidate {
  const wanted = metadataHashIn(code);
  const all = readCandidates(file, wanted === null ? 'none' : 'ipfs');
  const named = all.filter(({ name }) => contract === undefined || name === '' || name === contract);
  const deployed = toHex(code);
  const matching = named.filter(({ runtime }) => isSameCode(runtime, deployed));
  const found = matching.find(({ runtime }) => wanted !== null && runtime.includes(wanted)) ?? matching[0];
  if (found !== undefined) return found;
  const isBare = named.length === 1 && named[0]!.runtime === '';
  if (isBare && anyway) return named[0]!;
  if (isBare)
    throw new FaultError({
      code: 'BAD_ARTIFACT',
      message: `${file} has no deployed code to compare with that of the contract`,
      hint: `give the source or an artifact; otherwise ${VOUCH}`,
    });
  throw new FaultError({
    code: 'CODE_MISMATCH',
    message: `no contract ${contract === undefined ? '' : `${contract} `}in ${file} has the code at that address`,
    hint: /\.sol$/i.test(file)
      ? 'if Hardhat or Foundry has compiled it, give its artifact, which has their settings'
      : 'give the artifact that was deployed; a later change of sources or settings makes another',
  });
}

/** The compiler's metadata, unless that takes a compiler which is missing, and is not needed. */
function metadataOf(candidate: Candidate, isNeeded: boolean): string | null {
  try {
    return candidate.metadata();
  } catch (error) {
    if (isNeeded || !(error instanceof FaultError) || error.code !== 'SOLC_MISSING') throw error;
    return null;
  }
}

/** Throws CODE_MISMATCH, or METADATA_MISMATCH if the code has a hash that nodes could not check these files with. */
export function prepareFiles(file: string, code: Bytes, choice: Choice): Files {
  const candidate = choose(file, code, choice);
  const wanted = choice.anyway ? null : metadataHashIn(code);
  const metadata = metadataOf(candidate, wanted !== null);
  if (wanted !== null && (metadata === null || ipfsHashOf(utf8(metadata)) !== wanted))
    throw new FaultError({
      code: 'METADATA_MISMATCH',
      message:
        metadata === null
          ? `${file} has the right code, but not the metadata with which nodes check its source`
          : `${file} has the right code, but its comments, paths or settings differ from those at the deployment`,
      hint: `give the artifact of the deployment inside its project, or its build-info; otherwise ${VOUCH}`,
    });
  return collectFiles(file, candidate, metadata ?? substituteMetadata(file, candidate));
}
