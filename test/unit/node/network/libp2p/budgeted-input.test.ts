import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { budgetInput, INPUT_PIECE_BYTES } from '../../../../../node/network/libp2p/budgeted-input.ts';

const action = fc.oneof(fc.constantFrom('pause', 'resume', 'step'), fc.integer({ min: 1, max: 4 * INPUT_PIECE_BYTES }));

it('delivers all input in order and in pieces, only in steps, whenever the library pauses and resumes', async () => {
  await fc.assert(
    fc.property(fc.array(action, { size: 'medium' }), actions => {
      const [sent, received, steps]: [Uint8Array[], Uint8Array[], (() => void)[]] = [[], [], []];
      let [isReading, stepsRun] = [true, 0];
      const socket = {
        readStatus: 'readable',
        onData: (piece: Uint8Array) => received.push(piece),
        sendPause: () => (isReading = false),
        sendResume: () => (isReading = true),
      };
      budgetInput(socket, () => step => steps.push(step));
      for (const each of [...actions, 'resume', 'step', 'step', 'step', 'step']) {
        if (typeof each === 'number') {
          if (!isReading) continue;
          sent.push(Buffer.alloc(each, `${sent.length} abc`));
          socket.onData(sent.at(-1)!);
        } else if (each === 'step') {
          if (stepsRun < steps.length) steps[stepsRun++]!();
        } else {
          socket.readStatus = each === 'pause' ? 'paused' : 'readable';
          socket[each === 'pause' ? 'sendPause' : 'sendResume']();
        }
        expect(isReading && socket.readStatus === 'paused').toBe(false);
      }
      expect([isReading, received.length]).toEqual([true, stepsRun]);
      expect(received.every(each => each.length <= INPUT_PIECE_BYTES)).toBe(true);
      expect(Buffer.concat(received).equals(Buffer.concat(sent))).toBe(true);
    }),
  );
});
