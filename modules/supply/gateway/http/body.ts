/** Reads the bodies of requests. */

import type { IncomingMessage } from 'node:http';
import * as v from 'valibot';
import { normaliseUtf8 } from '../../../../client/text/decode-text.ts';
import { fromUtf8 } from '../../../../ledger/types/bytes.ts';
import { receiveBody } from '../../../../server/http/request-body.ts';
import { invalid, Refusal } from './answer.ts';
import { headerOf } from './negotiation.ts';

/** Of queries and subscriptions, which are kept. */
const DEFINITION_BYTES_MAX = 16 * 1024;

/** Returns the kind of a body, which must be one of `kinds`, and not compressed. */
export function kindOfBody<T extends 'json' | 'xml'>(request: IncomingMessage, kinds: readonly T[]): T {
  const refusal = (title: string, hint: string) => new Refusal(415, 'UnsupportedMediaType', title, hint);
  const kind = kinds.find(each => new RegExp(`\\b${each}\\b`, 'i').test(headerOf(request, 'content-type')));
  if (kind === undefined)
    throw refusal(
      'the body has another media type',
      `send it as ${kinds.map(each => `application/${each}`).join(' or ')}`,
    );
  if (!['', 'identity'].includes(headerOf(request, 'content-encoding')))
    throw refusal('compressed bodies are not read', 'send it uncompressed');
  return kind;
}

/** Throws a refusal with `hint` that names the first field that is wrong. */
export function checked<T extends v.GenericSchema>(schema: T, value: unknown, hint: string): v.InferOutput<T> {
  const result = v.safeParse(schema, value);
  if (result.success) return result.output;
  const [issue] = result.issues;
  const field = v.getDotPath(issue)?.slice(0, 100) ?? 'the body';
  const reason = issue.input === undefined ? 'is missing' : issue.expected === 'never' ? 'is unknown' : 'is not valid';
  throw invalid(`${field} ${reason}`, hint);
}

/** Reads a short body in JSON. */
export async function readDefinition(request: IncomingMessage): Promise<unknown> {
  kindOfBody(request, ['json']);
  const body = await receiveBody(request, DEFINITION_BYTES_MAX);
  if (body === null) throw invalid(`the body is longer than ${DEFINITION_BYTES_MAX} bytes`, 'shorten it');
  try {
    return JSON.parse(fromUtf8(normaliseUtf8(body)) ?? '');
  } catch {
    throw invalid('the body is no JSON', 'send one JSON object in UTF-8');
  }
}
