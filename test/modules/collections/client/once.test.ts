import { expect, it } from 'vitest';
import { findNamed, namedSession } from '../../../../modules/collections/client/once.ts';
import type { VersionInfo } from '../../../../modules/collections/client/versions.ts';
import { alice } from '../../../unit/ledger/fixtures.ts';

it('finds a named write however many versions have followed it', async () => {
  const named = (name: string) =>
    ({ author: alice.address, signed: { header: { session: namedSession(name, new Uint8Array(8)) } } }) as VersionInfo;
  const first = named('first');
  async function* history(): AsyncGenerator<VersionInfo> {
    for (let later = 0; later < 5_000; later++) yield named(`write-${later}`);
    yield first;
  }
  expect(await findNamed(history(), alice.address, 'first')).toBe(first);
});
