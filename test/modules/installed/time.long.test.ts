import { it } from 'vitest';
import { RULES_VERSION_MAX } from '../../../ledger/rules-version.ts';
import { expectBounded, sampleOf, TRIALS } from './timing.ts';

const SEED = 2_027;
const WHOLE_WEIGHT = 250_000;

const byGroup = Map.groupBy(TRIALS, ({ group }) => group);
const samples = sampleOf(({ group, statement }) => `${group} ${statement}`, SEED);

it.each([...byGroup])('each worst case of %s takes about the time of its weight', (group, trials) => {
  expectBounded(trials, 20_000, RULES_VERSION_MAX, SEED);
  // What grows faster than its input shows most with the largest.
  expectBounded(
    samples.filter(each => each.group === group),
    WHOLE_WEIGHT,
    RULES_VERSION_MAX,
    SEED,
  );
});

it('maps and sets take about the time of their weight under version 7, too', () => {
  const trials = TRIALS.filter(({ statement }) =>
    /^(map\.set.*map\.get|new Set|MAP\.delete|SET\.delete)/.test(statement),
  );
  expectBounded(trials, WHOLE_WEIGHT, 7, SEED);
});
