/**
 * Reads a file of JSON documents token by token: a dump can be longer than a string may be, and so can one account in
 * it. A reader is a generator that gets the next token for each `yield`. The only file that imports the parser.
 */
import { createReadStream } from 'node:fs';
import { Writable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { parser, type Token } from 'stream-json/parser.js';
import { isSystemError } from '../../../../cli/module.ts';
import { decodeTextPieces } from '../../../../client/text/decode-text.ts';
import { FaultError } from '../../../../ledger/types/errors.ts';

export type { Token };
export type Reading<T = void> = Generator<void, T, Token>;

/** Reads the value of a member, whose first token is `first`. */
type ReadMember = (name: string, first: Token) => Reading;

/** Reads the rest of an object whose opening brace was the last token. */
export function* eachMember(read: ReadMember): Reading {
  for (let token = yield; token.name === 'keyValue'; token = yield) yield* read(token.value, yield);
}

const isContainer = ({ name }: Token): boolean => name === 'startObject' || name === 'startArray';

/** Passes the name and the token of each value within a value to `visit`, at whatever depth. */
export function* scan(first: Token, visit: (name: string, token: Token) => void = () => {}): Reading {
  let name = '';
  for (let depth = isContainer(first) ? 1 : 0; depth > 0;) {
    const token = yield;
    if (token.name === 'keyValue') name = token.value;
    else if (isContainer(token)) depth++;
    else if (token.name === 'endObject' || token.name === 'endArray') depth--;
    else visit(name, token);
  }
}

/** A string, or a number as it was written; null for any other value. */
export const textOf = (token: Token): string | null =>
  token.name === 'stringValue' || token.name === 'numberValue' ? token.value : null;

/** GoQuorum writes the value of `--incompletes` before a dump that is one object, and advice if that is true. */
const PREFACE = /^(false|If you want to include accounts[^{]*true)\s*(?=\{)/;

async function* withoutPreface(pieces: AsyncIterable<string>): AsyncGenerator<string> {
  let isFirst = true;
  for await (const piece of pieces) {
    yield isFirst ? piece.replace(PREFACE, '') : piece;
    isFirst = false;
  }
}

/** Runs `read` for each document. `onRead` is told how many bytes are read. Throws DUMP_NOT_JSON. */
export async function readDocuments(
  path: string,
  read: (first: Token) => Reading,
  onRead: (bytes: number) => void,
): Promise<void> {
  function* documents(): Reading {
    for (;;) yield* read(yield);
  }
  const reading = documents();
  reading.next();
  const tokens = new Writable({
    objectMode: true,
    write(token: Token, _encoding, done) {
      try {
        reading.next(token);
      } catch (error) {
        return done(error as Error);
      }
      done();
    },
  });
  const source = createReadStream(path);
  source.on('data', () => onRead(source.bytesRead));
  try {
    const tokenizer = parser.asStream({ jsonStreaming: true, streamValues: false });
    await pipeline(source, decodeTextPieces, withoutPreface, tokenizer, tokens);
  } catch (error) {
    if (error instanceof FaultError) throw error;
    if (isSystemError(error)) throw Object.assign(error, { path });
    throw new FaultError({
      code: 'DUMP_NOT_JSON',
      message:
        `${path} is cut off, or is not JSON, within its first ${source.bytesRead} bytes ` +
        `(${(error as Error).message})`,
      hint:
        'see whether it ends with an error of the program; write or copy it again, uncompressed, and without ' +
        'the log: geth dump > FILE, not 2>&1',
    });
  }
}
