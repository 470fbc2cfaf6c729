/** Shows values that the ledger stores as bytes. */

import { decodePrintable } from '../../../client/text/printable-text.ts';
import { type Html, html, indented, short } from '../../../explorer/module.ts';
import { toHex } from '../../../ledger/types/bytes.ts';

interface Reading {
  readonly text: string;
  /** If false, `text` contains the bytes in hexadecimal. */
  readonly isText: boolean;
  readonly bytes: number;
}

function read(base64: string): Reading {
  const bytes = Buffer.from(base64, 'base64');
  const text = decodePrintable(bytes);
  return { text: text ?? toHex(bytes), isText: text !== null, bytes: bytes.length };
}

/** The whole value, and its size. */
export function valueText(base64: string): Html {
  const { text, isText, bytes } = read(base64);
  if (bytes === 0) return html`<p>Empty.</p>`;
  return html`<pre>${isText ? indented(text) : text}</pre>
<p>${bytes === 1 ? 'One byte' : `${bytes} bytes`}${isText ? null : ', not text: shown in hexadecimal'}</p>`;
}

const LINE_LENGTH = 60;

/** The beginning of a value, for use in a list. */
export function valueLine(base64: string): Html {
  const { text, isText, bytes } = read(base64);
  if (bytes === 0) return html`<small>empty</small>`;
  return isText ? html`${short(text.trim().replace(/\s+/g, ' '), LINE_LENGTH)}` : html`<code>${short(text, 16)}</code>`;
}
