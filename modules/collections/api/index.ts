import * as v from 'valibot';
import { publicKeyText } from '../../../ledger/crypto/keys.ts';
import { unconfirmed } from '../../../ledger/modules/members/confirmation.ts';
import { decodeTrusted } from '../../../ledger/types/codec.ts';
import { err, ok } from '../../../ledger/types/errors.ts';
import type { MemberId } from '../../../ledger/types/ids.ts';
import { formatTimestamp } from '../../../node/json.ts';
import { memberText } from '../../../node/rpc/accounts.ts';
import { type Method, method } from '../../../node/rpc/method.ts';
import type { ModuleApi } from '../../../node/rpc/module-api.ts';
import { listPage, pageObject, pageParams, presentPage } from '../../../node/rpc/pagination.ts';
import type { StateEntry } from '../../../node/rpc/ports.ts';
import { chainIdText, extended, keyText, named, note, timeText } from '../../../node/rpc/schemas.ts';
import { type Collection, collections, consents } from '../rules/collection.ts';
import { neededFor } from '../rules/membership.ts';
import { type CollectionPorts, unknownCollection } from './admission.ts';
import { type Host, startHost } from './host.ts';
import { readMethods } from './reads.ts';
import { memberList, nameText, quorumText } from './schemas.ts';
import { putMethod } from './writes.ts';

const CONSENTS_SHOWN = 100;

const collectionObject = named(
  'Collection',
  'A private collection: who is in it, and how many of them writes and reads need by default.',
  v.object({ name: nameText, members: memberList, writeQuorum: quorumText, readQuorum: quorumText }),
);

const present = (name: string, { members, writeQuorum, readQuorum }: Collection) => ({
  name,
  members,
  writeQuorum,
  readQuorum,
});

function ledgerMethods({ state, chain, host }: CollectionPorts): Method[] {
  return [
    method({
      name: 'collection_get',
      summary:
        'Returns a collection, the changes of its members that wait for consent, and whether this node keeps it.',
      params: { name: nameText },
      result: extended(collectionObject, {
        changes: v.array(v.object({ member: memberText, joins: v.boolean(), missing: memberList })),
        node: note(
          'What a client needs to sign versions and proofs of access.',
          v.object({ isReplica: v.boolean(), key: keyText, chainId: chainIdText, now: timeText }),
        ),
      }),
      errors: ['NOT_FOUND'],
      async handler({ name }) {
        const collection = collections.get(state.newest(), name);
        if (collection === null) return err(unknownCollection(name));
        const { members, epoch } = collection;
        const prefix = consents.path(name, '' as MemberId);
        const changes = (await state.list(prefix, null, CONSENTS_SHOWN, state.range().newest)).flatMap(
          ([path, value]) => {
            const [member, given] = [path.slice(prefix.length) as MemberId, decodeTrusted(consents.codec, value)];
            const missing = neededFor(collection, member).filter(each => !given.members.includes(each));
            return given.epoch === epoch ? { member, joins: !members.includes(member), missing } : [];
          },
        );
        const node = {
          isReplica: members.includes(host().member()!) && unconfirmed.get(state.newest(), host().nodeKey) === null,
          key: publicKeyText(host().nodeKey),
          chainId: chain.status().chainId,
          now: formatTimestamp(Date.now()),
        };
        return ok({ ...present(name, collection), changes, node });
      },
    }),
    method({
      name: 'collection_list',
      summary: 'Lists the collections.',
      params: pageParams,
      result: pageObject(collectionObject),
      work: 'list',
      async handler(page, context) {
        const prefix = collections.path('');
        const entries = await listPage(state, prefix, page, state.range().newest);
        const presentEntry = ([path, value]: StateEntry) =>
          present(path.slice(prefix.length), decodeTrusted(collections.codec, value));
        return ok(await presentPage(entries, prefix, page, context, presentEntry));
      },
    }),
  ];
}

export const collectionsApi: ModuleApi = {
  name: 'collections',
  start: startHost,
  methods({ chain, state, services }) {
    const ports = { chain, state, host: () => services.get('collections') as Host };
    return [...ledgerMethods(ports), putMethod(ports), ...readMethods(ports)];
  },
};
