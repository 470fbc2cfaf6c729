/** Generates input for each precompile: mostly valid, and often at the edges of what is. */
import { bls12_381 } from '@noble/curves/bls12-381.js';
import { bn254 } from '@noble/curves/bn254.js';
import { p256 } from '@noble/curves/nist.js';
import { secp256k1 } from '@noble/curves/secp256k1.js';
import { toHex } from '../../../../ledger/types/bytes.ts';
import { number } from './world.ts';

export const randomHex = (random, bytes) => Array.from({ length: bytes }, () => number(random.below(256), 1)).join('');

/** `parts` lists the numbers of a coordinate. */
function groupOf({ Point }, bytes, parts = x => [x]) {
  const { Fp, Fn } = Point;
  const encode = ({ x, y }) => [...parts(x), ...parts(y)].map(each => number(each, bytes)).join('');
  const multiple = factor => encode(Point.BASE.multiplyUnsafe(Fn.create(BigInt(factor))).toAffine());
  /** On the curve, but outside the subgroup unless that is all of it. */
  function anyPoint(random) {
    for (;;) {
      const x = Fp.mul(Point.BASE.x, BigInt(1 + random.below(1_000)));
      try {
        return encode({ x, y: Fp.sqrt(Fp.add(Fp.pow(x, 3n), Point.CURVE().b)) });
      } catch {}
    }
  }
  return {
    multiple,
    point: random => (random.oneIn(8) ? anyPoint(random) : multiple(random.below(7) - 3)),
    scalar: random => random.pick([randomHex(random, 32), ...[0n, 1n, Fn.ORDER, Fn.ORDER + 1n].map(n => number(n))]),
  };
}

const bnG1 = groupOf(bn254.G1, 32);
const bnG2 = groupOf(bn254.G2, 32, ({ c0, c1 }) => [c1, c0]);
const blsG1 = groupOf(bls12_381.G1, 64);
const blsG2 = groupOf(bls12_381.G2, 64, ({ c0, c1 }) => [c0, c1]);
const BLS_MODULUS = bls12_381.fields.Fp.ORDER;

const sum = group => random => group.point(random) + group.point(random);
const term = group => random => group.point(random) + group.scalar(random);
const terms = group => random =>
  random.oneIn(30)
    ? (group.multiple(2) + group.scalar(random)).repeat(130)
    : random.list(3, () => term(group)(random)).join('');
const pairs = (g1, g2) => random =>
  (random.oneIn(2) ? g1.multiple(6) + g2.multiple(1) + g1.multiple(-2) + g2.multiple(3) : '') +
  random.list(1, () => g1.point(random) + g2.point(random)).join('');
const element = random =>
  number(random.pick([0n, BLS_MODULUS - 1n, BLS_MODULUS, BigInt(`0x${randomHex(random, 47)}`)]), 64);
const anything = random => randomHex(random, random.below(200));
const secretOf = random => new Uint8Array(32).fill(1 + random.below(200));

function modexp(random) {
  const lengths = [0, 0, 0].map(() => random.pick([0, 1, 1, 8, 32, 32, 33, 40, 65]));
  const operands = lengths.map(length =>
    random.oneIn(4) ? number(random.below(3), length) : randomHex(random, length),
  );
  if (random.oneIn(10)) lengths[random.below(3)] = random.pick([1_024, 1_025, 2n ** 64n]);
  return lengths.map(length => number(length)).join('') + operands.join('');
}

const VALID = {
  1(random) {
    const hash = secretOf(random);
    const signed = secp256k1.sign(hash, secretOf(random), { prehash: false, format: 'recovered' });
    return toHex(hash) + number(27 + signed[0] + Number(random.oneIn(5))) + toHex(signed.subarray(1));
  },
  2: anything,
  3: anything,
  4: anything,
  5: modexp,
  6: sum(bnG1),
  7: term(bnG1),
  8: pairs(bnG1, bnG2),
  9: random => number(random.below(25), 4) + randomHex(random, 208) + number(random.below(3), 1),
  10: anything,
  11: sum(blsG1),
  12: terms(blsG1),
  13: sum(blsG2),
  14: terms(blsG2),
  15: pairs(blsG1, blsG2),
  16: element,
  17: random => element(random) + element(random),
  256(random) {
    const [hash, secret] = [secretOf(random), secretOf(random)];
    const signature = p256.sign(hash, secret, { prehash: false, lowS: false });
    return toHex(hash) + toHex(signature) + toHex(p256.getPublicKey(secret, false).subarray(1));
  },
};

export const PRECOMPILE_NUMBERS = Object.keys(VALID).map(Number);

export function precompileInput(random, precompile) {
  const input = VALID[precompile](random);
  if (!random.oneIn(4)) return input;
  // The first bytes are left alone: they can be a number of rounds.
  const at = 2 * (4 + random.below(input.length / 2 + 1));
  const word = 64 * Math.ceil(at / 64);
  return random.pick([
    input.slice(0, at),
    `${input}00`,
    input.slice(0, at) + randomHex(random, 1) + input.slice(at + 2),
    input.slice(0, word) + random.pick(['0', 'f']).repeat(64) + input.slice(word + 64),
  ]);
}
