import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import {
  framesOf,
  type Jute,
  juteFrame,
  juteList,
  MalformedError,
} from '../../../../../modules/coordination/gateway/zookeeper/jute.ts';
import { END_OF_MULTI, OPCODES } from '../../../../../modules/coordination/gateway/zookeeper/protocol.ts';
import { decodeConnect, decodeRequest } from '../../../../../modules/coordination/gateway/zookeeper/requests.ts';

const CREATION: Jute = ['/a', Buffer.from('data'), juteList([[31, 'world', 'anyone']]), 0];
const SAMPLES = [
  [1, OPCODES.create, CREATION],
  [2, OPCODES.createTtl, CREATION, 5n],
  [3, OPCODES.multi, [OPCODES.create2, false, -1, CREATION], [OPCODES.check, false, -1, '/a', 0], END_OF_MULTI],
  [4, OPCODES.multiRead, [OPCODES.getData, false, -1, '/a', true], END_OF_MULTI],
  [-8, OPCODES.setWatches2, 7n, Array(5).fill(juteList(['/a', '/b']))],
  [-4, OPCODES.auth, 0, 'digest', Buffer.from('u:p')],
].map(juteFrame);

it('decodes a multi', () => {
  expect(decodeRequest(SAMPLES[2]!.subarray(4))).toMatchObject({
    xid: 3,
    request: {
      op: 'multi',
      steps: [
        { op: 'create2', acl: [{ identity: 'world:anyone' }] },
        { op: 'check', version: 0 },
      ],
    },
  });
});

it('decodes or refuses whatever is made of valid requests', async () => {
  const number = fc.oneof(fc.constantFrom(-1, -2, 0, 2 ** 31 - 1, -(2 ** 31), ...Object.values(OPCODES)), fc.integer());
  const counts = { decoded: 0, refused: 0 };
  await fc.assert(
    fc.property(
      fc.constantFrom(...SAMPLES),
      fc.array(fc.tuple(fc.nat(), number), { maxLength: 3 }),
      fc.nat(20),
      (sample, edits, cut) => {
        const frame = Buffer.from(sample.subarray(4));
        for (const [at, value] of edits) frame.writeInt32BE(value, at % (frame.length - 3));
        for (const decode of [decodeRequest, decodeConnect])
          try {
            decode(frame.subarray(0, cut > 10 ? -cut : undefined));
            counts.decoded++;
          } catch (error) {
            if (!(error instanceof MalformedError)) throw error;
            counts.refused++;
          }
      },
    ),
    { numRuns: 10_000 },
  );
  expect(Math.min(counts.decoded, counts.refused)).toBeGreaterThan(1_000);
});

async function* inChunks(bytes: Buffer, size: number) {
  for (let at = 0; at < bytes.length; at += size) yield bytes.subarray(at, at + size);
}

it.each([1, 3, 7, 1_000])('finds the frames in chunks of %i bytes', async size => {
  expect(await Array.fromAsync(framesOf(inChunks(Buffer.concat(SAMPLES), size)))).toEqual(
    SAMPLES.map(each => each.subarray(4)),
  );
  expect(await Array.fromAsync(framesOf(inChunks(Buffer.from('ruok\n'), size)))).toEqual(['ruok']);
  const tooLong = Buffer.concat([SAMPLES[0]!, Buffer.from('ruok')]);
  await expect(Array.fromAsync(framesOf(inChunks(tooLong, size)))).rejects.toThrow(MalformedError);
});
