/** The only place that produces HTML. All values are escaped, unless they were produced here. */

/** Markup that needs no escaping. Text from outside can never be an instance of this class. */
export class Html {
  readonly markup: string;
  constructor(markup: string) {
    this.markup = markup;
  }
}

/** A part of a page; null renders as nothing. */
export type Part = Html | string | number | null | readonly Part[];

const REPLACEMENTS: Readonly<Record<string, string>> = {
  '&': '&amp;',
  '<': '&lt;',
  '>': '&gt;',
  '"': '&quot;',
  "'": '&#39;',
};

/**
 * Characters that are invisible, change the direction of the text around them or are not allowed in XML become a
 * replacement character.
 */
export const printable = (text: string): string =>
  text.replace(/(?![\n\t])[\p{Cc}\p{Bidi_Control}\u2028\u2029\ufffe\uffff]/gu, '\ufffd');

/** Escapes text for use in elements and quoted attributes. */
const escapeHtml = (text: string): string => printable(text).replace(/[&<>"']/g, character => REPLACEMENTS[character]!);

function markupOf(part: Part): string {
  if (part === null) return '';
  if (part instanceof Html) return part.markup;
  if (typeof part === 'object') return part.map(markupOf).join('');
  return escapeHtml(String(part));
}

/** Tag for HTML templates. Attributes with values must be in double quotes. */
export function html(strings: TemplateStringsArray, ...parts: readonly Part[]): Html {
  return new Html(strings.map((text, i) => text + (i < parts.length ? markupOf(parts[i]!) : '')).join(''));
}

/** Puts `between` between the parts. */
export const joined = (parts: readonly Part[], between: Part = ', '): Part =>
  parts.flatMap((part, i) => (i === 0 ? [part] : [between, part]));

const START = /<!--(\w+) ([^>]*)-->/g;

/**
 * Marks a place for what is fetched once the whole page is known. It shows as `shown` unless it is filled, and `shown`
 * can have placeholders of other kinds. Only for the content of elements, not for attributes or titles.
 */
export const placeholder = (kind: string, id: string, shown: Part = null): Html =>
  new Html(`<!--${kind} ${encodeURIComponent(id.toWellFormed())}-->${markupOf(shown)}<!--/${kind}-->`);

/** The ids in the placeholders of these kinds, each once. */
export const placeholdersIn = ({ markup }: Html, kinds: readonly string[]): readonly string[] => [
  ...new Set(
    markup.matchAll(START).flatMap(([, kind, id]) => (kinds.includes(kind!) ? [decodeURIComponent(id!)] : [])),
  ),
];

/** Returns undefined to leave the placeholder to others. */
type Filler = (id: string, shown: Html) => Part | undefined;

/** Replaces the placeholders of the kinds that `fillers` has. */
export function fillPlaceholders({ markup }: Html, fillers: Readonly<Record<string, Filler>>): Html {
  const pattern = new RegExp(`<!--(${Object.keys(fillers).join('|')}) ([^>]*)-->(.*?)<!--/\\1-->`, 'gs');
  return new Html(
    markup.replace(pattern, (whole, kind: string, id: string, shown: string) => {
      const filled = fillers[kind]!(decodeURIComponent(id), new Html(shown));
      return filled === undefined ? whole : markupOf(filled);
    }),
  );
}

/** Leaves what they show. Their ids can be long. */
export const withoutPlaceholders = ({ markup }: Html): Html => new Html(markup.replace(/<!--[^>]*-->/g, ''));
