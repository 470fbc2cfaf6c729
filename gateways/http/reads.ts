/** A route for each method of the node's API that reads the ledger, made from its declaration. */
import * as v from 'valibot';
import type { MethodName } from '../../client/api.ts';
import { unwrap } from '../../ledger/types/errors.ts';
import type { MethodGroup } from '../../node/composition/declarations.ts';
import { type Method, unwrapOptional } from '../../node/rpc/method.ts';
import { exampleParams } from '../../node/rpc/openrpc/structure.ts';
import { showing } from '../../server/schemas.ts';
import { type Ledger, recencyParams } from './ledger.ts';
import { type Route, route } from './server/route.ts';

/** Callers of the gateway have no signed transactions. */
const isServed = ({ name, scope, params }: Method): boolean =>
  scope === 'read' && 'consistency' in params.entries && name !== 'tx_simulate';

const fitsQuery = (schema: v.ObjectEntries[string]): boolean =>
  ['string', 'number', 'boolean', 'picklist'].includes(unwrapOptional(schema).type);

function readRoute(method: Method, tag: string, ledger: Ledger): Route {
  const { name, summary, notes = [], result, errors } = method;
  const { consistency: _, ...own } = method.params.entries;
  const isQuery = Object.values(own).every(fitsQuery);
  return route({
    id: name,
    method: isQuery ? 'GET' : 'POST',
    path: `/v1/read/${name}`,
    tag,
    summary,
    notes,
    needs: 'read',
    params: { ...(isQuery && own), ...recencyParams },
    ...(!isQuery && { body: showing(exampleParams(method), v.strictObject(own) as v.GenericSchema<object>) }),
    answers: { 200: { description: 'The result.', schema: result } },
    errors,
    async answer({ params: { consistency, minHeight, ...query }, body }) {
      const given = (isQuery ? query : body) as never;
      return { json: unwrap(await ledger.read(name as MethodName, given, { consistency, minHeight })) };
    },
  });
}

export const readRoutes = (groups: readonly MethodGroup[], ledger: Ledger): Route[] =>
  groups.flatMap(({ name, methods }) =>
    methods.filter(isServed).map(method => readRoute(method, name === 'node' ? 'ledger' : name, ledger)),
  );
