import * as v from 'valibot';
import { moduleNameOf, QUERY_NAME, QUERY_NAME_FORM } from '../../../ledger/module/installed.ts';
import { activeModules } from '../../../ledger/system/validators/module-change.ts';
import { err, type Fault, ok } from '../../../ledger/types/errors.ts';
import { didYouMean } from '../../../ledger/types/support/edit-distance.ts';
import {
  fault,
  heightNumber,
  type Method,
  method,
  note,
  readVersion,
  recentHeight,
  showing,
  text,
  textLike,
} from '../../../node/module.ts';
import type { QueryFailure } from '../realm/load.ts';
import { moduleFault } from './errors.ts';
import { lacking, type Ports, unknownModule } from './versions.ts';

function faultOf({ code, message }: QueryFailure): Fault {
  if (code === 'TOO_MUCH_WORK') return moduleFault('QUERY_TOO_HEAVY', message);
  if (code === 'MODULE_FAILED') return moduleFault('QUERY_FAILED', message);
  return fault('INVALID_PARAMS', message, {
    hint: 'quorate module show lists the parameters',
    data: { parameter: 'params' },
  });
}

export const queryMethod = ({ chain, state, installations }: Ports): Method =>
  method({
    name: 'module_query',
    summary: 'Answers a query of an installed module, from the state after a recent block.',
    notes: ['`state_getProof` proves each of `keys` at that `height`. The answer follows from those values alone.'],
    params: {
      query: showing('counter.total', text(QUERY_NAME_FORM, QUERY_NAME)),
      params: v.optional(note('As the query declares them; none by default.', showing({}, v.unknown()))),
      height: recentHeight,
    },
    result: v.object({
      result: showing({ total: '2' }, v.unknown()),
      height: heightNumber,
      keys: note('The keys of the state that the query has read.', v.array(textLike('counter/total'))),
    }),
    errors: ['NOT_FOUND', 'MODULE_NOT_INSTALLED', 'QUERY_TOO_HEAVY', 'QUERY_FAILED', 'PRUNED', 'NOT_FINAL_YET', 'BUSY'],
    handler: ({ query, params = {}, height: wanted }, context) =>
      readVersion(state, wanted, context, (view, height) => {
        const name = moduleNameOf(query);
        const version = activeModules.get(view)?.find(each => each.name === name);
        if (version === undefined) return err(unknownModule(view, name));
        const module = installations().find(version.hash);
        if (module === null) return err(lacking(version.hash));
        const names = module.declarations.queries.map(each => each.name);
        if (!names.includes(query)) {
          const hint = didYouMean(query, names, `it has ${names.join(', ') || 'none'}`);
          return err(fault('NOT_FOUND', `the module ${name} has no query ${query}`, { hint }));
        }
        const keys: string[] = [];
        function get(key: string): Uint8Array | null {
          keys.push(key);
          return view.get(key);
        }
        const { chainId, time } = chain.header(height)!.header;
        const answer = module.query({ chainId, time, height, state: { get } }, query, params);
        return answer.ok ? ok({ result: answer.value, height, keys }) : err(faultOf(answer.error));
      }),
  });
