/** Reads XML as a tree of elements that know their line, in whichever encoding it is. */
import { getBOMEncoding, normalizeEncoding, TextDecoder } from '@exodus/bytes/encoding.js';
import { type SaxesAttributeNS, SaxesParser, type SaxesTagNS } from 'saxes';
import type { Bytes } from '../../../../ledger/types/bytes.ts';
import { FaultError } from '../../../../ledger/types/errors.ts';
import { JSON_DEPTH_MAX } from '../../../../ledger/types/json.ts';
import { trimSpace } from '../../rules/epcis/event.ts';
import { SCHEMES } from '../../rules/epcis/json-ld-context.ts';

export interface XmlElement {
  /**
   * An element or attribute without a namespace has that of the element around it, as the schemas of EPCIS and many
   * others mean it (XML Schema Part 0, 3.1).
   */
  readonly namespace: string;
  /** Whether it has a namespace of its own. */
  readonly isQualified: boolean;
  readonly prefix: string;
  readonly name: string;
  readonly line: number;
  readonly isAttribute: boolean;
  /** The attributes, then the elements inside. */
  readonly members: XmlElement[];
  /** Without the space around it. */
  text: string;
  /** The text as a URI: a declared prefix at its start is replaced, as in `gs1:Temperature`. */
  uri: string;
}

/** Their attributes tell parsers how to read a document, and say nothing themselves. */
const FOR_PARSERS: ReadonlySet<string> = new Set([
  'http://www.w3.org/2000/xmlns/',
  'http://www.w3.org/2001/XMLSchema-instance',
]);
/** Without this limit, every text of a few letters could become arbitrarily long. */
const NAMESPACE_LENGTH_MAX = 256;
/** The same for names: in JSON, all names of a namespace get its first prefix. */
const PREFIX_LENGTH_MAX = 256;
const PREFIXED = /^([^\s:/?#]+):(?!\/\/)/;
const DECLARED_ENCODING = /^<\?xml[^>]*\sencoding\s*=\s*["']([^"']*)/;

const badXml = (message: string): FaultError =>
  new FaultError({ code: 'BAD_XML', message, hint: 'correct the file, or export it again' });

/**
 * Returns the text of a document. Its encoding is that of the byte order mark, of `charset` in the HTTP header, or of
 * the XML declaration, in this order (RFC 7303, 3.2). Throws BAD_XML if it is not in that encoding.
 */
export function decodeXml(bytes: Bytes, charset: string | undefined): string {
  const named = charset ?? DECLARED_ENCODING.exec(String.fromCharCode(...bytes.subarray(0, 256)))?.[1] ?? 'utf-8';
  // Some programs declare UTF-16 and write UTF-8. Real UTF-16 has a byte order mark (XML 1.0, 4.3.3).
  const encoding = getBOMEncoding(bytes) ?? (/^utf-?16$/i.test(named) ? 'utf-8' : named);
  if (normalizeEncoding(encoding) === null) throw badXml(`the encoding ${named} is unknown`);
  if (!/^utf-16/i.test(encoding) && bytes.subarray(0, 2).includes(0))
    throw badXml('the text looks like UTF-16 without a byte order mark');
  try {
    return new TextDecoder(encoding, { fatal: true }).decode(bytes);
  } catch {
    throw badXml(`the text is not in the encoding ${encoding}`);
  }
}

/**
 * Returns the root element. Throws BAD_XML if the document is not well-formed, is nested too deeply, or defines or
 * includes entities or default values of its own.
 */
export function parseXml(bytes: Bytes, charset?: string): XmlElement {
  const parser = new SaxesParser({ xmlns: true });
  const fail = (reason: string): never => {
    throw badXml(`${reason} in line ${parser.line}`);
  };
  const open: XmlElement[] = [];
  let root: XmlElement | undefined;

  function uriOf(text: string): string {
    const prefix = PREFIXED.exec(text)?.[1];
    const namespace = prefix === undefined || SCHEMES.has(prefix) ? undefined : parser.resolve(prefix);
    if (namespace === undefined) return text;
    if (namespace.length > NAMESPACE_LENGTH_MAX) fail(`the namespace of ${prefix} is too long`);
    return namespace + text.slice(prefix!.length + 1);
  }

  function create(named: SaxesTagNS | SaxesAttributeNS, around: XmlElement | undefined): XmlElement {
    const { prefix, namespace } = named.uri === '' && around ? around : { ...named, namespace: named.uri };
    if (prefix.length > PREFIX_LENGTH_MAX) fail(`a prefix of more than ${PREFIX_LENGTH_MAX} characters`);
    const isAttribute = 'value' in named;
    const text = isAttribute ? trimSpace(named.value) : '';
    return {
      namespace,
      isQualified: named.uri !== '',
      prefix,
      name: named.local,
      line: parser.line,
      isAttribute,
      members: [],
      text,
      uri: uriOf(text),
    };
  }

  const addText = (text: string): void => {
    const element = open.at(-1);
    if (element !== undefined) element.text += text;
  };
  parser.on('error', ({ message }) => fail(message.replace(/^[\d:]+ /, '').replace(/\.$/, '')));
  parser.on('doctype', text => {
    // Definitions can also be in another file, which only some programs read.
    if (/\s/.test(text.trim())) fail('definitions in a DOCTYPE are not supported');
  });
  parser.on('opentag', tag => {
    // The ledger reads no deeper JSON, and the conversion calls itself for each level.
    if (open.length === JSON_DEPTH_MAX) fail(`more than ${JSON_DEPTH_MAX} elements inside one another`);
    const element = create(tag, open.at(-1));
    for (const attribute of Object.values(tag.attributes))
      if (!FOR_PARSERS.has(attribute.uri)) element.members.push(create(attribute, element));
    open.at(-1)?.members.push(element);
    open.push(element);
    root ??= element;
  });
  parser.on('text', addText);
  parser.on('cdata', addText);
  parser.on('closetag', () => {
    const element = open.pop()!;
    element.text = trimSpace(element.text);
    element.uri = uriOf(element.text);
  });
  parser.write(decodeXml(bytes, charset)).close();
  return root!;
}
