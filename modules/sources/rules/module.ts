import { ledgerModule } from '../../../ledger/module/module.ts';
import { publish } from './publish.ts';
import { abis, builds, parts, publicationsByAddress, publicationsByCode } from './state.ts';
import { store } from './store.ts';

/** The sources and ABIs of contracts. */
export const sources = ledgerModule({
  name: 'sources',
  uses: ['members', 'evm'],
  operations: [store, publish],
  state: {
    'sources/part/<hash>': { entry: parts, text: 'A part of a file, by its SHA-256.' },
    'sources/build/<hash>': {
      entry: builds,
      text: 'The files of a compiled contract, by the SHA-256 of its metadata.',
    },
    'sources/abi/<hash>': { entry: abis, text: 'The ABI in that metadata, as JSON.' },
    'sources/code/<hash>': { entry: publicationsByCode, text: 'The build that code names, by the code’s Keccak-256.' },
    'sources/contract/<address>': { entry: publicationsByAddress, text: 'The build that somebody vouches for.' },
  },
  events: { 'sources.published': { contract: 'text', name: 'text', basis: 'text', member: 'member' } },
  refusals: {
    UNKNOWN_PART: { text: 'a part of a file is not stored', concerns: 'its hash' },
    SOURCES_TOO_LARGE: { text: 'the sources are too large, or have too many parts', concerns: 'nothing' },
    MAY_NOT_VOUCH: {
      text: 'the code does not name this source, and the account may not vouch for it',
      concerns: 'the address in the payload',
    },
    ALREADY_PUBLISHED: {
      text: 'the contract has a source that this one cannot replace',
      concerns: 'the member that has published it',
    },
    BAD_METADATA: { text: 'the metadata is malformed or too large', concerns: 'the part that is wrong, or `JSON`' },
    WRONG_SOURCE: {
      text: 'a source is not the one that the metadata names',
      concerns: 'its path; nothing if their number is wrong',
    },
  },
});
