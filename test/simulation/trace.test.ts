import { expect, it } from 'vitest';
import { hidesPrepared } from './faulty-engines.ts';
import { observe, traceSeed } from './trace.ts';
import { runTrial } from './trial.ts';

const NO_FAULTS = { only: new Set<string>() };

it('shows who sends what to whom, and what that changes', () => {
  const { lines, violation } = traceSeed('raft', 1, NO_FAULTS);
  expect(violation).toBeNull();
  const first = lines.findIndex(each => each.includes('block 1a'));
  expect(lines.slice(first, first + 7)).toEqual([
    '  8789  <--<--o-->    block 1a',
    '  8789  <--<--o-->    append term 1, height 0, block genesis, entries 1a',
    '  8804  |  o-->  |    ack term 1, height 1, block 1a',
    '  8805  o----->  |    ack term 1, height 1, block 1a',
    '  8813  |  |  *  |    1a is final',
    '  8813  <--<--o-->    decision term 1, height 1, block 1a, 2 signatures',
    '  8823  *  *  |  *    1a is final',
  ]);
});

it('shows faults, nodes that are down, and messages that do not arrive', () => {
  const crash = traceSeed('raft', 1, { only: new Set(['crash@15173:2']) }).lines;
  const crashed = crash.indexOf(' 15173  |  |     |    fault crash@15173:2');
  expect(crash[crashed + 1]).toBe(' 15173  |  |  *  |    down');
  const partition = traceSeed('raft', 5, { only: new Set(['partition']) }).lines;
  expect(partition).toContain(' 18980  o--x--x-->    block 4a');
});

it.each(['pbft', 'raft', 'paxos', 'pow'])('%s: watching a run does not change it', engine => {
  const lines: string[] = [];
  const watched = runTrial(engine, 3, { watch: world => observe(world, lines) });
  expect(watched.digest).toBe(runTrial(engine, 3).digest);
  expect(lines.length).toBeGreaterThan(100);
});

it('ends with the event that violates an invariant, and names blocks as the diagram does', () => {
  const { lines, violation } = traceSeed('pbft', 76, { injectBug: hidesPrepared });
  expect(lines.at(-1)).toMatch(/ decided, 1b is final$/);
  expect(violation).toBe('two blocks at height 1: 1a and 1b');
});

it.each([
  ['raft', 1, 'crash@15173:2', / 15998 {2}\* {2}\| {2}\| {2}\| {4}leader$/],
  ['paxos', 2, 'none', / nack round 1, promised 1$/],
  ['pbft', 89, 'liar,equivocation', / proposal height 3, view 0, block 3b$/],
  ['pow', 10, 'none', / follows 9b$/],
])('%s: seed %i with %s still shows what docs/teaching.md says', (engine, seed, faults, expected) => {
  const { lines } = traceSeed(engine, seed, { only: new Set(faults.split(',')) });
  expect(lines.some(each => expected.test(each))).toBe(true);
});
