/** The state has anchors by account. This index has them by version, and by collection and time. */
import type { Address } from '../../../ledger/types/address.ts';
import type { Bytes } from '../../../ledger/types/bytes.ts';
import { decodeTrusted } from '../../../ledger/types/codec.ts';
import type { Hash } from '../../../ledger/types/ids.ts';
import type { StateIndex } from '../../../node/module.ts';
import { anchors } from '../rules/collection.ts';

const FAMILY = 'collections/anchor/';

export const versionPrefix = (start: string): string => `versions/${start}`;
export const collectionPrefix = (name: string): string => `times/${name}/`;

/** Keys of both orders end with the version and the account. */
function endOf(stateKey: string): string {
  const [account, version] = stateKey.slice(FAMILY.length).split('/');
  return `${version}/${account}`;
}

export function anchorIn(listedKey: string): { readonly version: Hash; readonly account: Address } {
  const [version, account] = listedKey.split('/').slice(-2);
  return { version: version as Hash, account: account as Address };
}

export const anchorIndex: StateIndex = {
  type: 'state',
  name: 'the index of anchors',
  prefix: 'collections/',
  listedKeys: key => (key.startsWith(FAMILY) ? [versionPrefix(endOf(key))] : []),
  derive(_reader, keys) {
    // An anchor is never changed or deleted.
    function add(entries: readonly (readonly [key: string, value: Bytes | null])[]): void {
      for (const [key, value] of entries) {
        if (value === null || !key.startsWith(FAMILY)) continue;
        const { collection, time } = decodeTrusted(anchors.codec, value);
        keys.add(`${collectionPrefix(collection)}${String(time).padStart(16, '0')}/${endOf(key)}`);
      }
    }
    return { load: add, apply: add };
  },
};
