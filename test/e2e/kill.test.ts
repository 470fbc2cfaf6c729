import { it } from 'vitest';
import { killRounds } from './kill.ts';

it('kill -9 of the leader, then of another node, neither loses, repeats nor changes a transaction', async context => {
  await killRounds(context, 1, { verificationWorkers: 1 });
});
