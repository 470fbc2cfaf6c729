/**
 * Serves the description of the other routes. What this release has needs no token. What installed modules declare is
 * the network's own, and is added only for callers who may use them.
 */
import { hash } from 'node:crypto';
import type { ModuleDeclarations } from '../../../client/api.ts';
import { BoundedMap } from '../../../ledger/types/support/bounded-map.ts';
import type { Scope } from '../../../server/auth/scopes.ts';
import type { Answer } from '../../../server/routes/protocol.ts';
import type { Ledger } from '../ledger.ts';
import type { ModuleHttp } from '../module-http.ts';
import type { Route } from '../server/route.ts';
import { openApiDocument } from './document.ts';
import { pageOf, STYLE } from './page.ts';

interface Description {
  readonly document: Answer;
  readonly page: Answer;
}

/** Making one holds up all other requests, and each takes about a megabyte. */
const KEPT_MAX = 8;

const POLICY = `default-src 'none'; frame-ancestors 'none'; style-src 'sha256-${hash('sha256', STYLE, 'base64')}'`;
const PAGE_HEADERS = { 'content-type': 'text/html; charset=utf-8', 'content-security-policy': POLICY };

function describe(
  routes: readonly Route[],
  parts: readonly ModuleHttp[],
  declared: readonly ModuleDeclarations[],
): Description {
  const typed = routes.flatMap(route => route.typedBy?.(declared) ?? route);
  const document = openApiDocument(typed, Object.assign({}, ...parts.map(({ tags }) => tags)));
  return {
    document: { headers: { 'content-type': 'application/json' }, text: JSON.stringify(document) },
    page: { headers: PAGE_HEADERS, text: pageOf(document) },
  };
}

export function documentRoutes(routes: readonly Route[], parts: readonly ModuleHttp[], ledger: Ledger): Route[] {
  const ofRelease = describe(routes, parts, []);
  const kept = new BoundedMap<string, Description>(KEPT_MAX);

  async function descriptionFor(scopes: readonly Scope[]): Promise<Description> {
    if (scopes.length === 0) return ofRelease;
    const declared = (await Promise.all(parts.map(part => part.declared?.(ledger, scopes) ?? []))).flat();
    if (declared.length === 0) return ofRelease;
    const id = declared.map(each => each.id).join();
    const declarations = declared.map(each => each.declarations);
    const description = kept.get(id) ?? describe(routes, parts, declarations);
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
