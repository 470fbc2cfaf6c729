/**
 * Serves the description of the other routes. What this release has needs no token. What installed modules declare is
 * the network's own, and is added only for callers who may use them.
 */
import { hash } from 'node:crypto';
import { joinPages } from '../../../client/reading/pages.ts';
import { unwrap } from '../../../ledger/types/errors.ts';
import { BoundedMap } from '../../../ledger/types/support/bounded-map.ts';
import type { Declarations } from '../../../modules/installed/rules/declarations.ts';
import type { Scope } from '../../../server/auth/scopes.ts';
import type { Ledger } from '../ledger.ts';
import type { Answer, Route } from '../server/route.ts';
import { openApiDocument } from './document.ts';
import { pageOf, STYLE } from './page.ts';

interface Description {
  readonly document: Answer;
  readonly page: Answer;
}

/** Making one holds up all other requests, and each takes about a megabyte. */
const KEPT_MAX = 8;

const POLICY = `default-src 'none'; frame-ancestors 'none'; style-src 'sha256-${hash('sha256', STYLE, 'base64')}'`;

function describe(routes: readonly Route[], modules: readonly Declarations[]): Description {
  const document = openApiDocument(routes.flatMap(route => route.typedBy?.(modules) ?? route));
  return {
    document: { type: 'application/json', text: JSON.stringify(document) },
    page: { type: 'text/html; charset=utf-8', text: pageOf(document), headers: { 'content-security-policy': POLICY } },
  };
}

const mayUse = (scopes: readonly Scope[], module: string): boolean =>
  scopes.some(scope => scope === 'read' || scope === 'submit' || scope.startsWith(`submit:${module}.`));

export function documentRoutes(routes: readonly Route[], ledger: Ledger): Route[] {
  const ofRelease = describe(routes, []);
  const kept = new BoundedMap<string, Description>(KEPT_MAX);

  async function descriptionFor(scopes: readonly Scope[]): Promise<Description> {
    if (scopes.length === 0) return ofRelease;
    const listed = await joinPages(page => ledger.read('module_list', page, {}));
    if (!listed.ok && listed.error.code === 'METHOD_NOT_FOUND') return ofRelease;
    const modules = unwrap(listed).items.filter(({ name, declarations }) => declarations && mayUse(scopes, name));
    if (modules.length === 0) return ofRelease;
    const id = modules.map(({ active }) => active!.hash).join();
    const declared = modules.map(({ declarations }) => declarations as Declarations);
    const description = kept.get(id) ?? describe(routes, declared);
    kept.set(id, description);
    return description;
  }

  const serving = (id: string, path: string, part: keyof Description): Route => ({
    id,
    method: 'GET',
    path,
    tag: 'gateway',
    summary: '',
    needs: 'nothing',
    usesToken: true,
    answers: {},
    answer: async ({ scopes }) => (await descriptionFor(scopes))[part],
  });
  return [serving('getDocument', '/openapi.json', 'document'), serving('getPage', '/', 'page')];
}
