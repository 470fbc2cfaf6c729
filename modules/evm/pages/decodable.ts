/** Marks what an ABI could put into words. The module `sources` replaces it; otherwise `shown` stays. */
import { type Html, type Part, placeholder } from '../../../explorer/module.ts';
import { type Encoded, shortened } from '../client/encoded.ts';

export const decodable = (
  kind: 'evmCall' | 'evmArguments' | 'evmRevert' | 'evmLog',
  encoded: Encoded,
  shown: Part,
): Html => placeholder(kind, JSON.stringify(shortened(encoded)), shown);
