/** Changes single lines of `config.toml`, so that its comments stay. */
import { readFileSync, statSync } from 'node:fs';
import { parse } from 'smol-toml';
import { decodeText } from '../../client/text/decode-text.ts';
import { FaultError } from '../../ledger/types/errors.ts';
import { replaceFile } from './replace-file.ts';

/** The items of a list are added to those that the setting has. */
type Value = string | boolean | readonly string[];
type Values = Readonly<Record<string, Value>>;

function withSetting(text: string, section: string, key: string, value: Value): string {
  const newline = text.includes('\r\n') ? '\r\n' : '\n';
  const isList = typeof value === 'object';
  const items = isList ? value.map(item => `${newline}  ${JSON.stringify(item)},`).join('') + newline : '';
  const line = `${key} = ${isList ? `[${items}]` : JSON.stringify(value)}`;
  const header = new RegExp(`^[ \\t]*\\[[ \\t]*${section}[ \\t]*\\][^\\r\\n]*`, 'm').exec(text);
  if (header === null) return [text.trimEnd(), '', `[${section}]`, line, ''].join(newline);
  const start = header.index + header[0].length;
  const end = start + text.slice(start).search(/\n[ \t]*\[|$/);
  const body = text.slice(start, end);
  const written = new RegExp(`^[ \\t]*${key}[ \\t]*=${isList ? '[ \\t]*\\[(\\r?\\n)?' : '[^\\r\\n]*'}`, 'm');
  const replacement = isList ? `${key} = [${items}` : line;
  const changed = written.test(body) ? body.replace(written, () => replacement) : newline + line + body;
  return text.slice(0, start) + changed + text.slice(end);
}

function hasValues(text: string, section: string, values: Values): boolean {
  try {
    const table = parse(text)[section] as Values;
    return Object.entries(values).every(([key, value]) =>
      typeof value === 'object'
        ? value.every(item => (table[key] as readonly string[]).includes(item))
        : table[key] === value,
    );
  } catch {
    return false;
  }
}

/** Returns the function that writes the values. Throws CONFIG_NOT_CHANGED before, if that would not work. */
export function prepareChange(path: string, section: string, values: Values): () => void {
  let text = decodeText(readFileSync(path));
  for (const [key, value] of Object.entries(values)) text = withSetting(text, section, key, value);
  if (!hasValues(text, section, values))
    throw new FaultError({
      code: 'CONFIG_NOT_CHANGED',
      message: `${path} is written in a way that this command cannot change`,
      hint: `write its settings of ${section} below a line [${section}], and run the command again`,
    });
  return () => replaceFile(path, text, statSync(path).mode);
}
