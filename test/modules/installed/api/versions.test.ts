/** The work for a module does not grow with its versions. */

import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { expect, it } from 'vitest';
import { sha256Hex } from '#crypto';
import { MODULES } from '../../../../app/rules.ts';
import type { AskNode } from '../../../../client/module-tables.ts';
import { fetchEventFilter } from '../../../../gateways/follower/filter.ts';
import type { Gateway } from '../../../../gateways/http/module.ts';
import { Payloads } from '../../../../gateways/http/transactions/payload.ts';
import { activeModules } from '../../../../ledger/system/validators/module-change.ts';
import { encode } from '../../../../ledger/types/codec.ts';
import { ok } from '../../../../ledger/types/errors.ts';
import type { Hash } from '../../../../ledger/types/ids.ts';
import { startInstallations } from '../../../../modules/installed/api/installations.ts';
import { bundleFile } from '../../../../modules/installed/bundle/folder.ts';
import { translator } from '../../../../modules/installed/http/operations.ts';
import type { ServicePorts } from '../../../../node/module.ts';
import { LINUX } from '../../../support/needs.ts';
import { temporaryDirectory } from '../../../support/temporary-directory.ts';

const home = temporaryDirectory();

it('reads a bundle again only when its file has changed', LINUX, () => {
  const bytesRead = (): number => Number(/^rchar: (\d+)/.exec(readFileSync('/proc/thread-self/io', 'utf8'))![1]);
  const bundle = Buffer.alloc(100_000, 'a');
  const hash = sha256Hex(bundle);
  const file = bundleFile(home, hash);
  const { has } = startInstallations({ home } as ServicePorts);
  expect(has(hash)).toBe(false);
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, bundle);
  expect(has(hash)).toBe(true);
  const before = bytesRead();
  expect(has(hash)).toBe(true);
  expect(bytesRead() - before).toBeLessThan(bundle.length);
  writeFileSync(file, 'changed');
  expect(has(hash)).toBe(false);
  writeFileSync(file, bundle);
  expect(has(hash)).toBe(true);
  rmSync(file);
  expect(has(hash)).toBe(false);
});

it('asks for earlier versions only if a filter needs them, and for each bundle once', async () => {
  const versions = ['aa', 'bb', 'cc'].map(digits => ({ name: 'shop', hash: digits.repeat(32) as Hash, from: 1 }));
  const active = versions.at(-1)!;
  const declaredBy = (hash: string) => ({
    events: { [`shop.${hash.slice(0, 2)}`]: {} },
    operations: [{ kind: 'shop.open', payload: { type: 'struct', fields: {} } }],
  });
  const calls: string[] = [];
  const ask = (async (method: string, { hash }: { hash: string }) => {
    calls.push(method);
    if (method === 'state_get') return ok({ value: encode(activeModules.codec, [active]).toBase64() });
    if (method === 'module_getBundle') return ok({ declarations: declaredBy(hash) });
    return ok({ active, versions, scheduled: null, declarations: declaredBy(active.hash) });
  }) as AskNode;
  const gateway = { ledger: { ask }, payloads: new Payloads([]) } as Gateway;
  const send = () => translator.begin(gateway, [])('shop.open', {}, '');
  const filter = async (kind: string) => (await fetchEventFilter(ask, { kinds: [kind] }, MODULES)).ok;

  await send();
  await send();
  expect(await filter('shop.cc')).toBe(true);
  expect(calls.splice(0)).toEqual(['state_get', 'module_getBundle', 'state_get', 'state_get']);
  expect([await filter('shop.aa'), await filter('shop.dd')]).toEqual([true, false]);
  expect(calls.filter(method => method === 'module_getBundle')).toHaveLength(2);
});
