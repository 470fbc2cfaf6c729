/** Parses a body, and refuses what `JSON.parse` would change without a word. */
import { invalidAt, Problem, pointerTo } from './problem.ts';

/** No payload is nested half as deep. */
const DEPTH_MAX = 32;
const UTF8 = new TextDecoder('utf-8', { fatal: true });
const NUMBER = /-?\d[\d.eE+-]*/y;

interface Level {
  /** null in an array. */
  readonly keys: Set<string> | null;
  /** null in an object while a key is expected. */
  at: string | number | null;
}

function endOfString(text: string, start: number): number {
  let at = start + 1;
  while (text[at] !== '"') at += text[at] === '\\' ? 2 : 1;
  return at;
}

/** No field takes a fraction. */
const isExact = (number: string): boolean => /^-?\d+(\.0+)?$/.test(number) && Number.isSafeInteger(Number(number));

/** `text` must be valid JSON. */
function checkTokens(text: string): void {
  const levels: Level[] = [];
  const pointer = (): string => levels.reduce((parent, { at }) => pointerTo(parent, at), '');
  for (let i = 0; i < text.length; i++) {
    const character = text[i]!;
    const level = levels.at(-1);
    if (character === '"') {
      const start = i;
      i = endOfString(text, start);
      if (level?.at !== null) continue;
      const key: string = JSON.parse(text.slice(start, i + 1));
      level.at = key;
      if (level.keys!.has(key)) throw invalidAt(pointer(), 'occurs twice', 'give each field once');
      level.keys!.add(key);
    } else if (character === '{' || character === '[') {
      if (levels.length === DEPTH_MAX) throw invalidAt(pointer(), 'is nested too deeply');
      levels.push(character === '{' ? { keys: new Set(), at: null } : { keys: null, at: 0 });
    } else if (character === '}' || character === ']') levels.pop();
    else if (character === ',') level!.at = level!.keys === null ? Number(level!.at) + 1 : null;
    else if (character === '-' || (character >= '0' && character <= '9')) {
      NUMBER.lastIndex = i;
      const [number] = NUMBER.exec(text)!;
      if (!isExact(number))
        throw invalidAt(
          pointer(),
          'is a number that could lose digits',
          'write a whole number below 2^53 in plain digits, and an amount as a string of base units',
        );
      i += number.length - 1;
    }
  }
}

/** Throws a {@link Problem}. */
export function parseBody(bytes: Uint8Array): unknown {
  let text: string;
  let json: unknown;
  try {
    text = UTF8.decode(bytes);
    json = JSON.parse(text);
  } catch (error) {
    const message = `the body is not JSON: ${error instanceof SyntaxError ? error.message : 'it is not UTF-8'}`;
    throw new Problem(400, { code: 'PARSE_ERROR', message, hint: 'send one JSON object in UTF-8, uncompressed' });
  }
  checkTokens(text);
  return json;
}
