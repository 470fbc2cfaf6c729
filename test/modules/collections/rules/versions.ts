/** Versions that the accounts of a test ledger write and anchor. */
import { sha256Hex } from '#crypto';
import { type Bytes, concatBytes, utf8 } from '../../../../ledger/types/bytes.ts';
import { encode } from '../../../../ledger/types/codec.ts';
import type { Hash } from '../../../../ledger/types/ids.ts';
import type { Operation } from '../../../../ledger/types/transaction.ts';
import { anchor } from '../../../../modules/collections/rules/anchor.ts';
import type { Disclosure } from '../../../../modules/collections/rules/disclosure.ts';
import { create } from '../../../../modules/collections/rules/membership.ts';
import { type Header, idOf, SALT_BYTES, version } from '../../../../modules/collections/rules/version.ts';
import { CHAIN_ID, member, op, type TestAccount } from '../../../unit/ledger/fixtures.ts';

export interface Bid extends Disclosure {
  readonly id: Hash;
}

/** Its signature is zeros, as the ledger does not check that. */
export function bidOf(author: TestAccount, value: string, fields: Partial<Header> = {}): Bid {
  const body: Bytes = concatBytes(new Uint8Array(SALT_BYTES).fill(7), utf8(value));
  const header: Header = {
    collection: 'bids',
    key: 'Äpfel',
    kind: 'value',
    author: author.address,
    session: new Uint8Array(8),
    time: 5,
    context: [],
    erasesAt: null,
    size: body.length,
    digest: sha256Hex(body),
    ...fields,
  };
  const signed = { header, key: author.keys[0]!, signature: new Uint8Array(64) };
  return { id: idOf(CHAIN_ID, header), version: encode(version, signed), body };
}

export const creating = (name = 'bids', how = create): Operation =>
  op(how, { name, members: [member('org0'), member('org1')], writeQuorum: 'one', readQuorum: 'one' });

export const anchoring = ({ id }: Bid, name = 'bids'): Operation => op(anchor, { name, version: id });
