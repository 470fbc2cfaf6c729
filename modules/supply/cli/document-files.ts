/**
 * The EPCIS documents of exports that are too large to be read as a whole: several files, or a file with a document or
 * event in each line.
 */
import { createReadStream } from 'node:fs';
import { readBytes } from '../../../cli/module.ts';
import { normaliseUtf8 } from '../../../client/text/decode-text.ts';
import type { Bytes } from '../../../ledger/types/bytes.ts';
import type { Fault } from '../../../ledger/types/errors.ts';
import { TOGETHER_BYTES_MAX, TOGETHER_MAX } from '../capture/capture.ts';
import { type ReadOptions, readDocument } from '../capture/documents/read-document.ts';
import { DOCUMENT_BYTES_MAX, type SplitDocument } from '../client/epcis-document.ts';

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
  options: ReadOptions = {},
): AsyncGenerator<readonly FileDocument[]> {
  let group: FileDocument[] = [];
  let bytes = 0;
  for await (const [source, text] of textsIn(paths)) {
    const parsed = readDocument(text, options);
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

const LINE_FEED = 0x0a;
const isBlank = (line: Bytes): boolean => line.every(byte => byte === 0x20 || byte === 0x09 || byte === 0x0d);

/**
 * Cuts a line off once it is too long for a document. Node's `readline` would read a thousand lines ahead, however long
 * they are, and silently replace bytes that are not UTF-8.
 */
async function* linesOf(chunks: AsyncIterable<Bytes>): AsyncGenerator<Bytes> {
  let parts: Bytes[] = [];
  let length = 0;
  for await (let chunk of chunks) {
    for (let end = chunk.indexOf(LINE_FEED); end >= 0; end = chunk.indexOf(LINE_FEED)) {
      yield Buffer.concat([...parts, chunk.subarray(0, end)]);
      parts = [];
      length = 0;
      chunk = chunk.subarray(end + 1);
    }
    if (length <= DOCUMENT_BYTES_MAX) parts.push(chunk);
    length += chunk.length;
  }
  yield Buffer.concat(parts);
}

async function* textsIn(paths: readonly string[]): AsyncGenerator<readonly [source: string, text: Bytes]> {
  for (const path of paths) {
    if (!hasLines(path)) yield [path, readBytes(path)];
    else {
      let line = 0;
      for await (const bytes of linesOf(createReadStream(path))) {
        line++;
        // A line that was cut off has to be refused, so it must not become shorter, or count as blank.
        const isTooLong = bytes.length > DOCUMENT_BYTES_MAX;
        const text = isTooLong ? bytes : normaliseUtf8(bytes);
        if (isTooLong || !isBlank(text)) yield [`${path}:${line}`, text];
      }
    }
  }
}
