/** The queries of installed modules. One route serves them all, and the document shows each with its types. */

import * as v from 'valibot';
import { declarationsAt } from '../../../client/reading/declarations.ts';
import {
  type Gateway,
  INSTALLED_PREFIX,
  type Route,
  recencyParams,
  route,
  schemaOf,
} from '../../../gateways/http/module.ts';
import { moduleNameOf, QUERY_NAME, QUERY_NAME_FORM } from '../../../ledger/module/installed.ts';
import { unwrap } from '../../../ledger/types/errors.ts';
import type { Shape } from '../../../ledger/types/shape.ts';
import { heightNumber, note, text } from '../../../server/schemas.ts';
import type { DeclaredQuery } from '../rules/declarations.ts';

const PATH = '/v1/queries';

const options = {
  height: v.optional(note('Answers from the state after this block, one of the last 128.', heightNumber)),
  ...recencyParams,
};

function typedRoute(served: Route, { name, text: summary, params, result }: DeclaredQuery): Route {
  const schema = v.object({
    result: schemaOf(result, false),
    height: heightNumber,
    keys: note(
      'The keys of the state that it has read. `state_getProof` proves each at `height`.',
      v.array(v.string()),
    ),
  });
  return {
    ...served,
    id: `${INSTALLED_PREFIX.toLowerCase()}_${name.replace('.', '_')}`,
    path: `${PATH}/${name}`,
    tag: 'queries',
    summary: summary || `Answers the query ${name}.`,
    params: options,
    wholeBody: schemaOf(params, true),
    answers: { 200: { description: 'The result.', schema } },
  };
}

export function queryRoute({ ledger, payloads }: Gateway): Route {
  const served: Route = route({
    id: 'runQuery',
    method: 'POST',
    path: `${PATH}/{query}`,
    tag: 'queries',
    summary: 'Answers a query of an installed module.',
    needs: 'read',
    params: { query: text(QUERY_NAME_FORM, QUERY_NAME), ...options },
    body: v.unknown(),
    answers: {},
    errors: ['NOT_FOUND', 'QUERY_TOO_HEAVY', 'PRUNED', 'NOT_FINAL_YET'],
    typedBy: modules =>
      modules.flatMap(({ queries }) => queries.map(query => typedRoute(served, query as DeclaredQuery))),
    async answer({ params: { query, height, ...recency }, body }) {
      const at = height === undefined ? {} : { height };
      const answer = await ledger.read('module_query', { query, params: body, ...at }, recency);
      if (!answer.ok && answer.error.code === 'INVALID_PARAMS') {
        // The node names the place only in words. The state after a block has the version of the next one.
        const next = height === undefined ? null : height + 1;
        const declared = await declarationsAt(
          (method, given) => ledger.read(method, given, recency),
          moduleNameOf(query),
          next,
        );
        const shape = declared?.queries.find(({ name }) => name === query)?.params;
        if (shape !== undefined) payloads.parse(shape as Shape, body, '');
      }
      return { json: unwrap(answer) };
    },
  });
  return served;
}
