/** Shows what a version of a module declares. */
import { html, link, type Part, type Row, rows, section } from '../../../explorer/module.ts';
import { shapeText } from '../client/shape-text.ts';
import type { Declarations } from '../rules/declarations.ts';
import { entriesUrl } from './links.ts';

const rowOf = (name: Part, text: string, ...types: readonly string[]): Row => ({
  what: html`<strong>${name}</strong> <bdi>${text}</bdi>`,
  about: types.filter(type => type !== '').map(type => html`<code>${type}</code>`),
});

const listOf = (title: string, items: readonly Row[]): Part =>
  items.length === 0 ? null : section(title, rows(items));

/** Only the version that runs tells what is stored now. */
export function declarationParts(declared: Declarations, isRunning: boolean): Part {
  const operations = declared.operations.map(({ kind, text, payload, hasSigners }) =>
    rowOf(kind, `${text}${hasSigners ? ' Several members have to send it.' : ''}`, shapeText(payload)),
  );
  const queries = declared.queries.map(({ name, text, params, result }) =>
    rowOf(name, text, `${shapeText(params)} → ${shapeText(result)}`),
  );
  const entries = declared.state.map(({ key, text, value }) =>
    rowOf(isRunning ? link(entriesUrl(declared.name, key), key) : key, text, shapeText(value)),
  );
  const events = Object.entries(declared.events).map(([kind, attributes]) =>
    rowOf(kind, '', ...Object.entries(attributes).map(([name, type]) => `${name}: ${type}`)),
  );
  const refusals = Object.entries(declared.refusals).map(([code, text]) => rowOf(code, text));
  const tables = declared.tables.map(({ name, text, events: kinds }) => rowOf(name, text, ...kinds));
  return [
    listOf('Stored entries', entries),
    listOf('Operations', operations),
    listOf('Queries', queries),
    listOf('Events', events),
    listOf('Refusals', refusals),
    listOf('Tables', tables),
  ];
}
