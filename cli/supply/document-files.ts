/**
 * The EPCIS documents of exports that are too large to be read as a whole: several files, or a file with a document or
 * event in each line.
 */
import { createReadStream } from 'node:fs';
import { parseDocument } from '../../client/epcis.ts';
import type { SplitDocument } from '../../ledger/modules/supply/epcis/document.ts';
import { normaliseUtf8 } from '../../ledger/types/byte-order-mark.ts';
import { type Bytes, utf8 } from '../../ledger/types/bytes.ts';
import type { Fault } from '../../ledger/types/errors.ts';
import { readTextBytes } from '../input-files.ts';
import { TOGETHER_BYTES_MAX, TOGETHER_MAX } from './capture.ts';

export interface FileDocument {
  /** The file, and the line if it has one for each document. */
  readonly source: string;
  readonly document: SplitDocument;
}

/** Whether a file has a document or event in each line. */
export const hasLines = (path: string): boolean => /\.(jsonl|ndjson)$/i.test(path);

/** Reads the documents that can be captured together, group by group. Leaves out those that cannot be read. */
export async function* documentsIn(
  paths: readonly string[],
  onUnreadable: (source: string, fault: Fault) => Promise<void>,
): AsyncGenerator<readonly FileDocument[]> {
  let group: FileDocument[] = [];
  let bytes = 0;
  for await (const [source, text] of textsIn(paths)) {
    const parsed = parseDocument(text);
    if (!parsed.ok) {
      await onUnreadable(source, parsed.error);
      continue;
    }
    if (group.length === TOGETHER_MAX || (group.length > 0 && bytes + text.length > TOGETHER_BYTES_MAX)) {
      yield group;
      group = [];
      bytes = 0;
    }
    group.push({ source, document: parsed.value });
    bytes += text.length;
  }
  if (group.length > 0) yield group;
}

/** Node's `readline` would read a thousand lines ahead, however long they are. */
async function* linesOf(chunks: AsyncIterable<string>): AsyncGenerator<string> {
  let unfinished = '';
  for await (const chunk of chunks) {
    const lines = chunk.split('\n');
    lines[0] = unfinished + lines[0];
    unfinished = lines.pop()!;
    yield* lines;
  }
  yield unfinished;
}

async function* textsIn(paths: readonly string[]): AsyncGenerator<readonly [source: string, text: Bytes]> {
  for (const path of paths) {
    if (!hasLines(path)) yield [path, readTextBytes(path)];
    else {
      let line = 0;
      for await (const text of linesOf(createReadStream(path, 'utf8'))) {
        line++;
        if (text.trim() !== '') yield [`${path}:${line}`, normaliseUtf8(utf8(text))];
      }
    }
  }
}
