/** What a backup says about itself. */
import * as v from 'valibot';
import { FaultError } from '../../ledger/types/errors.ts';
import { DESCRIPTION, damaged } from './archive.ts';

/** Format 1 has private data in clear, and format 2 has no installed code. */
export const FORMAT = 3;

const schema = v.object({
  format: v.picklist([1, 2, FORMAT]),
  chainId: v.string(),
  genesisId: v.string(),
  /** The last final block in it. */
  height: v.number(),
  createdAt: v.string(),
  withKeys: v.boolean(),
  /** The files beside the data that its blocks need. Release 0.3.0 did not list them. */
  needs: v.optional(v.array(v.string())),
});

export type Description = v.InferOutput<typeof schema>;

export interface Progress {
  /** Begins a stage, and returns the function that is told how many of its bytes are done. */
  stage(what: string, totalBytes: number): (bytes: number) => void;
  readonly signal: AbortSignal;
}

/** Throws FORMAT_TOO_NEW and BACKUP_DAMAGED. */
export function parseDescription(file: string, bytes: Buffer): Description {
  const parsed = v.safeParse(v.pipe(v.string(), v.parseJson(), v.looseObject({ format: v.number() })), String(bytes));
  if (parsed.success && parsed.output.format > FORMAT)
    throw new FaultError({
      code: 'FORMAT_TOO_NEW',
      message: `${file} is a backup of format ${parsed.output.format}`,
      hint: 'restore it with the release that has written it, or a later one',
    });
  if (!parsed.success || !v.is(schema, parsed.output)) throw damaged(file, `${DESCRIPTION} is not valid`);
  return parsed.output;
}
