/** `POST /events`: captures one event, and answers when it is recorded. It waits in the queue like any document. */
import { withTimeout } from '../../../client/rpc/timer.ts';
import { writeJson } from '../../../ledger/types/json.ts';
import type { SplitDocument } from '../rules/epcis/document.ts';
import { type Answer, invalid, Refusal } from './http/answer.ts';
import { cbvFormatOf } from './http/negotiation.ts';
import type { Operation } from './http/route.ts';
import { accept, type IntakePorts } from './intake.ts';
import type { Repository } from './queries/repository.ts';
import { standalone } from './queries/results.ts';
import { bareEventXml } from './xml/events.ts';

/** Shorter than most clients and proxies wait for an answer. */
const WAIT_MS = 25_000;

function checkSingle({ events }: SplitDocument): void {
  if (events.length !== 1) throw invalid(`the body has ${events.length} events`, 'send one, or use POST /capture');
}

export const createEvent = (intake: IntakePorts, repository: Repository): Operation => ({
  xml: true,
  async answer(call): Promise<Answer> {
    const cbvFormat = cbvFormatOf(call.request);
    const { captureID } = await accept(intake, call, 'rollback', checkSingle);
    const ended = await withTimeout(intake.jobs.ended(captureID), WAIT_MS);
    // The event stays in the queue, so this must not look like a failure.
    if (ended === null) return { status: 202, headers: { location: `/capture/${captureID}` } };
    const [error] = ended.job.errors;
    const [result] = ended.captured?.events ?? [];
    if (error?.type.includes('Implementation'))
      throw new Refusal(500, 'Implementation', error.title, error.detail ?? '');
    if (error !== undefined) throw invalid(error.title, error.detail ?? '');
    const path = `events/${encodeURIComponent(result!.eventID!)}`;
    const headers = { location: `/${path}` };
    if (result!.outcome === 'alreadyRecorded')
      throw new Refusal(409, 'ResourceAlreadyExists', 'this event is recorded already', `see /${path}`, headers);
    try {
      // The newest is the error declaration, if this was one.
      const { events } = await repository.events(path, new URLSearchParams());
      const event = standalone(events[0]!);
      return { status: 201, headers, text: call.wantsXml ? bareEventXml(event, cbvFormat) : writeJson(event) };
    } catch {
      // It is recorded, even if no node shows it now.
      return { status: 201, headers };
    }
  },
});
