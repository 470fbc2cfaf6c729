/** Code that takes as long as it can for its gas. Each is init code, so a deployment runs it. */
import { bls12_381 } from '@noble/curves/bls12-381.js';
import { bn254 } from '@noble/curves/bn254.js';
import { p256 } from '@noble/curves/nist.js';
import { secp256k1 } from '@noble/curves/secp256k1.js';
import { RULES_VERSION_MAX } from '../../../../ledger/rules-version.ts';
import { toHex } from '../../../../ledger/types/bytes.ts';
import { messageTo, number, transactOn, worldWith } from './world.ts';

const push = (value: number) => `62${number(value, 3)}`;

/** Copies `data` to the memory, and repeats `body` for ever. */
function looping(body: string, data = ''): `0x${string}` {
  const start = 11;
  const loop = `5b${body}${push(start)}56`;
  return `0x${push(data.length / 2)}${push(start + loop.length / 2)}5f395b${loop}${data}`;
}

const staticCall = (address: number, length: number) => `5f5f${push(length)}5f${push(address)}5afa50`;
const calling = (address: number, input: string) => looping(staticCall(address, input.length / 2), input);

/** Deploys `code`, and calls it for ever with the gas that one opcode gives. */
function callingNew(code: string, gas = '5a'): `0x${string}` {
  const init = `${push(code.length / 2)}80600c5f395ff300${code}`;
  return `0x${push(init.length / 2)}8060195f395f5ff05b5f5f5f5f84${gas}fa50600c5600${init}`;
}

/** Uses up the free weight with pairings, and then repeats `body`. */
const afterPairings = (body: string) =>
  looping(
    `${staticCall(8, 192 * 20).repeat(3)}5b${body}61${number(12 + (3 * staticCall(8, 0).length) / 2, 2)}56`,
    bnPair.repeat(20),
  );

const ONES = 'f'.repeat(64);
const HASH = new Uint8Array(32).fill(7);
const signed = secp256k1.sign(HASH, HASH, { prehash: false, format: 'recovered' });
const bn = [1n, 2n].map(each => number(each)).join('');
const bnG2 = bn254.G2.Point.BASE.toAffine();
const bnPair = bn + [bnG2.x.c1, bnG2.x.c0, bnG2.y.c1, bnG2.y.c0].map(each => number(each)).join('');
const g1 = (point = bls12_381.G1.Point.BASE.toAffine()) => number(point.x, 64) + number(point.y, 64);
const g2 = ({ x, y } = bls12_381.G2.Point.BASE.toAffine()) => [x.c0, x.c1, y.c0, y.c1].map(n => number(n, 64)).join('');
const modexp = (size: number, exponent: number) =>
  number(size) +
  number(exponent) +
  number(size) +
  'fd'.repeat(size) +
  'ff'.repeat(exponent) +
  `${'fe'.repeat(size - 1)}f1`;

export const COSTLY_CODE = {
  jumps: looping(''),
  arithmetic: looping(`7f${ONES}80800950`.repeat(20)),
  divisions: looping(`7f${ONES}6f${'e7'.repeat(16)}${'818105508181075081810450'.repeat(20)}5050`),
  products: looping(`7f${'fd'.repeat(32)}80${'8102'.repeat(200)}5050`),
  moduli: looping(`7f${'fd'.repeat(32)}7f${ONES}${'81908009'.repeat(200)}5050`),
  shifts: looping(`7f${'fd'.repeat(32)}${'60011b19'.repeat(200)}50`),
  signedShifts: looping(`7f${ONES}${'5f1d601e0b'.repeat(200)}50`),
  leadingZeros: looping(`7f${ONES}${'801e50'.repeat(200)}50`),
  words: looping(`7f${'fd'.repeat(32)}${'5f525f51'.repeat(200)}50`),
  loads: looping('5f5150'.repeat(200), ONES),
  inputs: looping(`5f${'35'.repeat(200)}50`),
  constants: looping('3050435046505a50'.repeat(50)),
  shortCopies: looping('60015f5f39'.repeat(100)),
  smallPowers: looping('5f5f0a50'.repeat(100)),
  longHashes: looping(`${push(100_000)}5f2050`),
  powers: looping(`7f${ONES}7f${'fd'.repeat(32)}0a50`.repeat(20)),
  copies: looping(`${push(100_000)}5f60015e`),
  hashes: looping('60205f2050'.repeat(20)),
  reads: looping('5a5450'),
  warmReads: looping('5f5450'.repeat(20)),
  writes: looping('5a5f55'),
  newSlots: looping('5a5a55'),
  transientWrites: looping('5a5a5d'),
  logs: looping('5f5fa0'),
  longLogs: looping(`${push(20_000)}5fa0`),
  creations: looping('5f5f5ff050'),
  calls: looping(staticCall(0x1234, 0)),
  largeCalls: callingNew(`6003565b00${'6001'.repeat(12_000)}`),
  haltingCalls: callingNew('fe', '5f'),
  revertingCalls: callingNew('5f5f525f5ffd'),
  // Each frame fills its stack with distinct numbers, and has 50 KB of memory.
  deepMemory: callingNew(`61c00051${'8019'.repeat(1_000)}5f5f5f5f305afa`),
  longInitCode: looping(`${push(40_000)}5f5ff050`, '5b'.repeat(40_000)),
  // Calls the addresses from 2¹⁶ on.
  manyContracts: '0x620100005b5f5f5f5f845afa50600101600456',
  // Calls 80 of them in turn, which are more than the cache of decoded code holds.
  sameContracts: '0x5f5b5f5f5f5f6050850662010000015afa50600101600156',
  ledgerCalls: calling(0x7172, `3b4c9891${number(1)}`),
  balances: looping('5a3150'),
  ecrecover: calling(1, toHex(HASH) + number(27 + signed[0]!) + toHex(signed.subarray(1))),
  sha256: looping(staticCall(2, 10_000)),
  ripemd160: looping(staticCall(3, 10_000)),
  identity: looping(staticCall(4, 100_000)),
  smallModexp: calling(5, modexp(8, 1_024)),
  wordModexp: calling(5, modexp(32, 32)),
  shortModexp: calling(5, modexp(33, 1)),
  mediumModexp: calling(5, modexp(64, 64)),
  largeModexp: calling(5, modexp(1_024, 4)),
  ecadd: calling(6, bn + bn),
  ecmul: calling(7, bn + ONES),
  pairing: calling(8, bnPair),
  pairings: calling(8, bnPair.repeat(20)),
  pairingsAndHashes: afterPairings('60205f2050'.repeat(20)),
  shortBlake2: calling(9, `${number(0, 4)}${'ab'.repeat(208)}01`),
  blake2: calling(9, `${number(10_000, 4)}${'ab'.repeat(208)}01`),
  blsG1Add: calling(0x0b, g1() + g1()),
  blsG1Mul: calling(0x0c, g1() + ONES),
  blsG1Sum: calling(0x0c, (g1() + ONES).repeat(128)),
  blsG2Sum: calling(0x0e, (g2() + ONES).repeat(64)),
  blsG2Add: calling(0x0d, g2() + g2()),
  blsG2Mul: calling(0x0e, g2() + ONES),
  blsPairing: calling(0x0f, g1() + g2()),
  blsPairings: calling(0x0f, (g1() + g2()).repeat(20)),
  blsMapG1: calling(0x10, number(5, 64)),
  blsMapG2: calling(0x11, number(5, 64) + number(6, 64)),
  p256: calling(
    0x100,
    toHex(HASH) + toHex(p256.sign(HASH, HASH, { prehash: false })) + toHex(p256.getPublicKey(HASH, false).subarray(1)),
  ),
} as const;

/** Distinct contracts of the largest size, in which every instruction is a block to decode. They begin with `start`. */
const largeContracts = (start: string) =>
  Object.fromEntries(
    Array.from({ length: 400 }, (_, at) => [
      `0x${number(2 ** 16 + at, 20)}`,
      { code: `0x${`${start}61${number(at, 2)}50`.padEnd(2 * 24_576, '5b')}` },
    ]),
  );

const CONTRACTS = { manyContracts: () => largeContracts(''), sameContracts: () => largeContracts('6001615fff57') };

/** Runs one of them as a transaction, and returns how long that took. */
export function costlyRun(name: keyof typeof COSTLY_CODE, rulesVersion: number = RULES_VERSION_MAX) {
  const { state } = worldWith(CONTRACTS[name as keyof typeof CONTRACTS]?.());
  const began = performance.now();
  const execution = transactOn(state, messageTo(null, COSTLY_CODE[name]), rulesVersion);
  return { state, execution, ms: performance.now() - began };
}
