/** The API of sources, and its methods that return what is published. */
import * as v from 'valibot';
import { formatTimestamp } from '../../../client/text/timestamp.ts';
import { toBase64 } from '../../../client/transactions/transaction-file.ts';
import { type Bytes, concatBytes, utf8 } from '../../../ledger/types/bytes.ts';
import { err, ok } from '../../../ledger/types/errors.ts';
import { type Method, type ModuleApi, type ModulePorts, method, type StateVersion } from '../../../node/module.ts';
import { fault } from '../../../server/errors.ts';
import { base64Text, note, nullable, textLike, type ValueOf } from '../../../server/schemas.ts';
import { address, lower } from '../../evm/api/schemas.ts';
import { ledgerTokenAt } from '../../evm/queries/addresses.ts';
import { LEDGER_ADDRESS } from '../../evm/rules/addresses.ts';
import type { Hex } from '../../evm/rules/port.ts';
import { builds, parts, publicationOf } from '../rules/state.ts';
import { LEDGER_ABI, LEDGER_SOURCE, TOKEN_ABI } from './built-in.ts';
import { abiTextOf } from './contracts.ts';
import { decodingMethods, viewMethods } from './reading.ts';
import { sourceObject } from './schemas.ts';

function sourceOf(state: StateVersion, at: Hex): ValueOf<typeof sourceObject> | null {
  const builtIn = { basis: 'ledger', published: null, compiler: '' } as const;
  const token = ledgerTokenAt(state, at);
  if (token !== null) return { name: token, ...builtIn, main: '', files: [], abi: JSON.stringify(TOKEN_ABI) };
  if (at === LEDGER_ADDRESS) {
    const { path, text } = LEDGER_SOURCE;
    const files = [{ path, bytes: utf8(text).length }];
    return { name: 'ILedger', ...builtIn, main: path, files, abi: JSON.stringify(LEDGER_ABI) };
  }
  const publication = publicationOf(state, at);
  if (publication === null) return null;
  const { name, basis, build, publisher, member, time, transaction } = publication;
  const { compiler, main, files } = builds.get(state, build)!;
  return {
    name,
    basis,
    published: { publisher, member, time: formatTimestamp(time), transaction },
    compiler,
    main,
    files: files.map(({ path, bytes }) => ({ path, bytes })),
    abi: abiTextOf(state, build),
  };
}

function fileOf(state: StateVersion, at: Hex, path: string | undefined): Bytes | null {
  if (at === LEDGER_ADDRESS) return path === LEDGER_SOURCE.path ? utf8(LEDGER_SOURCE.text) : null;
  const publication = publicationOf(state, at);
  const build = publication && builds.get(state, publication.build);
  const ids = path === undefined ? build?.metadata : build?.files.find(file => file.path === path)?.parts;
  return ids === undefined ? null : concatBytes(...ids.map(id => parts.get(state, id)!));
}

const publishedMethods = ({ state }: ModulePorts): Method[] => [
  method({
    name: 'sources_get',
    summary: 'Returns the ABI and the list of sources of a contract, or null if none are published.',
    notes: ['For a proxy, these are its own. `sources_getNames` gives the address of its implementation.'],
    params: { address },
    result: nullable(sourceObject),
    handler: params => ok(sourceOf(state.newest(), lower(params.address))),
  }),
  method({
    name: 'sources_getFile',
    summary: 'Returns a published source of a contract, or its metadata.',
    params: { address, path: v.optional(note('Without it, the metadata.', textLike('src/Escrow.sol'))) },
    result: v.object({ content: base64Text }),
    errors: ['NOT_FOUND'],
    handler(params) {
      const file = fileOf(state.newest(), lower(params.address), params.path);
      if (file !== null) return ok({ content: toBase64(file) });
      return err(fault('NOT_FOUND', 'no such file is published', { hint: 'the page of the contract lists its files' }));
    },
  }),
];

export const sourcesApi: ModuleApi = {
  name: 'sources',
  methods: ports => [...publishedMethods(ports), ...decodingMethods(ports), ...viewMethods(ports)],
};
