import { IncomingMessage } from 'node:http';
import { Socket } from 'node:net';
import { setImmediate as nextTurn } from 'node:timers/promises';
import * as fc from 'fast-check';
import { expect, test, vi } from 'vitest';
import { readBody } from '../../../../server/http/request-body.ts';

const BYTES_MAX = 30;

test('a body is its chunks joined, or too large, with or without an announced length', async () => {
  await fc.assert(
    fc.property(fc.array(fc.uint8Array({ minLength: 1 })), fc.boolean(), async (chunks, isAnnounced) => {
      const whole = Buffer.concat(chunks);
      const request = new IncomingMessage(new Socket());
      if (isAnnounced) request.headers['content-length'] = String(whole.length);
      const done = vi.fn();
      readBody(request, BYTES_MAX, done);
      for (const chunk of [...chunks, null]) request.push(chunk);
      await nextTurn();
      const outcome = whole.length > BYTES_MAX ? [expect.objectContaining({ statusCode: 413 })] : [null, whole];
      expect(done.mock.calls).toEqual([outcome]);
    }),
    { numRuns: 1_000 },
  );
});
