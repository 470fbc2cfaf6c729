import { expect, it } from 'vitest';
import { createVoteRelay, type Delivery } from '../../../../node/agreement/message-sender.ts';
import { IDLE_TIMEOUT_MS_MAX as WAIT } from '../../../../node/network/idle-timeout.ts';

type Step = readonly [atMs: number, delivery: Partial<Delivery>, isGossiped: boolean];

it.each<[string, number, Step[]]>([
  [
    'a small set gossips while a validator is neither connected nor down',
    3,
    [
      [0, {}, false],
      [1, { needsRelay: true }, true],
      [2, {}, false],
    ],
  ],
  [
    'and for a while after a message had to be repeated',
    3,
    [
      [0, { isRepeated: true }, true],
      [1, { isForAll: false }, false],
      [WAIT - 1, {}, true],
      [WAIT, {}, false],
    ],
  ],
  [
    'a large set gossips only for validators that stay away',
    15,
    [
      [0, { needsRelay: true }, false],
      [WAIT - 1, { needsRelay: true, isRepeated: true }, false],
      [WAIT, { needsRelay: true }, true],
      [WAIT + 1, {}, false],
      [WAIT + 2, { needsRelay: true }, false],
    ],
  ],
  ['or for single ones that it answers', 15, [[0, { isForAll: false, recipients: 1, needsRelay: true }, true]]],
])('%s', (_, recipients, steps) => {
  let now = 0;
  const isGossiped = createVoteRelay(() => now);
  for (const [atMs, delivery, expected] of steps) {
    now = atMs;
    expect(isGossiped({ isForAll: true, isRepeated: false, recipients, needsRelay: false, ...delivery })).toBe(
      expected,
    );
  }
});
