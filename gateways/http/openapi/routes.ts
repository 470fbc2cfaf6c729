/** Serves the description of the other routes. It is the same for everybody who has this release, so it needs no token. */
import { hash } from 'node:crypto';
import type { Answer, Route } from '../server/route.ts';
import { openApiDocument } from './document.ts';
import { pageOf, STYLE } from './page.ts';

const fixed = (id: string, path: string, answer: Answer): Route => ({
  id,
  method: 'GET',
  path,
  tag: 'gateway',
  summary: '',
  needs: 'nothing',
  answers: {},
  answer: () => answer,
});

export function documentRoutes(routes: readonly Route[]): Route[] {
  const document = openApiDocument(routes);
  const policy = `default-src 'none'; frame-ancestors 'none'; style-src 'sha256-${hash('sha256', STYLE, 'base64')}'`;
  return [
    fixed('getDocument', '/openapi.json', { type: 'application/json', text: JSON.stringify(document) }),
    fixed('getPage', '/', {
      type: 'text/html; charset=utf-8',
      text: pageOf(document),
      headers: { 'content-security-policy': policy },
    }),
  ];
}
