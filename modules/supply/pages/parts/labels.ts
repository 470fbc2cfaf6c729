/** Names for ids, as people know them from labels. */

import { type Html, html, type Part } from '../../../../explorer/module.ts';
import { UNIT_SYMBOLS } from '../../client/units.ts';
import { linkOfLabel, linkOfScan } from '../../queries/barcode.ts';
import { CANONICAL_DOMAIN, canonicalUri } from '../../rules/epcis/epc-id.ts';
import { nameBefore } from './master-names.ts';

export interface ItemLabel {
  /** Such as `Lot A-0901`. */
  readonly name: string;
  /** Such as `GTIN 09521001001014`; empty if the name is complete without it. */
  readonly of: string;
}

/** GS1 keys whose value alone identifies something. */
export const GS1_KEYS: ReadonlyMap<string, string> = new Map(
  Object.entries({
    '00': 'SSCC',
    '01': 'GTIN',
    '253': 'Document',
    '255': 'Coupon',
    '401': 'Consignment',
    '402': 'Shipment',
    '414': 'Location',
    '417': 'Party',
    '8003': 'Returnable asset',
    '8004': 'Asset',
    '8006': 'Piece',
    '8010': 'Component',
    '8017': 'Provider',
    '8018': 'Recipient',
  }),
);

/** What a second GS1 key adds to the first, such as the lot of a product. */
const GS1_QUALIFIERS: ReadonlyMap<string, string> = new Map(
  Object.entries({
    '10': 'Lot',
    '21': 'Item',
    '235': 'Item',
    '254': 'Place',
    '8011': 'Item',
  }),
);

/** The name of an id in any spelling. An id that is not a GS1 key is its own name. */
export function itemLabelOf(text: string): ItemLabel {
  const id = canonicalUri(text);
  const [ai = '', value = '', qualifier, qualifierValue = ''] = id.startsWith(CANONICAL_DOMAIN)
    ? id.slice(CANONICAL_DOMAIN.length).split('/').map(decoded)
    : [];
  const key = GS1_KEYS.get(ai);
  if (key === undefined) return { name: id, of: '' };
  if (qualifier === undefined) return { name: `${key} ${value}`, of: '' };
  return { name: `${GS1_QUALIFIERS.get(qualifier) ?? 'Item'} ${qualifierValue}`, of: `${key} ${value}` };
}

/** The complete label as plain text, such as `Lot A-0901 GTIN 09521001001014`. */
export const itemLabelText = (id: string): string => {
  const { name, of } = itemLabelOf(id);
  return `${name} ${of}`.trim();
};

/** Whether an id stands for an organisation or one of its locations. */
export const isPlace = (id: string): boolean =>
  ['414/', '417/'].some(key => canonicalUri(id).startsWith(CANONICAL_DOMAIN + key));

function decoded(part: string): string {
  try {
    return decodeURIComponent(part);
  } catch {
    return part;
  }
}

/**
 * The name from master data and that on the label, as `show` writes them, followed by the rest of the label in small
 * type, which is not broken after `GTIN`.
 */
export const itemLabelHtml = (id: string, show: (name: Html) => Part = name => name): Html => {
  const { name, of } = itemLabelOf(id);
  return html`${show(html`${nameBefore(id)}${name}`)}${of === '' ? null : html` <small>${of.replace(' ', '\u00a0')}</small>`}`;
};

/**
 * Reads an id from the text on a label, from scanned text, or from a name as this file writes it, such as `Lot A-0901
 * GTIN 09521001001014`. Null for any other text.
 */
export function parseLabel(text: string): string | null {
  const [, qualifier, qualifierValue, key, value] =
    /^(?:(Lot|Item|Place) (.+) )?([A-Z][A-Za-z]*(?: asset)?) (\S+)$/.exec(text) ?? [];
  const ai = identifierOf(GS1_KEYS, key);
  if (ai === undefined) return linkOfLabel(text) ?? linkOfScan(text);
  const parts =
    qualifier === undefined ? [ai, value!] : [ai, value!, identifierOf(GS1_QUALIFIERS, qualifier)!, qualifierValue!];
  return CANONICAL_DOMAIN + parts.map(part => encodeURIComponent(part.toWellFormed())).join('/');
}

const identifierOf = (names: ReadonlyMap<string, string>, name: string | undefined): string | undefined =>
  [...names].find(([, known]) => known === name)?.[0];

/** The word in a URI of the Core Business Vocabulary, such as `void_shipping`. Returns a plain word unchanged. */
export const cbvWord = (uri: string): string =>
  uri.replace(/^https?:\/\/ref\.gs1\.org\/cbv\/[A-Za-z]+-|^urn:epcglobal:cbv:[a-z]+:|^cbv:[A-Za-z]+-/, '');

/** The same word as readable text. */
export const cbvText = (uri: string): string => cbvWord(uri).replaceAll('_', ' ');

/** Types of business transactions whose names are abbreviations (CBV 2.0 §7.3). */
const DOCUMENTS: ReadonlyMap<string, string> = new Map(
  Object.entries({
    bol: 'bill of lading',
    cert: 'certificate',
    desadv: 'despatch advice',
    inv: 'invoice',
    po: 'purchase order',
    poc: 'purchase order confirmation',
    prodorder: 'production order',
    recadv: 'receiving advice',
    rma: 'return authorisation',
    testprd: 'test procedure',
    testres: 'test result',
    upevt: 'unplanned event',
  }),
);

/** The kind of document that a business transaction is; `type` is null if the event does not state it. */
export const documentText = (type: string | null): string =>
  type === null ? 'document' : (DOCUMENTS.get(cbvWord(type)) ?? cbvText(type));

export const unitText = (unit: string): string => UNIT_SYMBOLS.get(unit) ?? unit;

/** `quantity` null: not known. `unit` null: pieces. */
export const quantityText = (quantity: string | null, unit: string | null): string =>
  quantity === null
    ? 'an unknown amount'
    : unit === null || unit === ''
      ? `${quantity} pieces`
      : `${quantity} ${unitText(unit)}`;
