/** Receives a document, checks it, and puts it into the queue in the form in which it is captured. */

import { faultOf } from '../../../cli/module.ts';
import { normaliseUtf8 } from '../../../client/text/decode-text.ts';
import { type Bytes, utf8 } from '../../../ledger/types/bytes.ts';
import { FaultError } from '../../../ledger/types/errors.ts';
import { parseJson, writeJson } from '../../../ledger/types/json.ts';
import { receiveBody } from '../../../server/http/request-body.ts';
import type { Conceal } from '../capture/disclosures.ts';
import { convertXml } from '../capture/documents/epcis-xml.ts';
import { inlineContexts, type LocalContexts } from '../capture/documents/local-contexts.ts';
import { decodeXml } from '../capture/documents/xml.ts';
import { type SplitDocument, splitDocument } from '../client/epcis-document.ts';
import type { ErrorBehaviour } from './accepted-documents.ts';
import type { CaptureJobs } from './capture-jobs.ts';
import {
  BODY_BYTES_MAX,
  checkConverted,
  checkEvents,
  checkJson,
  checkXml,
  LIMIT_EXCEEDED,
  tooLong,
} from './document-limits.ts';
import { invalid, Refusal, unavailable } from './http/answer.ts';
import { kindOfBody } from './http/body.ts';
import { headerOf } from './http/negotiation.ts';
import type { Call } from './http/route.ts';
import type { CaptureJob } from './job-records.ts';

/** A notice stays in memory while its document waits, and can list millions of names. */
const NOTICE_LENGTH_MAX = 1_000;

export interface IntakePorts {
  readonly jobs: CaptureJobs;
  /** Null: everything is captured as it is. */
  readonly conceal: Conceal | null;
  readonly contexts?: LocalContexts;
}

/** Throws if a document is not what the request may have. */
type Check = (document: SplitDocument) => void;

/** A document in JSON, and what was left out of it. */
interface JsonDocument {
  readonly document: Bytes;
  readonly notices: readonly string[];
}

/** Copies the text, because a part of a string keeps the whole document in memory. */
const shortened = (notice: string): string =>
  Buffer.from(notice.length > NOTICE_LENGTH_MAX ? `${notice.slice(0, NOTICE_LENGTH_MAX)}…` : notice).toString();

/** Converts XML. Throws BAD_XML, NOT_EPCIS or CAPTURE_LIMIT_EXCEEDED. */
function fromXml(body: Bytes, charset: string | undefined): JsonDocument {
  checkXml(decodeXml(body, charset));
  const { document, notices } = convertXml(body, charset, true);
  checkConverted(document);
  return { document: utf8(writeJson(document)), notices: notices.map(shortened) };
}

/** Writes the terms of local contexts into a document. What is no JSON stays as it is, for the check to refuse. */
function fromJson(body: Bytes, contexts: LocalContexts = new Map()): Bytes {
  const text = normaliseUtf8(body);
  if (contexts.size === 0) return text;
  checkJson([text]);
  const json = parseJson(text, text.length);
  if (!json.ok) return text;
  const inlined = inlineContexts(json.value, contexts);
  checkConverted(inlined);
  return utf8(writeJson(inlined));
}

/**
 * Returns about how many bytes a document has when it is stored. Throws NOT_EPCIS or CAPTURE_LIMIT_EXCEEDED. What is
 * parsed must not outlive this function: that of all requests would be in memory while they wait for the disk.
 */
function checkDocument(document: Bytes, willBeConcealed: boolean, check: Check): number {
  checkJson([document]);
  const split = splitDocument(document);
  if (!split.ok)
    throw new FaultError({
      code: 'NOT_EPCIS',
      message: 'this is not an EPCIS 2.0 document',
      hint: split.error.concerns,
    });
  checkEvents(split.value);
  check(split.value);
  if (!willBeConcealed) return document.length;
  // A concealed document consists of the events with all that they have inherited.
  const events = split.value.events.map(({ json }) => json);
  checkJson(events);
  return events.reduce((sum, { length }) => sum + length, 0);
}

export async function accept(
  { jobs, conceal, contexts }: IntakePorts,
  { request, scheduler }: Call,
  behaviour: ErrorBehaviour,
  check: Check,
): Promise<CaptureJob> {
  // The sender would not learn that its document waits for hours.
  if (jobs.overBudget !== null) throw unavailable(`OVER_BUDGET: ${jobs.overBudget.message}`, 'send it again then');
  const isXml = kindOfBody(request, ['xml', 'json']) === 'xml';
  const charset = /\bcharset="?([\w-]+)/i.exec(headerOf(request, 'content-type'))?.[1];
  using reserved = new DisposableStack();
  function reserve(bytes: number): void {
    if (!jobs.reserve(bytes)) throw unavailable('too many documents wait to be captured', 'send it again later');
    reserved.defer(() => jobs.release(bytes));
  }
  try {
    const body = await receiveBody(request, BODY_BYTES_MAX, reserve);
    if (body === null) throw tooLong();
    // Parsing takes turns with other work. Otherwise many senders would leave no time to record their documents.
    const { document, converted, bytes } = await scheduler.runStep('call', () => {
      const converted = isXml ? fromXml(body, charset) : null;
      const document = converted?.document ?? fromJson(body, contexts);
      return { document, converted, bytes: checkDocument(document, conceal !== null, check) };
    });
    if (bytes > body.length) reserve(bytes - body.length);
    const concealed = conceal === null ? { document, notices: [] } : await conceal(document);
    const notices = [...(converted?.notices ?? []), ...concealed.notices.map(shortened)];
    return await jobs.add(concealed.document, notices, behaviour);
  } catch (error) {
    if (!(error instanceof FaultError)) throw error;
    const { code, message, hint } = faultOf(error);
    throw code === LIMIT_EXCEEDED ? new Refusal(413, 'CaptureLimitExceeded', message, hint) : invalid(message, hint);
  }
}
