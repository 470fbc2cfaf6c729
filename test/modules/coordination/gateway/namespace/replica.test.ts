import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { EMPTY } from '../../../../../ledger/types/bytes.ts';
import { type Logged, Replica } from '../../../../../modules/coordination/gateway/namespace/replica.ts';
import { compact } from '../../../../../modules/coordination/rules/compact.ts';
import { revoke } from '../../../../../modules/coordination/rules/leases.ts';
import type { KeyRecord } from '../../../../../modules/coordination/rules/records.ts';
import { log, type Scope } from '../../../../../modules/coordination/rules/state.ts';
import { viewOf } from '../../../../../modules/coordination/rules/store.ts';
import { alice, op } from '../../../../unit/ledger/fixtures.ts';
import { del, granting, id, namespace, put, start, writing } from '../../rules/ledger.ts';

it('shows the keys of the ledger at each revision, however its pages and the sweeps fall', async () => {
  let reloads = 0;
  const moves = fc.array(fc.tuple(fc.nat(9), fc.nat(4)), { minLength: 60, maxLength: 60 });
  await fc.assert(
    fc.property(moves, all => {
      const ledger = start();
      const expected = new Map<number, KeyRecord[]>([[1, []]]);
      let [replica, isLoaded] = [new Replica(), false];
      function fetchPage(size: number): void {
        const head = ledger.head();
        if (!replica.canContinue(head)) [replica, isLoaded, reloads] = [new Replica(), false, reloads + 1];
        const entries: Logged[] = [];
        for (let position = replica.received + 1; position <= head.position && entries.length < size; position++) {
          const entry = log.get(ledger.state.tree, namespace, position);
          if (entry !== null) entries.push({ ...entry, position, earlier: null });
        }
        replica.add(entries, head);
        isLoaded ||= replica.received === head.position;
        for (let revision = Math.max(1, head.oldest); isLoaded && revision <= replica.head.revision; revision++)
          expect(replica.at(revision).between(EMPTY, null)).toEqual(expected.get(revision));
      }
      for (const [move, number] of all) {
        if (move >= 7) {
          fetchPage(1 + 2 * number);
          continue;
        }
        ledger.wait(20_000);
        const operation = [
          writing(put(`k${number}`, 'a'), put(`l${number}`, 'b')),
          writing(put(`k${number}`, 'c', 1)),
          writing(del(`k${number}`, 'l2')),
          writing(del(`l${number}`)),
          granting(1),
          op(revoke, { namespace, id: id(1), keeper: null }),
          op(compact, { namespace, revision: Math.max(0, ledger.head().revision - number) }),
        ][move]!;
        ledger.send(alice, operation);
        expected.set(
          ledger.head().revision,
          viewOf({ state: ledger.state.tree, namespace } as unknown as Scope).between(EMPTY, null),
        );
      }
      fetchPage(Number.POSITIVE_INFINITY);
      expect(replica.head).toEqual(ledger.head());
    }),
    { numRuns: 30 },
  );
  expect(reloads).toBeGreaterThan(0);
});
