import { appendFileSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { fromUtf8 } from '../../../../ledger/types/bytes.ts';
import { TOGETHER_BYTES_MAX } from '../../../../modules/supply/capture/capture.ts';
import { documentsIn } from '../../../../modules/supply/cli/document-files.ts';
import { LONG } from '../../../support/long.ts';
import { temporaryDirectory } from '../../../support/temporary-directory.ts';

it('reads long lines no faster than they are taken', async () => {
  const path = join(temporaryDirectory(), 'events.jsonl');
  const line = `{"type": "EPCISDocument",${' '.repeat(TOGETHER_BYTES_MAX / 2)}"epcisBody": {"eventList": []}}`;
  writeFileSync(path, `${line}\r\n\n${line}\n${line}\n`);
  const sources: string[] = [];
  for await (const group of documentsIn([path], async source => expect.fail(source))) {
    // A reader that runs ahead has seen the end of the file by then.
    if (sources.length === 0) await sleep(500).then(() => appendFileSync(path, line));
    sources.push(...group.map(each => each.source));
  }
  expect(sources).toEqual([1, 3, 4, 5].map(number => `${path}:${number}`));
});

const EVENT = '{"type": "ObjectEvent", "x:farm": "Müller"}';

async function readLines(path: string): Promise<readonly string[]> {
  const read: string[] = [];
  for await (const group of documentsIn([path], async (_source, { code }) => void read.push(code)))
    read.push(...group.map(({ document }) => fromUtf8(document.events[0]!.json)!));
  return read;
}

it('refuses a line in another encoding instead of replacing its letters', async () => {
  const path = join(temporaryDirectory(), 'events.jsonl');
  writeFileSync(path, `\ufeff${EVENT}\n`);
  appendFileSync(path, EVENT, 'latin1');
  expect(await readLines(path)).toEqual(['BAD_JSON', EVENT]);
});

it('refuses a line that is longer than any string, and goes on', LONG, async () => {
  const path = join(temporaryDirectory(), 'events.jsonl');
  writeFileSync(path, EVENT);
  truncateSync(path, 2 ** 29);
  appendFileSync(path, `\n${EVENT}`);
  expect(await readLines(path)).toEqual(['BAD_JSON', EVENT]);
});
