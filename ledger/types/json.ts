/**
 * A strict JSON parser (RFC 8259). Where the RFC leaves a choice, it is stricter, so that a text has only one meaning:
 * it refuses duplicate names, lone surrogates and deep nesting, and keeps numbers as the decimal text that was written.
 * Objects are returned as maps, so that no name can reach a prototype.
 */
import { type Bytes, fromUtf8 } from './bytes.ts';
import { err, ok, type Result } from './errors.ts';

/** A number as it was written, such as `12.50` or `1e3`. */
export interface JsonNumber {
  readonly decimal: string;
}

export type JsonObject = ReadonlyMap<string, Json>;
export type JsonArray = readonly Json[];
export type Json = null | boolean | string | JsonNumber | JsonArray | JsonObject;

/**
 * Why a text was refused, and at which UTF-16 offset. Receipts contain the reason, so its wording is part of the
 * protocol.
 */
export interface JsonError {
  readonly code: 'BAD_JSON';
  readonly reason: string;
  readonly offset: number;
}

export const JSON_DEPTH_MAX = 32;
/** No measured value needs longer numbers, and arithmetic on unbounded ones could take unbounded time. */
const NUMBER_LENGTH_MAX = 64;
/** V8 hashes a longer text by its length alone, so such names take quadratic time as keys of a map or an object. */
export const HASHED_LENGTH_MAX = 16_383;
/** Of longer names in one text. More than fit into a transaction, so that this is no rule of the ledger. */
const LONG_NAMES_MAX = 64;

export const isJsonObject = (value: unknown): value is JsonObject => value instanceof Map;
export const isJsonArray = (value: Json | undefined): value is JsonArray => Array.isArray(value);
export const isJsonNumber = (value: Json | undefined): value is JsonNumber =>
  typeof value === 'object' && value !== null && 'decimal' in value;

/** Thrown inside the parser and caught by {@link parseJson}. Never catch it elsewhere. */
class JsonFailure extends Error {}

const ESCAPES: ReadonlyMap<string, string> = new Map(
  Object.entries({ '"': '"', '\\': '\\', '/': '/', b: '\b', f: '\f', n: '\n', r: '\r', t: '\t' }),
);
const LITERALS: readonly (readonly [string, boolean | null])[] = [
  ['true', true],
  ['false', false],
  ['null', null],
];
const NUMBER = /-?(?:0|[1-9][0-9]*)(?:\.[0-9]+)?(?:[eE][+-]?[0-9]+)?/y;
/** Characters of a string that stand for themselves. Unlike the other controls, RFC 8259 allows DEL and those of C1. */
const PLAIN = /[\x20\x21\x23-\x5b\x5d-\uffff]*/y;
const HEX4 = /[0-9a-fA-F]{4}/y;
const QUOTE = 0x22;
const BACKSLASH = 0x5c;

/** Returns whether a character code is white space in JSON. */
export const isSpace = (code: number): boolean => code === 0x20 || code === 0x0a || code === 0x0d || code === 0x09;

class Parser {
  private readonly text: string;
  private longNames = 0;
  offset = 0;

  constructor(text: string) {
    this.text = text;
  }

  fail(reason: string): never {
    throw new JsonFailure(reason);
  }

  document(): Json {
    const value = this.value(0);
    this.space();
    return this.offset < this.text.length ? this.fail('text left over') : value;
  }

  private space(): void {
    while (this.offset < this.text.length && isSpace(this.text.charCodeAt(this.offset))) this.offset++;
  }

  private match(pattern: RegExp): string | null {
    pattern.lastIndex = this.offset;
    const matched = pattern.exec(this.text)?.[0] ?? null;
    if (matched !== null) this.offset += matched.length;
    return matched;
  }

  /** Skips white space. If `character` is next, consumes it and returns true. */
  private consumes(character: string): boolean {
    this.space();
    if (this.text[this.offset] !== character) return false;
    this.offset++;
    return true;
  }

  private expect(character: string): void {
    if (!this.consumes(character)) this.fail(`expected ${character}`);
  }

  private value(depth: number): Json {
    if (depth > JSON_DEPTH_MAX) this.fail(`deeper than ${JSON_DEPTH_MAX}`);
    if (this.consumes('{')) return this.object(depth);
    if (this.consumes('[')) return this.array(depth);
    if (this.consumes('"')) return this.string();
    for (const [word, value] of LITERALS) {
      if (!this.text.startsWith(word, this.offset)) continue;
      this.offset += word.length;
      return value;
    }
    const decimal = this.match(NUMBER) ?? this.fail('expected a value');
    return decimal.length > NUMBER_LENGTH_MAX ? this.fail('number too long') : { decimal };
  }

  private object(depth: number): JsonObject {
    const members = new Map<string, Json>();
    if (this.consumes('}')) return members;
    do {
      this.expect('"');
      const name = this.string();
      if (name.length > HASHED_LENGTH_MAX && ++this.longNames > LONG_NAMES_MAX)
        this.fail(`more than ${LONG_NAMES_MAX} names longer than ${HASHED_LENGTH_MAX} characters`);
      if (members.has(name)) this.fail(`name ${name.slice(0, 80)} stands twice`);
      this.expect(':');
      members.set(name, this.value(depth + 1));
    } while (this.consumes(','));
    this.expect('}');
    return members;
  }

  private array(depth: number): JsonArray {
    const items: Json[] = [];
    if (this.consumes(']')) return items;
    do items.push(this.value(depth + 1));
    while (this.consumes(','));
    this.expect(']');
    return items;
  }

  /** Parses the rest of a string after its opening quote. */
  private string(): string {
    const start = this.offset;
    PLAIN.lastIndex = start;
    // Unlike `exec`, this allocates nothing.
    if (PLAIN.test(this.text)) this.offset = PLAIN.lastIndex;
    const isPlain = this.text.charCodeAt(this.offset) === QUOTE;
    this.skipString();
    // To append each of millions of escapes would take seconds.
    const value: string = isPlain
      ? this.text.slice(start, this.offset - 1)
      : JSON.parse(this.text.slice(start - 1, this.offset));
    return value.isWellFormed() ? value : this.fail('lone surrogate');
  }

  /** Checks the rest of a string, and moves past its closing quote. */
  private skipString(): void {
    for (;;) {
      const code = this.text.charCodeAt(this.offset++);
      if (code === QUOTE) return;
      if (code === BACKSLASH) this.skipEscape();
      else if (!(code >= 0x20)) this.fail('string with a control character or without an end');
    }
  }

  private skipEscape(): void {
    const letter = this.text[this.offset++] ?? '';
    if (ESCAPES.has(letter)) return;
    if (letter !== 'u') this.fail('unknown escape');
    HEX4.lastIndex = this.offset;
    if (!HEX4.test(this.text)) this.fail('bad \\u escape');
    this.offset += 4;
  }
}

/** Parses all of `bytes`: at most `bytesMax` bytes of UTF-8. Never throws, whatever the input. */
export function parseJson(bytes: Bytes, bytesMax: number): Result<Json, JsonError> {
  if (bytes.length > bytesMax) return err({ code: 'BAD_JSON', reason: `longer than ${bytesMax} bytes`, offset: 0 });
  const text = fromUtf8(bytes);
  if (text === null) return err({ code: 'BAD_JSON', reason: 'not UTF-8', offset: 0 });
  const parser = new Parser(text);
  try {
    return ok(parser.document());
  } catch (error) {
    if (!(error instanceof JsonFailure)) throw error;
    return err({ code: 'BAD_JSON', reason: error.message, offset: parser.offset });
  }
}

/** Describes why `bytes` were refused to whoever corrects the file: with the line, from 1, instead of the offset. */
export function jsonErrorText({ reason, offset }: JsonError, bytes: Bytes): string {
  const before = offset === 0 ? undefined : fromUtf8(bytes)?.slice(0, offset);
  if (before === undefined) return reason;
  // A list of the lines can take many times the memory of the text.
  let line = 1;
  for (let at = before.indexOf('\n'); at >= 0; at = before.indexOf('\n', at + 1)) line++;
  return `${reason} in line ${line}, column ${before.length - before.lastIndexOf('\n')}`;
}

/** The escape of each character up to the last control character, by its code. */
const ESCAPE_BY_CODE = Array.from({ length: 0xa0 }, (_, code) => {
  const letter = [...ESCAPES].find(([, meaning]) => meaning.charCodeAt(0) === code)?.[0];
  return `\\${letter ?? `u${code.toString(16).padStart(4, '0')}`}`;
});

const quoted = (text: string): string =>
  `"${text.replace(/["\\\p{Cc}]/gu, character => ESCAPE_BY_CODE[character.charCodeAt(0)]!)}"`;

/** Returns the value as JSON without spaces, with names in their order. Never hash this text. */
export function writeJson(value: Json): string {
  if (value === null || typeof value === 'boolean') return String(value);
  if (typeof value === 'string') return quoted(value);
  if (isJsonArray(value)) return `[${value.map(writeJson).join(',')}]`;
  if (isJsonObject(value)) {
    return `{${[...value].map(([name, member]) => `${quoted(name)}:${writeJson(member)}`).join(',')}}`;
  }
  return value.decimal;
}
