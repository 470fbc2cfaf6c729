import * as v from 'valibot';
import { configAfter, votedIn } from '../../../ledger/chain-config.ts';
import { isFixed, sectionsOf } from '../../../ledger/system/validators/parameter-change.ts';
import {
  PARAMETER_NAMES,
  PARAMETER_RANGES,
  parameterValue,
} from '../../../ledger/system/validators/parameter-ranges.ts';
import { schedule } from '../../../ledger/system/validators/voted.ts';
import { ok } from '../../../ledger/types/errors.ts';
import { type ChainReader, type Method, method, type StateReader } from '../../../node/module.ts';
import {
  countNumber,
  extended,
  heightNumber,
  named,
  note,
  nullable,
  showing,
  textLike,
  type ValueOf,
} from '../../../server/schemas.ts';

export const valueObject = named(
  'ParameterValue',
  'A value of a parameter. Sizes are in bytes and times in milliseconds. A budget of 2^53 - 1 is none.',
  v.object({ name: textLike('limits.transactionBytesMax'), value: showing(131_072, countNumber) }),
);

const parameterObject = named(
  'ParameterState',
  'A parameter with its value in force.',
  extended(valueObject, {
    range: note(
      'What a vote can set it to; null if no vote can change it.',
      nullable(v.object({ min: showing(16_384, countNumber), max: showing(307_200, countNumber) })),
    ),
  }),
);

function rangeOf(name: string, value: number, engine: string): ValueOf<typeof parameterObject>['range'] {
  if (isFixed(name, engine)) return null;
  const range = PARAMETER_RANGES.get(name)!;
  return name === 'limits.offlineWindowMs' ? { ...range, min: value } : range;
}

export function getParameters(state: StateReader, chain: ChainReader): Method {
  return method({
    name: 'validator_getParameters',
    summary:
      'Returns the engine and the parameters that are in force after the newest final block, and the values that ' +
      'are decided for later heights.',
    params: {},
    result: v.object({
      height: heightNumber,
      engine: textLike('pbft'),
      engines: note(
        'Each engine that the network has had, with the height of its first block. The last is the one in force.',
        v.array(v.object({ engine: textLike('pbft'), from: showing(1, heightNumber) })),
      ),
      parameters: v.array(parameterObject),
      scheduled: note(
        'By the height of the first block that has the values.',
        showing([], v.array(v.object({ from: heightNumber, values: v.array(valueObject) }))),
      ),
    }),
    handler() {
      const version = state.newest();
      const voted = votedIn(version);
      const config = configAfter(chain.firstConfig, { voted });
      const sections = sectionsOf(version, config);
      return ok({
        height: state.range().newest,
        engine: config.engine,
        engines: [
          { engine: chain.firstConfig.engine, from: 1 },
          ...voted.epochs.map(({ engine, after }) => ({ engine, from: after + 1 })),
        ],
        parameters: PARAMETER_NAMES.map(name => {
          const value = parameterValue(sections, name);
          return { name, value, range: rangeOf(name, value, config.engine) };
        }),
        scheduled: schedule.get(version) ?? [],
      });
    },
  });
}
