import { appendFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { TOGETHER_BYTES_MAX } from '../../../cli/supply/capture.ts';
import { documentsIn } from '../../../cli/supply/document-files.ts';
import { temporaryDirectory } from '../../temporary-directory.ts';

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
