import { expect, it } from 'vitest';
import { BUCKET } from '../../../../node/storage/level/database-keys.ts';
import { openLevel } from '../../../../node/storage/level/level.ts';
import { temporaryDirectory } from '../../../support/temporary-directory.ts';

it('lets other work overtake a burst of pages, which still show the database as it was', async () => {
  const level = await openLevel(temporaryDirectory());
  const [event, state] = [Uint8Array.of(BUCKET.run), Uint8Array.of(BUCKET.state)];
  let done = 0;
  const pages = Array.from({ length: 2_000 }, () => level.page(event, null, 1).finally(() => done++));
  await level.page(state, null, 1);
  const doneBefore = done;
  await level.write(batch => batch.put(event, event));
  await level.close();
  expect((await Promise.all(pages)).flat()).toEqual([]);
  expect(doneBefore).toBeLessThan(pages.length / 2);
});
