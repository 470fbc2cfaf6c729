/** Shows an OpenAPI document as one page, which has no script and loads nothing. */
import { Html, html, joined, type Part } from '../../../explorer/html.ts';
import type { Content, OpenApiDocument, OperationItem } from './document.ts';
import { nameIn, type Schema } from './schemas.ts';

export const STYLE = `
:root { color-scheme: light dark; font: 16px/1.5 system-ui, sans-serif; --line: #8884; }
body { max-width: 62rem; margin: auto; padding: 0 1rem 4rem; overflow-wrap: anywhere; }
nav a { margin-right: 1rem; display: inline-block; }
h2 { margin: 2.5rem 0 0; }
h3 { font-size: 1rem; margin: 1.5rem 0 0; }
section { border-top: 1px solid var(--line); margin-top: 1rem; }
code, pre { font: 0.9em ui-monospace, monospace; }
pre { background: #8882; padding: 0.75rem; overflow: auto; }
table { border-collapse: collapse; width: 100%; table-layout: fixed; margin: 0.5rem 0; }
td { border-top: 1px solid var(--line); padding: 0.25rem 0.75rem 0.25rem 0; vertical-align: top; }
td:nth-child(-n + 2) { width: 26%; }
summary { cursor: pointer; }
small { opacity: 0.75; }
:target > h3 { background: #fc04; }`;

/** Descriptions are Markdown with nothing but code in it. */
const inline = (text = ''): Part => text.split('`').map((part, i) => (i % 2 === 1 ? html`<code>${part}</code>` : part));

const paragraphs = (text = ''): Part => text.split('\n\n').map(part => html`<p>${inline(part)}</p>`);

function typeOf({ $ref, type, items, anyOf, oneOf, enum: values }: Schema): Part {
  if ($ref) return html`<a href="#type-${nameIn($ref)}">${nameIn($ref)}</a>`;
  const options = anyOf ?? oneOf;
  if (options) return joined(options.map(typeOf), ' or ');
  if (values)
    return joined(
      values.map(value => html`<code>${JSON.stringify(value)}</code>`),
      ' or ',
    );
  const names = [type ?? 'any JSON'].flat();
  return joined(
    names.map(name => (name === 'array' && items ? html`list of ${typeOf(items)}` : name)),
    ' or ',
  );
}

const row = (name: string, remark: string, type: Part, description: string | undefined): Html =>
  html`<tr><td><code>${name}</code> <small>${remark}</small></td><td>${type}</td><td>${inline(description)}</td></tr>`;

const table = (rows: readonly Html[]): Part => (rows.length === 0 ? null : html`<table>${rows}</table>`);

const example = (title: string, value: unknown): Part =>
  value === undefined
    ? null
    : html`<details><summary>${title}</summary><pre>${JSON.stringify(value, null, 2)}</pre></details>`;

const only = (content: Content): Content[string] => Object.values(content)[0]!;

function operationPart(path: string, method: string, operation: OperationItem): Html {
  const { operationId, summary, description, parameters, requestBody, responses } = operation;
  const body = requestBody && only(requestBody.content);
  const rows = [
    ...parameters.map(each =>
      row(each.name, each.required ? each.in : `${each.in}, optional`, typeOf(each.schema), each.description),
    ),
    ...(body ? [row('body', '', typeOf(body.schema), '')] : []),
    ...Object.entries(responses).map(([status, { description: text, content }]) =>
      row(status, 'answer', typeOf(only(content).schema), text),
    ),
  ];
  return html`<section id="${operationId}"><h3><code>${method.toUpperCase()} ${path}</code> <small>${operationId}</small></h3>
${paragraphs(summary)}${paragraphs(description)}${table(rows)}
${example('An example of the body', body?.example)}${example('An example of the answer', only(responses[200]!.content).example)}</section>`;
}

function typePart(name: string, schema: Schema): Html {
  const { description, properties, required = [], discriminator, examples } = schema;
  const fields = Object.entries(properties ?? {}).map(([field, inner]) =>
    row(field, required.includes(field) ? '' : 'optional', typeOf(inner), inner.description),
  );
  const variants = Object.entries(discriminator?.mapping ?? {}).map(([tag, $ref]) =>
    row(tag, '', typeOf({ $ref }), ''),
  );
  const parts = table([...fields, ...variants]) ?? html`<p>${typeOf(schema)}</p>`;
  return html`<section id="type-${name}"><h3>${name}</h3>${paragraphs(description)}${parts}${example('An example', examples?.[0])}</section>`;
}

export function pageOf({ info, tags, paths, components }: OpenApiDocument): string {
  const operations = Object.entries(paths).flatMap(([path, methods]) =>
    Object.entries(methods).map(([method, operation]) => ({
      tag: operation.tags[0],
      part: operationPart(path, method, operation),
    })),
  );
  const chapters = tags.map(({ name, description }) => {
    const parts = operations.flatMap(({ tag, part }) => (tag === name ? part : []));
    return html`<h2 id="tag-${name}">${name}</h2>${paragraphs(description)}${parts}`;
  });
  const types = Object.keys(components.schemas)
    .sort()
    .map(name => typePart(name, components.schemas[name]!));
  return html`<!doctype html><html lang="en"><head><meta charset="utf-8"><title>${info.title} over HTTP</title>
<meta name="viewport" content="width=device-width, initial-scale=1"><style>${new Html(STYLE)}</style></head><body>
<h1>${info.title} over HTTP <small>${info.version}</small></h1>${paragraphs(info.description)}
<p>Generate a client from <a href="openapi.json">openapi.json</a>. <a href="#type-Operation">Operation</a> lists what a transaction can do.</p>
<nav>${tags.map(({ name }) => html`<a href="#tag-${name}">${name}</a>`)}<a href="#types">types</a></nav>
${chapters}<h2 id="types">types</h2>${types}</body></html>`.markup;
}
