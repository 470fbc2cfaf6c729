/**
 * The members of the cluster: the gateways of this member for this namespace. Clients replace their endpoints with that
 * list, so it is complete or refused. Gateways find each other in the key-value store, which takes no revision of theirs.
 */

import { hostname } from 'node:os';
import { status } from '@grpc/grpc-js';
import * as v from 'valibot';
import { sha256Hex } from '#crypto';
import { everyItem } from '../../../../client/reading/pages.ts';
import { sendTransaction } from '../../../../client/transactions/send.ts';
import { operationOf } from '../../../../client/transactions/transaction.ts';
import { remove } from '../../../../ledger/system/kv/delete.ts';
import { put } from '../../../../ledger/system/kv/put.ts';
import { utf8 } from '../../../../ledger/types/bytes.ts';
import { unwrap } from '../../../../ledger/types/errors.ts';
import type { Operation } from '../../../../ledger/types/transaction.ts';
import { isLoopback } from '../../../../server/endpoint.ts';
import type { Backend } from '../namespace/gateway.ts';
import { EtcdError } from './errors.ts';

/** A gateway that is restarted stays in the list meanwhile. */
const TTL_MS = 300_000;
const RENEWAL_MS = 120_000;

/** Every member can read it, so it has no name or address but the one that was given for that. */
const announcement = v.object({
  /** Of 15 hex digits, and the same after a restart. */
  id: v.pipe(v.string(), v.regex(/^[0-9a-f]{15}$/)),
  namespace: v.string(),
  url: v.nullable(v.string()),
  /** A hash of the machine and the address that it listens on. */
  place: v.string(),
  port: v.number(),
  isSecure: v.boolean(),
  isLoopback: v.boolean(),
});
const stored = v.pipe(v.string(), v.parseJson(), announcement);
type Announcement = v.InferOutput<typeof announcement>;

const idOf = (text: string): string => sha256Hex(utf8(text)).slice(0, 15);
const numberOf = ({ id }: Announcement): string => BigInt(`0x${id}`).toString();
const schemeOf = ({ isSecure }: Announcement): string => (isSecure ? 'https' : 'http');

const unnamed = (): EtcdError =>
  new EtcdError(
    status.FAILED_PRECONDITION,
    'the address of another gateway of this member is not known: start each with --advertise-client-url',
  );

/** For a client that has called `own` at `authority`. Null if only the clients of another machine reach `other`. */
function urlOf(other: Announcement, own: Announcement, authority: string): string | null {
  if (other.url !== null) return other.url;
  if (other.id === own.id) return `${schemeOf(own)}://${authority}`;
  const port = `:${own.port}`;
  if (other.place === own.place && authority.endsWith(port))
    return `${schemeOf(other)}://${authority.slice(0, -port.length)}:${other.port}`;
  if (other.place !== own.place && other.isLoopback) return null;
  throw unnamed();
}

export interface Cluster {
  /** Of this gateway, in decimal. */
  readonly memberId: string;
  members(authority: string): Promise<object[]>;
}

export async function joinCluster({ namespace, wallet, options, port, onFault }: Backend): Promise<Cluster> {
  const { rpc, member, name } = namespace;
  const prefix = `${member}/etcd-gateways/`;
  const url = options.advertiseClientUrl ?? null;
  const place = idOf(`${hostname()} ${options.host}`);
  const id = idOf(url ?? `${place} ${port}`);
  const isSecure = options.certFile !== undefined;
  const own: Announcement = { id, namespace: name, url, place, port, isSecure, isLoopback: isLoopback(options.host) };

  const send = (operation: Operation) =>
    sendTransaction(rpc, wallet, [operation], { timeoutMs: RENEWAL_MS, signal: namespace.stopped });

  async function announce(): Promise<void> {
    const value = utf8(JSON.stringify(own));
    const sent = await send(operationOf(put, { key: prefix + id, value, ttlMs: TTL_MS, condition: null }));
    if (!sent.ok) onFault(sent.error);
  }

  async function members(authority: string): Promise<object[]> {
    const entries = unwrap(await everyItem(rpc, 'kv_list', { prefix, consistency: 'linearizable' }));
    // An administrator can write there too, and must not lead the member's clients elsewhere.
    const others = entries
      .filter(entry => entry.member === member)
      .map(({ value }) => v.safeParse(stored, Buffer.from(value, 'base64').toString()))
      .flatMap(parsed => (parsed.success ? parsed.output : []))
      .filter(other => other.namespace === name && other.id !== id);
    return [own, ...others].flatMap(each => {
      const found = urlOf(each, own, authority);
      return found === null ? [] : { ID: numberOf(each), name: `${member}-${each.id}`, clientURLs: [found] };
    });
  }

  await announce();
  namespace.every(RENEWAL_MS, async () => {
    await announce();
    for (const { key } of unwrap(await everyItem(rpc, 'kv_list', { prefix, expired: true })))
      await send(operationOf(remove, { key, condition: { type: 'absent' } }));
  });
  return { memberId: numberOf(own), members };
}
