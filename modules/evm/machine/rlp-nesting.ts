/** Checks the shape of RLP before it is decoded: the library copies the bytes of a list once for each level. */
import type { Bytes } from '../../../ledger/types/bytes.ts';

/** The fields of a transaction, its access list, an entry of that, and the entry's keys. */
const DEPTH_MAX = 4;
/** Each item becomes an object. Beyond its fields, a transaction has at most three for each address of 21 bytes. */
const FREE_ITEMS = 16;
const BYTES_PER_ITEM = 7;

const STRING = 0x80;
const LIST = 0xc0;
const SHORT_LENGTH_MAX = 55;

/** False only for bytes that no transaction has. It reads each prefix once, and leaves all other checks to the decoder. */
export function isNestedLikeTransaction(encoded: Bytes): boolean {
  const listEnds: number[] = [];
  let itemsLeft = FREE_ITEMS + encoded.length / BYTES_PER_ITEM;
  for (let at = 0; at < encoded.length; ) {
    while (at >= (listEnds.at(-1) ?? Number.POSITIVE_INFINITY)) listEnds.pop();
    const prefix = encoded[at++]!;
    const isList = prefix >= LIST;
    let length = Math.max(0, prefix - (isList ? LIST : STRING));
    if (length > SHORT_LENGTH_MAX) {
      const digits = encoded.subarray(at, at + length - SHORT_LENGTH_MAX);
      length = digits.reduce((value, digit) => value * 256 + digit, 0);
      at += digits.length;
    }
    if (isList) listEnds.push(at + length);
    else at += length;
    itemsLeft -= 1;
    if (listEnds.length > DEPTH_MAX || itemsLeft < 0) return false;
  }
  return true;
}
