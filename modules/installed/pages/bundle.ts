/** The page of a bundle that this node has: what it declares, and its source. */
import { findModule } from '../../../client/reading/declarations.ts';
import { fileName, html, type PageHandler, page, pageUrl, pagination, section } from '../../../explorer/module.ts';
import { utf8 } from '../../../ledger/types/bytes.ts';
import { ok } from '../../../ledger/types/errors.ts';
import type { Declarations } from '../rules/declarations.ts';
import { declarationParts } from './declarations.ts';
import { bundleUrl, moduleLink } from './links.ts';

/** With `as=file`, it comes as the file that `quorate module install` takes. */
export const bundle: PageHandler = async (call, { hash = '', as }) => {
  const found = await call('module_getBundle', { hash });
  if (!found.ok) return found;
  const { bundle: source, declarations } = found.value;
  const { name } = declarations;
  if (as === 'file') return ok({ type: 'file', name: `${fileName(name, hash.slice(0, 8))}.js`, bytes: utf8(source) });
  const known = await findModule(call, name);
  if (!known.ok) return known;
  const { active = null, scheduled = null, versions = [] } = known.value ?? {};
  const states: readonly (readonly [boolean, string])[] = [
    [active?.hash === hash, 'The network runs it.'],
    [scheduled?.hash === hash, `The network runs it from block ${scheduled?.from} on.`],
    [versions.some(version => version.hash === hash), 'Another version has replaced it.'],
  ];
  const state = states.find(([holds]) => holds)?.[1] ?? 'The validators have not admitted it.';
  return page(
    `Bundle of ${name}`,
    html`<h1>Bundle of the module ${known.value === null ? name : moduleLink(name)}</h1>
<p><code>${hash}</code></p>
<p class="state">${state}</p>
${pagination([['Download', pageUrl(bundleUrl(hash), { as: 'file' })]])}
${section('Source', html`<pre>\n${source}</pre>`)}
${declarationParts(declarations as Declarations, false)}`,
  );
};
