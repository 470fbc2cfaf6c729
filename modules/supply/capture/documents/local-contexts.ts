import { readTextBytes, usageError } from '../../../../cli/module.ts';
import { isJsonArray, isJsonObject, type Json, jsonErrorText, parseJson } from '../../../../ledger/types/json.ts';
import { DOCUMENT_BYTES_MAX } from '../../client/epcis-document.ts';
import { EVENT_FIELDS } from '../../rules/epcis/fields.ts';

/** The `@context` of each copy, by the URL that it stands for. */
export type LocalContexts = ReadonlyMap<string, Json>;

/** Reads the values of `--context`. */
export function readLocalContexts(options: readonly string[] = []): LocalContexts {
  return new Map(
    options.map(option => {
      const [, url, file] = /^(.+:.+)=(.+)$/s.exec(option) ?? [];
      if (url === undefined || file === undefined)
        throw usageError(`--context ${option} lacks the URL or the file`, 'write --context https://HOST/PATH=FILE');
      const bytes = readTextBytes(file);
      const json = parseJson(bytes, DOCUMENT_BYTES_MAX);
      const context = json.ok && isJsonObject(json.value) ? json.value.get('@context') : undefined;
      if (context !== undefined) return [url, context];
      const reason = json.ok ? 'it has no @context' : jsonErrorText(json.error, bytes);
      throw usageError(`${file} is no JSON-LD context: ${reason}`, `save what ${url} returns, as it is`);
    }),
  );
}

const listOf = (json: Json): readonly Json[] => (isJsonArray(json) ? json : [json]);

/** Adds the names in a value, and the prefixes of its names and texts. */
function addNames(json: Json, names: Set<string>): void {
  if (typeof json === 'string') names.add(json.split(':', 1)[0]!);
  else if (isJsonArray(json)) for (const item of json) addNames(item, names);
  else if (isJsonObject(json))
    for (const [name, value] of json) {
      addNames(name, names);
      addNames(value, names);
    }
}

/** The parts of a copy, with those of the copies that it names. `open` are being read, and may name each other. */
function partsOf(part: Json, copies: LocalContexts, open: readonly string[] = []): readonly Json[] {
  if (isJsonObject(part) && copies.has(part.get('@import') as string))
    return [...partsOf(part.get('@import')!, copies, open), new Map([...part].filter(([name]) => name !== '@import'))];
  if (typeof part !== 'string' || !copies.has(part)) return [part];
  return open.includes(part) ? [] : listOf(copies.get(part)!).flatMap(each => partsOf(each, copies, [...open, part]));
}

/** Keeps the terms that `user` needs: a context can have thousands, and each event carries its own. */
function pruned(parts: readonly Json[], user: Json): readonly Json[] {
  const maps = parts.filter(isJsonObject);
  const names = new Set(['@vocab', '@import']);
  addNames(user, names);
  // The names that are added are visited too.
  for (const name of names)
    for (const meaning of maps.map(map => map.get(name)))
      addNames((isJsonObject(meaning) ? meaning.get('@id') : meaning) ?? null, names);
  const isNeeded = ([name]: readonly [string, Json]) => names.has(name) && !EVENT_FIELDS.has(name);
  return parts.map(part => (isJsonObject(part) ? new Map([...part].filter(isNeeded)) : part));
}

/** Replaces each URL of a copy in a document, or in its events, by the terms that are used there. */
export function inlineContexts(json: Json, copies: LocalContexts): Json {
  if (isJsonArray(json)) return json.map(item => inlineContexts(item, copies));
  if (!isJsonObject(json)) return json;
  const inlined = (part: Json): readonly Json[] => {
    const parts = partsOf(part, copies);
    return parts.length === 1 && parts[0] === part ? parts : pruned(parts, json);
  };
  return new Map(
    [...json].map(([name, value]) => [
      name,
      name === '@context' ? listOf(value).flatMap(inlined) : inlineContexts(value, copies),
    ]),
  );
}
