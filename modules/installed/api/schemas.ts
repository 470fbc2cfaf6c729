import * as v from 'valibot';
import {
  countNumber,
  hashText,
  heightNumber,
  named,
  note,
  nullable,
  showing,
  text,
  textLike,
} from '../../../server/schemas.ts';

export const moduleNameText = showing(
  'counter',
  text('the name of a module: 1 to 24 lower-case letters', /^[a-z]{1,24}$/),
);

const shape = note(
  'A type, as modules/installed/SPEC.md describes it.',
  showing({ type: 'struct', fields: {} }, v.unknown()),
);
const sentence = textLike('');
const names = v.array(textLike('counter.added'));

export const declarationsObject = named(
  'ModuleDeclarations',
  'What a version of an installed module declares.',
  v.object({
    name: moduleNameText,
    text: sentence,
    operations: v.array(
      v.object({
        kind: textLike('counter.add'),
        text: sentence,
        payload: shape,
        hasSigners: note('Whether it takes effect only once several members have sent it.', v.boolean()),
      }),
    ),
    queries: v.array(v.object({ name: textLike('counter.total'), text: sentence, params: shape, result: shape })),
    state: v.array(
      v.object({
        key: note('The form of its keys.', textLike('counter/total')),
        text: sentence,
        value: shape,
        earlier: note('The types that its migrations read, the oldest first.', showing([], v.array(shape))),
        isListed: v.boolean(),
      }),
    ),
    events: note(
      'By kind, the type of each attribute.',
      showing({ 'counter.added': { amount: 'amount' } }, v.record(v.string(), v.record(v.string(), v.string()))),
    ),
    refusals: note('A sentence for each code.', showing({}, v.record(v.string(), v.string()))),
    tables: v.array(
      v.object({
        name: textLike('additions'),
        text: sentence,
        key: showing([], names),
        events: names,
        deletedBy: showing([], names),
      }),
    ),
  }),
);

export const versionObject = named(
  'ModuleVersion',
  'A bundle that the validators have admitted.',
  v.object({
    version: note('Counts the versions of its module, from 1.', showing(1, countNumber)),
    hash: note('SHA-256 of the bundle.', hashText),
    from: note('The first height that runs it.', heightNumber),
    isInstalled: note('Whether the node that answers has it.', v.boolean()),
  }),
);

export const moduleObject = named(
  'InstalledModule',
  'A module that operators install.',
  v.object({
    name: moduleNameText,
    active: note('The version that the next block runs; null while the first waits.', nullable(versionObject)),
    scheduled: note('A version that waits for its height.', showing(null, nullable(versionObject))),
    declarations: note(
      'Of the active version; null if there is none, or the node lacks it.',
      nullable(declarationsObject),
    ),
  }),
);

export const exampleObject = named(
  'ModuleExample',
  'What a migration of an entry returns for a made-up value, or its key function for a list of parts.',
  v.object({
    entry: textLike('shop/price/<id>'),
    migration: note('From 0; null for the key function.', nullable(countNumber)),
    input: showing(['Part 1'], v.unknown()),
    output: showing('shop/price/Part 1', v.unknown()),
  }),
);
