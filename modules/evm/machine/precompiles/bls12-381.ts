/** The curve BLS12-381 (EIP-2537). An instance of the library has one curve, so this is a second copy of it. */
import mcl from 'mcl-wasm-bls';
import type { Bytes } from '../../../../ledger/types/bytes.ts';
import { Curve, type Field } from './curve.ts';
import { type Precompile, perThousandGas } from './precompile.ts';

await mcl.init(mcl.BLS12_381);
mcl.setMapToMode(mcl.IRTF);

const curve = new Curve(mcl, {
  modulus: 0x1a0111ea397fe69a4b1ba7b6434bacd764774b84f38512bf6730d2a0f6b0f6241eabfffeb153ffffb9feffffffffaaabn,
  fieldBytes: 64,
  isImaginaryFirst: false,
});
const { g1, g2 } = curve;

/** The price of a term in thousandths, by the number of terms. The last one holds for all longer sums. */
const G1_DISCOUNTS = [
  1000, 949, 848, 797, 764, 750, 738, 728, 719, 712, 705, 698, 692, 687, 682, 677, 673, 669, 665, 661, 658, 654, 651,
  648, 645, 642, 640, 637, 635, 632, 630, 627, 625, 623, 621, 619, 617, 615, 613, 611, 609, 608, 606, 604, 603, 601,
  599, 598, 596, 595, 593, 592, 591, 589, 588, 586, 585, 584, 582, 581, 580, 579, 577, 576, 575, 574, 573, 572, 570,
  569, 568, 567, 566, 565, 564, 563, 562, 561, 560, 559, 558, 557, 556, 555, 554, 553, 552, 551, 550, 549, 548, 547,
  547, 546, 545, 544, 543, 542, 541, 540, 540, 539, 538, 537, 536, 536, 535, 534, 533, 532, 532, 531, 530, 529, 528,
  528, 527, 526, 525, 525, 524, 523, 522, 522, 521, 520, 520, 519,
];
const G2_DISCOUNTS = [
  1000, 1000, 923, 884, 855, 832, 812, 796, 782, 770, 759, 749, 740, 732, 724, 717, 711, 704, 699, 693, 688, 683, 679,
  674, 670, 666, 663, 659, 655, 652, 649, 646, 643, 640, 637, 634, 632, 629, 627, 624, 622, 620, 618, 615, 613, 611,
  609, 607, 606, 604, 602, 600, 598, 597, 595, 593, 592, 590, 589, 587, 586, 584, 583, 582, 580, 579, 578, 576, 575,
  574, 573, 571, 570, 569, 568, 567, 566, 565, 563, 562, 561, 560, 559, 558, 557, 556, 555, 554, 553, 552, 552, 551,
  550, 549, 548, 547, 546, 545, 545, 544, 543, 542, 541, 541, 540, 539, 538, 537, 537, 536, 535, 535, 534, 533, 532,
  532, 531, 530, 530, 529, 528, 528, 527, 526, 526, 525, 524, 524,
];

function sumGas(input: Bytes, termBytes: number, termGas: number, discounts: readonly number[]): number {
  const terms = Math.floor(input.length / termBytes);
  return Math.floor((terms * termGas * (discounts[terms - 1] ?? discounts.at(-1)!)) / 1_000);
}

const elementIn = <F>(field: Field<F>, input: Bytes): F | null =>
  input.length === field.bytes ? field.read(input) : null;

export const blsG1Add: Precompile = { gas: () => 375, weight: () => 40, run: input => g1.add(input) };
export const blsG2Add: Precompile = { gas: () => 600, weight: () => 70, run: input => g2.add(input) };

export const blsG1Multiply: Precompile = {
  gas: input => sumGas(input, g1.termBytes, 12_000, G1_DISCOUNTS),
  weight: perThousandGas(50),
  run: input => g1.multiply(input),
};

export const blsG2Multiply: Precompile = {
  gas: input => sumGas(input, g2.termBytes, 22_500, G2_DISCOUNTS),
  weight: perThousandGas(50),
  run: input => g2.multiply(input),
};

export const blsPairing: Precompile = {
  gas: input => 37_700 + 32_600 * Math.floor(input.length / curve.pairBytes),
  weight: perThousandGas(70),
  run: input => (input.length === 0 ? null : curve.checkPairings(input)),
};

export const blsMapToG1: Precompile = {
  gas: () => 5_500,
  weight: () => 300,
  run(input) {
    const element = elementIn(g1.field, input);
    return element && g1.write(element.mapToG1());
  },
};

export const blsMapToG2: Precompile = {
  gas: () => 23_800,
  weight: () => 1_000,
  run(input) {
    const element = elementIn(g2.field, input);
    return element && g2.write(element.mapToG2());
  },
};
