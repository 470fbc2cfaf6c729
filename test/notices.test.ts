import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { librariesIn, licensesOf } from '../scripts/notices/notices.ts';
import { temporaryDirectory } from './support/temporary-directory.ts';

function noticesOf(license: string, files: Readonly<Record<string, string>> = {}): string {
  const folder = temporaryDirectory();
  const manifest = JSON.stringify({ name: 'some', version: '1.0.0', license });
  for (const [name, text] of Object.entries({ 'package.json': manifest, ...files }))
    writeFileSync(join(folder, name), text);
  return licensesOf(librariesIn([folder]));
}

it('fails for a library without a licence text, unless that of this project applies', () => {
  expect(noticesOf('MIT', { LICENSE: 'Its text' })).toContain('some 1.0.0 (MIT)\n\nIts text');
  expect(noticesOf('Apache-2.0 OR MIT')).toContain('some 1.0.0');
  for (const license of ['MIT', 'Apache-2.0 AND MIT'])
    expect(() => noticesOf(license)).toThrow(/^NOTICE_MISSING: .*notices\/some\.txt/);
});

it.each(['some.node', 'some.wasm', 'some-wasm.js'])('fails for a binary %s whose parts are not listed', name => {
  expect(() => noticesOf('MIT', { LICENSE: 'Its text', [name]: '' })).toThrow(/^NOTICE_MISSING: .*binaries/);
});

it('fails for a library under MPL-2.0 that does not say where its sources are', () => {
  expect(() => noticesOf('MPL-2.0', { LICENSE: 'Its text' })).toThrow(/^NOTICE_MISSING: .*sources/);
});
