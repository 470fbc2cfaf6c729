/** Runs docs/any-language.md with the generators that it names, and lints the document that it fetches. */

import { once } from 'node:events';
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { runCommand } from '../../../e2e/command-line.ts';
import { installed, sh } from '../../../support/outside-programs.ts';
import { temporaryDirectory } from '../../../support/temporary-directory.ts';

const ROOT = join(import.meta.dirname, '../../../..');
const page = readFileSync(join(ROOT, 'docs/any-language.md'), 'utf8');
const blocksIn = (language: string) =>
  [...page.matchAll(new RegExp(`^\`\`\`${language}\\n(.*?)^\`\`\`$`, 'gms'))].map(([, code]) => code).join('');

/** The network gets free ports, because other tests run at the same time. No gateway outlives a failure. */
const PRELUDE = `trap 'kill $(jobs -p) 2>/dev/null || true' EXIT
quorate() {
  if [ "$1 $2" = 'network create' ]; then
    command quorate "$@" --base-port 0 > created.txt
    export QUORATE_RPC=$(grep -om1 'http://127.0.0.1:[0-9]*' created.txt)
  elif [ "$1" = gateway ]; then exec quorate "$@"
  else command quorate "$@"
  fi
}
`;

async function freePort() {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as { port: number };
  await once(server.close(), 'close');
  return String(port);
}

it('generated clients in Python and Go pay, call a contract, get an event and fetch a proof', async () => {
  const cwd = temporaryDirectory();
  onTestFinished(async () => void (await runCommand(['network', 'down', join(cwd, 'net')])));
  const bin = join(cwd, '.bin');
  mkdirSync(bin);
  writeFileSync(join(bin, 'quorate'), `#!/bin/sh\nexec "${process.execPath}" "${ROOT}/cli/quorate.js" "$@"\n`, {
    mode: 0o755,
  });
  mkdirSync(join(cwd, 'node_modules'));
  symlinkSync(join(ROOT, 'node_modules/solc'), join(cwd, 'node_modules/solc'));
  for (const [file, language] of Object.entries({ 'Counter.sol': 'solidity', 'shop.py': 'python', 'shop.go': 'go' }))
    writeFileSync(join(cwd, file), blocksIn(language));

  const script = PRELUDE + blocksIn('sh').replaceAll('7600', await freePort());
  const printed = await sh(script, cwd, { PATH: `${bin}:${process.env.PATH}` });
  expect(printed).toContain('{"key":"invoice-4711","status":"succeeded"');
  const fromPrograms = printed.slice(printed.indexOf('paid in block'));
  expect(fromPrograms.match(/(paid in block(?= \d+$)|^the count is .*|^event: .*|^valid$|[\d.]+ QRT$)/gm)).toEqual([
    ...['paid in block', 'the count is 5', 'event: tokens.transferred 1000', 'valid', '10.00 QRT'],
    ...['paid in block', 'the count is 12', 'event: tokens.transferred 2000', 'valid', '20.00 QRT'],
  ]);

  const linter = await installed('redocly-2.101', 'echo {} > package.json; npm install @redocly/cli@2.101.1');
  const offline = { REDOCLY_TELEMETRY: 'off', REDOCLY_SUPPRESS_UPDATE_NOTICE: 'true' };
  const report = await sh(`${linter}/node_modules/.bin/redocly lint openapi.json --format json`, cwd, offline);
  expect(JSON.parse(report)).toMatchObject({ totals: { errors: 0, warnings: 0, ignored: 0 } });
});
