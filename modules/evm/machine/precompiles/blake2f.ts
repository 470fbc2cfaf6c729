/** The compression function of BLAKE2b (RFC 7693), with any number of rounds (EIP-152). Libraries fix that at 12. */
import { type Bytes, dataViewOf } from '../../../../ledger/types/bytes.ts';
import { type Precompile, perThousandGas } from './precompile.ts';

const INPUT_BYTES = 213;

const IV = [
  0x6a09e667f3bcc908n,
  0xbb67ae8584caa73bn,
  0x3c6ef372fe94f82bn,
  0xa54ff53a5f1d36f1n,
  0x510e527fade682d1n,
  0x9b05688c2b3e6c1fn,
  0x1f83d9abfb41bd6bn,
  0x5be0cd19137e2179n,
];

const digitsOf = (rows: string): number[][] =>
  rows.split(/\s+/).map(row => Array.from(row, digit => Number.parseInt(digit, 16)));

/** The order of the message's words in each round. */
const SIGMA = digitsOf(`0123456789abcdef ea489fd61c02b753 b8c052fdae367194 7931dcbe265a40f8 905724afe1bc683d
  2c6a0b834d75fe19 c51fed4a0763928b db7ec13950f4862a 6fe9b308c2d714a5 a2847615fb9e3cd0`);
/** The words of the state that are mixed: four columns, then four diagonals. */
const QUARTERS = digitsOf('048c 159d 26ae 37bf 05af 16bc 278d 349e');

const rotated = (word: bigint, bits: bigint): bigint => (word >> bits) | (word << (64n - bits));

/** The array keeps the lowest 64 bits of what is written. */
function mix(v: BigUint64Array, quarter: readonly number[], word: bigint, first: bigint, second: bigint): void {
  const [a, b, c, d] = quarter as [number, number, number, number];
  v[a]! += v[b]! + word;
  v[d] = rotated(v[d]! ^ v[a]!, first);
  v[c]! += v[d]!;
  v[b] = rotated(v[b]! ^ v[c]!, second);
}

const roundsIn = (input: Bytes): number => (input.length === INPUT_BYTES ? dataViewOf(input).getUint32(0) : 0);

export const blake2f: Precompile = {
  gas: roundsIn,
  weight: (gas, input) => 10 + perThousandGas(2_000)(gas, input),
  run(input) {
    const isLast = input[INPUT_BYTES - 1]!;
    if (input.length !== INPUT_BYTES || isLast > 1) return null;
    const view = dataViewOf(input);
    const words = Array.from({ length: 26 }, (_, at) => view.getBigUint64(4 + 8 * at, true));
    const state = words.slice(0, 8);
    const message = words.slice(8, 24);
    const v = BigUint64Array.from([...state, ...IV]);
    v[12]! ^= words[24]!;
    v[13]! ^= words[25]!;
    if (isLast === 1) v[14] = ~v[14]!;
    for (let round = 0, rounds = roundsIn(input); round < rounds; round++) {
      const order = SIGMA[round % SIGMA.length]!;
      for (const [at, quarter] of QUARTERS.entries()) {
        mix(v, quarter, message[order[2 * at]!]!, 32n, 24n);
        mix(v, quarter, message[order[2 * at + 1]!]!, 16n, 63n);
      }
    }
    const output = new DataView(new ArrayBuffer(64));
    for (const [at, word] of state.entries()) output.setBigUint64(8 * at, word ^ v[at]! ^ v[at + 8]!, true);
    return new Uint8Array(output.buffer);
  },
};
