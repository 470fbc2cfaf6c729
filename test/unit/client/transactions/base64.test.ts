import { expect, it } from 'vitest';
import { toBase64 } from '../../../../client/transactions/transaction-file.ts';
import { fromBase64 } from '../../../../ledger/module/json.ts';

it('decodes what it has encoded', () => {
  for (let length = 0; length < 8; length++) {
    const bytes = Uint8Array.from({ length }, (_, i) => 255 - i);
    expect(fromBase64(toBase64(bytes))).toEqual(bytes);
  }
});

it.each(['QQ', 'QQ=', 'QR==', 'QQ===', 'QQ==QQ==', 'QQ= =', ' QUJD', 'QUJD\n', '    ', 'QU\r\nJD\r\n', '-_-_', 'QUJé'])(
  'refuses %j, which it would not write',
  text => expect(fromBase64(text)).toBeNull(),
);
