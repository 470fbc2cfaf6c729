import { expect, it } from 'vitest';
import { utf8 } from '../../../../ledger/types/bytes.ts';
import { BUCKET, textKey } from '../../../../node/storage/database-keys.ts';
import { scratchAllocator } from '../../../../node/storage/scratch.ts';

it.each(['', 'a', 'é', 'clé', 'éa', '📦', 'k'.repeat(600)])(
  'the key of a text is its bucket and its UTF-8: %#',
  text => {
    const expected = Uint8Array.of(BUCKET.state, ...utf8(text));
    expect(textKey(BUCKET.state, text)).toEqual(expected);
    expect(textKey(BUCKET.state, text, scratchAllocator())).toEqual(expected);
  },
);
