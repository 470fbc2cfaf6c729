import { expect, it } from 'vitest';
import { decodeTrusted } from '../../../ledger/types/codec.ts';
import { openDatabase } from '../../../modules/collections/api/database.ts';
import { namedSession } from '../../../modules/collections/client/once.ts';
import { insert, remove } from '../../../modules/collections/replication/store.ts';
import { version as codec } from '../../../modules/collections/rules/version.ts';
import { serviceStore } from '../../../node/rpc/services.ts';
import { temporaryDirectory } from '../../support/temporary-directory.ts';
import { alice, member } from '../../unit/ledger/fixtures.ts';
import { bidOf } from './rules/versions.ts';

it('gives a store of format 1 the marks that it would have written itself, and removes them with their versions', async context => {
  const store = serviceStore(temporaryDirectory());
  const bids = Array.from({ length: 600 }, (_, time) =>
    bidOf(alice, 'value', { time, session: namedSession(`write-${time}`, new Uint8Array(8)) }),
  );
  const first = await openDatabase(store);
  await first.commit(draft => {
    for (const { id, version, body } of bids)
      insert(draft, { id, version: decodeTrusted(codec, version), body, payer: member('org0') }, 0, 2 ** 30);
  });
  const marks = await first.list('o', null, 1_000);
  expect(marks).toHaveLength(bids.length);
  await first.commit(draft => {
    for (const [path] of marks) draft.set(path, null);
    draft.set('mformat', Uint8Array.of(1));
  });
  await first.close();

  const migrated = await openDatabase(store);
  context.onTestFinished(() => migrated.close());
  expect(await migrated.list('o', null, 1_000)).toEqual(marks);
  await migrated.commit(draft => {
    for (const { id } of bids) remove(draft, 'bids', id);
  });
  expect(await migrated.list('o', null, 1)).toEqual([]);
});
