/** Writes elements of XML 1.0. */

export const DECLARATION = '<?xml version="1.0" encoding="UTF-8"?>\n';
export const EPCIS_NAMESPACE = 'urn:epcglobal:epcis:xsd:2';

export type Attributes = readonly (readonly [name: string, value: string])[];

/** The characters that XML 1.0 cannot have, not even as references. */
export const NOT_XML = /[^\t\n\r\x20-\ud7ff\ue000-\ufffd\u{10000}-\u{10ffff}]/gu;

/** Parsers would change white space that is not escaped. */
export const escaped = (text: string): string =>
  text.replace(NOT_XML, '\ufffd').replace(/[<>&"\t\n\r]/g, character => `&#${character.charCodeAt(0)};`);

/** `content` is markup. */
export function element(name: string, content: string, attributes: Attributes = []): string {
  const start = [name, ...attributes.map(([key, value]) => `${key}="${escaped(value)}"`)].join(' ');
  return content === '' ? `<${start}/>` : `<${start}>${content}</${name}>`;
}

/** An element for each of the fields that has a value. */
export const textElements = (fields: object): string =>
  Object.entries(fields)
    .map(([name, value]) => (value === null || value === undefined ? '' : element(name, escaped(String(value)))))
    .join('');
