/** The headers with which client and server agree on media types, versions and the spelling of ids. */
import type { IncomingMessage } from 'node:http';
import Negotiator from 'negotiator';
import { VERSION } from '../../../../server/version.ts';
import { QUORATE_NAMESPACE } from '../../client/epcis-document.ts';
import { type Headers, notAcceptable } from './answer.ts';

const STANDARD_VERSION = '2.0.0';
const JSON_TYPES = ['application/json', 'application/ld+json'];
const XML_TYPES = ['application/xml', 'text/xml'];

export const VERSION_HEADERS: Headers = {
  'gs1-epcis-version': STANDARD_VERSION,
  'gs1-cbv-version': STANDARD_VERSION,
  'gs1-extensions': `quorate=${QUORATE_NAMESPACE}`,
};

export const DISCOVERY_HEADERS: Headers = {
  'gs1-epcis-min': STANDARD_VERSION,
  'gs1-epcis-max': STANDARD_VERSION,
  'gs1-cbv-min': STANDARD_VERSION,
  'gs1-cbv-max': STANDARD_VERSION,
  'gs1-epc-format': 'Never_Translates',
  'gs1-cbv-xml-format': 'Always_Web_URI',
  'gs1-vendor-version': `quorate-${VERSION}`,
};

export const headerOf = ({ headers }: IncomingMessage, name: string): string => String(headers[name] ?? '');

export const isXmlType = (type: string | undefined): boolean => XML_TYPES.includes(type ?? '');

/** Undefined if the client accepts none that there is. */
export function preferredType(request: IncomingMessage, hasXml: boolean): string | undefined {
  // Clients often add a charset, which the library would take for another type. All answers are in UTF-8.
  const accept = headerOf(request, 'accept').replace(/;\s*charset="?utf-8"?/gi, '') || '*/*';
  return new Negotiator({ headers: { accept } }).mediaType(hasXml ? [...JSON_TYPES, ...XML_TYPES] : JSON_TYPES);
}

export function negotiateType(request: IncomingMessage, hasXml: boolean): string {
  const type = preferredType(request, hasXml);
  if (type !== undefined) return type;
  const hint = `accept application/json${hasXml ? ' or application/xml' : ''}`;
  throw notAcceptable('this resource has none of the media types in the header Accept', hint);
}

/** Refuses a request whose range of versions lacks 2.0. */
export function checkVersions(request: IncomingMessage): void {
  for (const standard of ['EPCIS', 'CBV'])
    for (const [bound, pattern] of [
      ['Min', /^(?:[01](?:\.\d+)*|2(?:\.0+)*)$/],
      ['Max', /^(?:[2-9]|[1-9]\d+)(?:\.\d+)*$/],
    ] as const) {
      const name = `GS1-${standard}-${bound}`;
      const version = headerOf(request, name.toLowerCase());
      if (version !== '' && !pattern.test(version))
        throw notAcceptable(`${name} excludes version 2.0`, `answers are in ${standard} 2.0: leave out the header`);
    }
}

function choiceOf<T extends string>(request: IncomingMessage, name: string, choices: readonly [T, ...T[]]): T {
  const wanted = headerOf(request, name.toLowerCase());
  const choice = ['', 'No_Preference'].includes(wanted) ? choices[0] : choices.find(each => each === wanted);
  if (choice !== undefined) return choice;
  throw notAcceptable(`${name}: ${wanted.slice(0, 64)} is not supported`, `send one of ${choices.join(', ')}`);
}

/** There is no `Always_EPC_URN`: a URN tells the length of the company prefix, which a Digital Link does not. */
const EPC_FORMATS = ['Never_Translates', 'Always_GS1_Digital_Link'] as const;
export type EpcFormat = (typeof EPC_FORMATS)[number];
export const epcFormatOf = (request: IncomingMessage): EpcFormat => choiceOf(request, 'GS1-EPC-Format', EPC_FORMATS);

/** `Never_Translates` keeps only the spelling of words that were sent as URIs in JSON. */
const CBV_FORMATS = ['Always_Web_URI', 'Always_URN', 'Never_Translates'] as const;
export type CbvFormat = (typeof CBV_FORMATS)[number];
export const cbvFormatOf = (request: IncomingMessage): CbvFormat =>
  choiceOf(request, 'GS1-CBV-XML-Format', CBV_FORMATS);
