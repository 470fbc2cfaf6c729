/**
 * The weight of the work that gas underprices, in the ledger's units of about a microsecond. Each precompile has its
 * own. These numbers are rules of the ledger (../../SPEC.md).
 */

export const CALL_WEIGHT = 4;
export const TRANSIENT_WRITE_WEIGHT = 1;
/** It stays on the disks of all nodes for good. */
export const NEW_SLOT_WEIGHT = 64;

export const powerWeight = (exponentBytes: number): number => 1 + exponentBytes;
/** Decoding it, whether or not this node has done that before. */
export const codeWeight = (bytes: number): number => Math.floor(bytes / 32);
/** Of the largest code, with the access that reads it. */
export const codeWeightMax = (bytesMax: number): number => Math.ceil((1_000 * bytesMax) / 24_576);
/** It is stored and indexed. This also keeps the logs of a transaction within the bounds of a receipt. */
export const logWeight = (topics: number, bytes: number): number => 16 + 2 * topics + Math.floor(bytes / 4);
export const nativeWeight = (inputBytes: number): number => 40 + Math.floor(inputBytes / 4);

/** What a frame keeps of its free weight during a call. It is less for deeper ones, because all callers keep theirs. */
export const reservedWeight = (depth: number): number => Math.floor(8_000 / Math.min(1 + depth, 8));
