/**
 * What the machine's work weighs, in the ledger's units of about a microsecond. Gas does not tell: a unit of it takes
 * between 10 and 700 ns. These numbers are rules of the ledger (../../../SPEC.md).
 */

export const INSTRUCTIONS_PER_WEIGHT = 2;
export const powerWeight = (exponent: bigint): number => 6 * exponent.toString(16).length;
/** A call or creation, which also analyses its code. */
export const frameWeight = (codeBytes: number): number => 60 + Math.floor(codeBytes / 32);
export const keccakWeight = (bytes: number): number => 8 * (1 + Math.floor(bytes / 136));

/** For 1,000 gas, by the address of a precompile. */
export const PRECOMPILE_WEIGHTS: ReadonlyMap<number, number> = new Map([
  [0x01, 600],
  [0x02, 60],
  [0x03, 20],
  [0x04, 10],
  [0x05, 300],
  [0x06, 1_500],
  [0x07, 600],
  [0x08, 300],
  [0x09, 700],
  [0x0b, 9_000],
  [0x0d, 9_000],
  ...[0x0c, 0x0e, 0x0f, 0x10, 0x11].map(address => [address, 1_500] as const),
  [0x100, 600],
]);

/** STOP, JUMP, JUMPDEST, RETURN, REVERT, INVALID and SELFDESTRUCT. */
const ENDS = new Uint8Array(256);
for (const opcode of [0x00, 0x56, 0x5b, 0xf3, 0xfd, 0xfe, 0xff]) ENDS[opcode] = 1;

/** As how many instructions each counts: SLOAD, SSTORE, TLOAD and TSTORE take longer than the others. */
const COUNTS = new Uint8Array(256).fill(1);
for (const opcode of [0x54, 0x55, 0x5c, 0x5d]) COUNTS[opcode] = 24;

/** The most instructions that can run from `start` on before the next JUMPDEST does. */
export function instructionsFrom(code: Uint8Array, start: number): number {
  let count = 1;
  for (let at = start; at < code.length && !ENDS[code[at]!];) {
    const opcode = code[at]!;
    count += COUNTS[opcode]!;
    at += opcode >= 0x60 && opcode <= 0x7f ? opcode - 0x5e : 1;
  }
  return count;
}
