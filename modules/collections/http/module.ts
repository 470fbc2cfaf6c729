/** Reads and writes the values of private collections, as the account of the gateway. */

import * as v from 'valibot';
import { formatTimestamp } from '../../../client/text/timestamp.ts';
import {
  type Call,
  type Gateway,
  invalidAt,
  type ModuleHttp,
  Problem,
  type Route,
  route,
} from '../../../gateways/http/module.ts';
import { fromBase64 } from '../../../ledger/module/json.ts';
import { err, type Fault, ok, type Result, unwrap } from '../../../ledger/types/errors.ts';
import { BoundedMap } from '../../../ledger/types/support/bounded-map.ts';
import { fault } from '../../../server/errors.ts';
import type { Answer } from '../../../server/routes/protocol.ts';
import {
  addressText,
  base64Text,
  hashText,
  integer,
  named,
  note,
  nullable,
  showing,
  textLike,
  timeText,
} from '../../../server/schemas.ts';
import { type CollectionClient, collectionClient, type Written } from '../client/collection.ts';
import { asResult } from '../client/listings.ts';
import { isCollectionName, NAME_FORM } from '../rules/collection.ts';
import { isKey, KEY_FORM, VALUE_BYTES_MAX } from '../rules/version.ts';

/** Callers choose the names, and each client has connections of its own. */
const CLIENTS_MAX = 64;
const KEYS_PER_PAGE = 100;

const textOf = (example: string, accepts: (text: string) => boolean, form: string) =>
  showing(example, v.pipe(v.string(), v.check(accepts), v.description(form)));

const collection = textOf('prices', isCollectionName, NAME_FORM);
const key = textOf('juice', isKey, KEY_FORM);
const context = v.optional(
  note('That of a read: the write replaces exactly the versions that it has returned.', textLike('0000')),
);
const members = v.array(textLike('org0'));

const valueObject = named(
  'PrivateValue',
  'What a key of a private collection holds.',
  v.object({
    versions: note(
      'None if the key has no value. Several were written concurrently: a write with `context` replaces them.',
      v.array(
        v.object({
          id: hashText,
          value: note('null for a deletion.', nullable(base64Text)),
          author: addressText,
          member: textLike('org0'),
          time: timeText,
          expires: nullable(timeText),
        }),
      ),
    ),
    context: textLike('0000'),
  }),
);

const written = {
  200: {
    description: 'It is written, now or earlier.',
    schema: named(
      'PrivateWrite',
      'A new version.',
      v.object({ id: hashText, members: note('Those that hold it.', members) }),
    ),
  },
};

const ERRORS = ['NOT_FOUND', 'ACCESS_REFUSED', 'NOT_A_REPLICA', 'TOO_FEW_REPLICAS'];
const WRITE_NOTE =
  'The idempotency key is kept in the history of the key, not on the ledger. So it holds for this key of this ' +
  'collection, until it is purged.';

type Use<T> = (client: CollectionClient) => Promise<Result<T, Fault>>;

const isUnknown = (result: Result<unknown, Fault>): boolean => !result.ok && result.error.code === 'NOT_FOUND';

async function pageOf(keys: AsyncIterable<{ readonly key: string }>): Promise<Result<object, Fault>> {
  const items: string[] = [];
  for await (const listed of keys) {
    if (items.length === KEYS_PER_PAGE) return ok({ items, next: items.at(-1) });
    items.push(listed.key);
  }
  return ok({ items, next: null });
}

class Collections {
  readonly #gateway: Gateway;
  readonly #clients = new BoundedMap<string, CollectionClient>(CLIENTS_MAX);
  readonly #writes = new Map<string, Promise<unknown>>();

  constructor(gateway: Gateway) {
    this.#gateway = gateway;
  }

  /** Collections work without a quorum of validators, so these are asked only if the node does not know the name. */
  async use<T>(name: string, use: Use<T>): Promise<Result<T, Fault>> {
    const { ledger, nodes, wallet } = this.#gateway;
    if (!this.#clients.has(name))
      this.#clients.set(name, collectionClient(name, wallet, { urls: nodes.urls, pin: nodes.pin }));
    const client = this.#clients.get(name)!;
    const first = await use(client);
    if (!isUnknown(first)) return first;
    unwrap(await ledger.read('collection_get', { name }, {}));
    const second = await use(client);
    return isUnknown(second) ? err(fault('NOT_CURRENT', `the node that keeps ${name} is behind`)) : second;
  }

  /** A retry waits for the attempt that is under way, so that it finds its version. */
  async write({ params, idempotencyKey }: Call<{ collection: string }>, use: Use<Written>): Promise<Answer> {
    const run = () => this.use(params.collection, use);
    const writing = (this.#writes.get(idempotencyKey) ?? Promise.resolve()).then(run, run);
    this.#writes.set(idempotencyKey, writing);
    try {
      const result = await writing;
      if (!result.ok && ['NAME_TAKEN', 'KEY_PURGED'].includes(result.error.code))
        throw new Problem(409, result.error, { final: true });
      return { json: unwrap(result) };
    } finally {
      if (this.#writes.get(idempotencyKey) === writing) this.#writes.delete(idempotencyKey);
    }
  }
}

const path = '/v1/collections/{collection}/value';
const PUT = 'collections.put';
const DELETE = 'collections.delete';

const getRoute = (collections: Collections): Route =>
  route({
    id: 'getPrivateValue',
    method: 'GET',
    path,
    tag: 'private',
    summary: 'Returns the value of a key.',
    needs: 'read',
    params: { collection, key },
    answers: { 200: { description: 'Its versions.', schema: valueObject } },
    errors: ERRORS,
    async answer({ params }) {
      const current = unwrap(await collections.use(params.collection, client => client.get(params.key)));
      const versions = current.versions.map(({ id, kind, value, author, member, time, erasesAt }) => ({
        id,
        value: kind === 'deletion' ? null : value.toBase64(),
        author,
        member,
        time: formatTimestamp(time),
        expires: erasesAt ? formatTimestamp(erasesAt) : null,
      }));
      return { json: { versions, context: current.context } };
    },
  });

const putRoute = (collections: Collections): Route =>
  route({
    id: 'putPrivateValue',
    method: 'PUT',
    path,
    tag: 'private',
    summary: 'Sets the value of a key. For scopes, its kind is `collections.put`.',
    notes: [WRITE_NOTE],
    needs: 'submit',
    kind: PUT,
    params: { collection, key, context },
    body: v.strictObject({
      value: note('Up to 16 MiB.', base64Text),
      ttlMs: v.optional(note('After this time, the version is erased.', integer('a positive integer', 1, 2 ** 42 - 1))),
    }),
    bodyBytesMax: 1.5 * VALUE_BYTES_MAX,
    answers: written,
    errors: [...ERRORS, 'NOT_YOUR_FOLDER', 'CONFLICT', 'NAME_TAKEN', 'KEY_PURGED'],
    answer(call) {
      const { params, body, idempotencyKey: once } = call;
      const value = fromBase64(body.value);
      if (value === null) throw invalidAt('/value', 'must be base64, with padding');
      const options = { once, context: params.context, ttlMs: body.ttlMs };
      return collections.write(call, client => client.put(params.key, value, options));
    },
  });

const deleteRoute = (collections: Collections): Route =>
  route({
    id: 'deletePrivateValue',
    method: 'DELETE',
    path,
    tag: 'private',
    summary: 'Deletes the value of a key, but not its history. For scopes, its kind is `collections.delete`.',
    notes: [WRITE_NOTE],
    needs: 'submit',
    kind: DELETE,
    params: { collection, key, context },
    answers: written,
    errors: [...ERRORS, 'NOT_YOUR_FOLDER', 'CONFLICT', 'NAME_TAKEN', 'KEY_PURGED'],
    answer(call) {
      const { params, idempotencyKey: once } = call;
      const options = { once, context: params.context };
      return collections.write(call, client => client.delete(params.key, options));
    },
  });

const listRoute = (collections: Collections): Route =>
  route({
    id: 'listPrivateKeys',
    method: 'GET',
    path: '/v1/collections/{collection}/keys',
    tag: 'private',
    summary: `Lists the keys that have a value, in order, ${KEYS_PER_PAGE} at a time.`,
    needs: 'read',
    params: { collection, prefix: v.optional(key), after: v.optional(note('The `next` of the page before.', key)) },
    answers: {
      200: {
        description: 'A page.',
        schema: v.object({ items: v.array(key), next: showing(null, nullable(v.string())) }),
      },
    },
    errors: ERRORS,
    async answer({ params: { collection: name, prefix, after } }) {
      const page = await collections.use(name, client => pageOf(client.keys(prefix, { after })).catch(asResult));
      return { json: unwrap(page) };
    },
  });

export const collectionsHttp: ModuleHttp = {
  routes(gateway) {
    const collections = new Collections(gateway);
    return [getRoute, putRoute, deleteRoute, listRoute].map(routeOf => routeOf(collections));
  },
  tags: { private: 'The values of private collections, which never reach the ledger.' },
  kinds: [PUT, DELETE],
};
