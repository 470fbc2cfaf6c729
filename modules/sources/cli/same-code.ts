/** Compares the code that the compiler made with the code on the ledger. Both are hex without `0x`. */

/** The placeholders of libraries, and the address that a library has of itself. */
const LINKED = /__.{38}|(?<=^73)0{40}/g;
/** In the CBOR of a contract, and of those that it creates: `ipfs`, `bzzr0` or `bzzr1`, and the hash. */
const METADATA_HASH = /(?<=646970667358221220|65627a7a723[01]5820)[\da-f]{64}/g;
const PUSH1 = 0x60;
const PUSH32 = 0x7f;
const NO_VALUE = '0'.repeat(64);

/** The compiler leaves a `PUSH32` of zeros for each use of an immutable, and has shorter ways to push 0. */
function* immutablesIn(compiled: string): Generator<number> {
  for (let at = 0; at < compiled.length; at += 2) {
    const opcode = Number.parseInt(compiled.slice(at, at + 2), 16);
    if (opcode === PUSH32 && compiled.startsWith(NO_VALUE, at + 2)) yield at + 2;
    if (opcode >= PUSH1 && opcode <= PUSH32) at += 2 * (opcode - PUSH1 + 1);
  }
}

/**
 * Whether they differ only in what a deployment fills in, and in hashes of metadata, which a comment changes. A source
 * can imitate the bytes before a hash: `isHashAt` is asked about each place that looks like one, and differs.
 */
export function isSameCode(given: string, deployed: string, isHashAt = (_at: number): boolean => true): boolean {
  if (given.length !== deployed.length) return false;
  const compiled = given.toLowerCase();
  const isFree = new Uint8Array(compiled.length);
  for (const at of immutablesIn(compiled)) isFree.fill(1, at, at + NO_VALUE.length);
  for (const { index, 0: text } of compiled.matchAll(LINKED)) isFree.fill(1, index, index + text.length);
  for (const { index, 0: text } of compiled.matchAll(METADATA_HASH))
    if (!deployed.startsWith(text, index) && isHashAt(index)) isFree.fill(1, index, index + text.length);
  return isFree.every((free, at) => free === 1 || compiled[at] === deployed[at]);
}
