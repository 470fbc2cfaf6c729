import { afterAll, beforeAll, describe, it } from 'vitest';
import { type CatchUpScenario, startCatchUp } from './catch-up.ts';
import { SYNC_ATTACKS } from './sync-attacks.ts';

/** Defines a test for each attack, on a node that restarts `blocksBehind` the others. */
export function describeSyncAttacks(chainId: string, blocksBehind: number, attacks: readonly string[]): void {
  let scenario: CatchUpScenario;
  beforeAll(async () => {
    scenario = await startCatchUp(chainId, blocksBehind);
  });
  afterAll(() => scenario?.close());

  describe('a node that is far behind catches up although its first peer', () => {
    it.each(attacks)('%s', attack => scenario.run(SYNC_ATTACKS[attack]!));
  });
}
