import { expect, it, vi } from 'vitest';
import { encode } from '../../../ledger/types/codec.ts';
import { withGroups } from '../../../modules/collections/api/grouping.ts';
import { question } from '../../../modules/collections/replication/messages.ts';

/** A peer that answers with what it was asked. */
function scene(knowsCurrents = true) {
  const asked = [];
  const ask = withGroups(
    async effect => {
      // A request may have 4 KiB.
      expect(encode(question, effect.question).length).toBeLessThan(4_000);
      asked.push(effect);
      const { keys, key, ids } = effect.question;
      return keys ?? [key ?? ids];
    },
    () => knowsCurrents,
  );
  return { asked, ask: (question, more = {}) => ask({ type: 'ask', peer: 'one', question, ...more }) };
}

const keys = Array.from({ length: 50 }, (_, i) => `${i}`.padEnd(200, 'k'));
const ids = Array.from({ length: 250 }, (_, i) => `${i}`.padStart(64, '0'));
const collection = 'prices';

it.each([
  [true, 5],
  [false, 50],
])('each reader gets the answer for its own key; with groups: %s', async (knowsCurrents, requests) => {
  const { asked, ask } = scene(knowsCurrents);
  const answers = await Promise.all(keys.map(key => ask({ type: 'current', collection, key })));
  expect(answers).toEqual(keys.map(key => [key]));
  expect(asked).toHaveLength(requests);
});

it('joins offers up to a number and a size, but not those for other peers or collections', async () => {
  const { asked, ask } = scene();
  const offer = (id, more = {}, name = collection) => ask({ type: 'offer', collection: name, ids: [id] }, more);
  const answers = await Promise.all(ids.map(id => offer(id, { bytes: 10 })));
  expect(answers.filter(([held], i) => !held.includes(ids[i]))).toEqual([]);
  expect(asked.splice(0).map(({ bytes }) => bytes)).toEqual([10, 10, 1_000, 1_000, 480]);
  await Promise.all(
    ids
      .slice(0, 4)
      .flatMap(id => [offer(id, { bytes: 200_000 }), offer(id, { peer: id }), offer(id, {}, `c${id.at(-1)}`)]),
  );
  expect(asked).toHaveLength(12);
});

it('gives up the questions that have waited behind a silent peer', async ({ onTestFinished }) => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const silent = vi.fn(() => new Promise(resolve => setTimeout(resolve, 5_001, [])));
  const ask = withGroups(silent, () => true);
  const answers = Promise.all(keys.map(key => ask({ peer: 'one', question: { type: 'current', collection, key } })));
  await vi.advanceTimersByTimeAsync(5_001);
  expect(await answers).toEqual(keys.map(() => []));
  expect(silent).toHaveBeenCalledTimes(2);
});
