/** Reads contracts by their ABIs. Both the ABIs and the data can be hostile, so all of it runs in slices. */
import * as v from 'valibot';
import { err, type Fault, ok, type Result } from '../../../ledger/types/errors.ts';
import type { Coroutine } from '../../../ledger/types/support/coroutine.ts';
import { type CallContext, type Method, type ModulePorts, method, runWork } from '../../../node/module.ts';
import { fault } from '../../../server/errors.ts';
import type { ModuleWork } from '../../../server/scheduling/work.ts';
import { countNumber, note, nullable, oneOf, showing, textLike } from '../../../server/schemas.ts';
import { address, data, hash, lower } from '../../evm/api/schemas.ts';
import { DATA_LENGTH_MAX } from '../../evm/client/encoded.ts';
import { QUESTIONS_MAX, TOTAL_LENGTH_MAX } from '../client/questions.ts';
import { Contracts } from './contracts.ts';
import { decodedObject, viewObject } from './schemas.ts';

/** A run can hold a few megabytes. Views have a class of their own, so that costly ones delay no other page. */
const DECODING: ModuleWork = { name: 'sources.decode', total: 8, perCaller: 4 };
const VIEWING: ModuleWork = { name: 'sources.view', total: 2, perCaller: 1 };
const ITEMS_PER_CALL = 20;
const COST = `1, and 1 for every ${ITEMS_PER_CALL} items`;
const ARGUMENT_LENGTH_MAX = 1_000;
const ARGUMENTS_MAX = 32;

const upTo = <S extends v.GenericSchema>(count: number, item: S) =>
  v.pipe(v.array(item), v.maxLength(count), v.description(`a list of up to ${count}`));

const question = v.object({
  type: oneOf('call', 'deployment', 'log', 'revert'),
  address: note('Of the contract that was called or deployed, or has emitted the log.', address),
  data: note('The input, the data of the log, or what it has reverted with.', data),
  topics: v.optional(upTo(4, hash)),
});

/** The library for ABIs is loaded with the first call: most nodes never need it. */
const loadReaders = () => import('./readers.ts');

async function read<T>(
  ports: ModulePorts,
  work: ModuleWork,
  itemCount: number,
  context: CallContext,
  steps: (contracts: Contracts, readers: Awaited<ReturnType<typeof loadReaders>>) => Coroutine<Result<T, Fault>>,
): Promise<Result<T, Fault>> {
  const limited = context.charge(Math.floor(itemCount / ITEMS_PER_CALL));
  if (limited) return err(limited);
  const readers = await loadReaders();
  // A call that waits for its turn must not hold on to a state.
  function* inTurn(): Coroutine<Result<T, Fault>> {
    return yield* steps(new Contracts(ports), readers);
  }
  return runWork(work, context, inTurn());
}

export const decodingMethods = (ports: ModulePorts): Method[] => [
  method({
    name: 'sources_decode',
    summary: 'Decodes calls, deployments, logs and reverts. An item that no published ABI describes gives null.',
    notes: [
      'It uses the ABIs, implementations and members of the present, also for an old transaction.',
      'An item has up to 16 KiB of arguments, and all together 256 KiB.',
      'Of a deployment, the end of its input is enough.',
    ],
    cost: COST,
    params: { items: upTo(QUESTIONS_MAX, question) },
    result: v.array(nullable(decodedObject)),
    errors: ['RATE_LIMITED'],
    handler({ items }, context) {
      const lengths = items.map(item => item.data.length);
      if (Math.max(...lengths) > DATA_LENGTH_MAX || lengths.reduce((a, b) => a + b, 0) > TOTAL_LENGTH_MAX)
        return err(fault('INVALID_PARAMS', 'the data is too long', { hint: 'send fewer items, or only a selector' }));
      return read(ports, DECODING, items.length, context, function* (contracts, { Decoder }) {
        const decoder = new Decoder(contracts);
        const answers = [];
        for (const { type, topics = [], ...item } of items) {
          const contract = yield* contracts.at(lower(item.address));
          answers.push(contract && (yield* decoder[type](contract, lower(item.data), topics.map(lower))));
          yield;
        }
        return ok(answers);
      });
    },
  }),
  method({
    name: 'sources_getNames',
    summary: 'Returns the names of contracts, and the units of those that are tokens. Other addresses give null.',
    cost: COST,
    params: { addresses: upTo(QUESTIONS_MAX, address) },
    result: v.array(
      nullable(
        v.object({
          name: note('For a proxy, that of its implementation.', nullable(textLike('Coin'))),
          token: note('The token of the ledger that it is.', showing(null, nullable(v.string()))),
          implementation: note('null unless it is a proxy.', nullable(address)),
          unit: note(
            'The symbol is in quotes unless it is a token of the ledger.',
            nullable(v.object({ symbol: textLike('QRT'), decimals: countNumber })),
          ),
        }),
      ),
    ),
    errors: ['RATE_LIMITED'],
    handler: ({ addresses }, context) =>
      read(ports, DECODING, addresses.length, context, function* (contracts, { Decoder }) {
        const { units } = new Decoder(contracts);
        const answers = [];
        for (const at of addresses.map(lower)) {
          const contract = yield* contracts.at(at);
          const found = yield* units.of(at);
          const unit = found && { symbol: found.symbol, decimals: found.decimals };
          const implementation = contract?.delegates.slice(1).at(-1) ?? null;
          answers.push(contract && { name: contract.name, token: contract.token, implementation, unit });
          yield;
        }
        return ok(answers);
      }),
  }),
];

export const viewMethods = (ports: ModulePorts): Method[] => [
  method({
    name: 'sources_getViews',
    summary: 'Lists up to 100 view functions of a contract, with the results of those that take no arguments.',
    cost: '6',
    params: { address },
    result: v.array(viewObject),
    errors: ['RATE_LIMITED'],
    handler: (params, context) =>
      read(ports, VIEWING, QUESTIONS_MAX, context, function* (contracts, { allViews }) {
        const contract = yield* contracts.at(lower(params.address));
        return ok(contract === null ? [] : yield* allViews(contracts, contract));
      }),
  }),
  method({
    name: 'sources_callView',
    summary: 'Runs a view function of a contract with up to 5,000,000 gas, and decodes its result.',
    params: {
      address,
      signature: textLike('balanceOf(address)'),
      arguments: note(
        'As for `quorate contract call`.',
        showing([`0x${'ab'.repeat(20)}`], upTo(ARGUMENTS_MAX, v.pipe(v.string(), v.maxLength(ARGUMENT_LENGTH_MAX)))),
      ),
    },
    result: viewObject,
    errors: ['NOT_FOUND'],
    handler: (params, context) =>
      read(ports, VIEWING, 1, context, function* (contracts, { oneView }) {
        const contract = yield* contracts.at(lower(params.address));
        if (contract === null) return err(fault('NOT_FOUND', `there is no contract at ${params.address}`));
        return yield* oneView(contracts, contract, params.signature, params.arguments);
      }),
  }),
];
