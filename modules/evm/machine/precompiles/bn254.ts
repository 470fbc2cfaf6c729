/** The curve BN254: EIP-196 and EIP-197, with the prices of EIP-1108. */
import mcl from 'mcl-wasm';
import { Curve } from './curve.ts';
import { type Precompile, padded, perThousandGas } from './precompile.ts';

await mcl.init(mcl.BN_SNARK1);

const curve = new Curve(mcl, {
  modulus: 0x30644e72e131a029b85045b68181585d97816a916871ca8d3c208c16d87cfd47n,
  fieldBytes: 32,
  isImaginaryFirst: true,
});
const { g1 } = curve;

export const bn254Add: Precompile = {
  gas: () => 150,
  weight: () => 30,
  run: input => g1.add(padded(input, 0, 2 * g1.pointBytes)),
};

export const bn254Multiply: Precompile = {
  gas: () => 6_000,
  weight: () => 400,
  run: input => g1.multiply(padded(input, 0, g1.termBytes)),
};

export const bn254Pairing: Precompile = {
  gas: input => 45_000 + 34_000 * Math.floor(input.length / curve.pairBytes),
  weight: perThousandGas(55),
  run: input => curve.checkPairings(input),
};
