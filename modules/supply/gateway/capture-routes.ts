/** The operations that capture: `/capture`, `/capture/ID` and `POST /events`. */
import { withTimeout } from '../../../client/rpc/timer.ts';
import { writeJson } from '../../../ledger/types/json.ts';
import type { SplitDocument } from '../client/epcis-document.ts';
import type { ErrorBehaviour } from './accepted-documents.ts';
import { checkRollback } from './document-limits.ts';
import { type Answer, invalid, jsonAnswer, notFound, Refusal } from './http/answer.ts';
import { cbvFormatOf, headerOf } from './http/negotiation.ts';
import type { Pages } from './http/pages.ts';
import { type Call, existing, type Operation, type Route } from './http/route.ts';
import { accept, type IntakePorts } from './intake.ts';
import type { CaptureJob, EndedJob } from './job-records.ts';
import type { Repository } from './queries/repository.ts';
import { standalone } from './queries/results.ts';
import { bareEventXml } from './xml/events.ts';
import { jobXml } from './xml/resources.ts';

const JOBS_PER_PAGE_DEFAULT = 1_000;

function behaviourOf({ request }: Call): ErrorBehaviour {
  const behaviour = headerOf(request, 'gs1-capture-error-behaviour').toLowerCase() || 'proceed';
  if (behaviour === 'proceed' || behaviour === 'rollback') return behaviour;
  throw invalid('GS1-Capture-Error-Behaviour is not valid', 'send proceed or rollback');
}

export function captureRoutes(intake: IntakePorts, pages: Pages): readonly Route[] {
  function jobOf({ ids: [id] }: Call): CaptureJob {
    const job = intake.jobs.get(id!);
    if (job === null) throw notFound('this capture job is not known any more', 'send its document again if in doubt');
    return job;
  }

  return [
    {
      path: '/capture',
      discover: () => ({ 'gs1-capture-error-behaviour': 'all' }),
      GET: {
        answer(call) {
          const order = { isDescending: true, perPageDefault: JOBS_PER_PAGE_DEFAULT };
          return jsonAnswer(...pages.of(call, intake.jobs.list(), job => job.createdAt, order));
        },
      },
      POST: {
        isBodiless: true,
        async answer(call) {
          const behaviour = behaviourOf(call);
          const job = await accept(intake, call, behaviour, behaviour === 'rollback' ? checkRollback : () => {});
          const headers = { location: `/capture/${job.captureID}`, 'gs1-capture-error-behaviour': behaviour };
          return { status: 202, headers };
        },
      },
    },
    {
      path: '/capture/{id}',
      discover: existing(jobOf),
      GET: {
        xml: true,
        answer: call => (call.wantsXml ? { text: jobXml(jobOf(call)) } : jsonAnswer(jobOf(call))),
      },
    },
  ];
}

/** Shorter than most clients and proxies wait for an answer. */
const WAIT_MS = 25_000;
const BUDGET_CHECK_MS = 500;

/** Returns null if the job does not end in time, or waits for the budget. */
async function endOf({ jobs }: IntakePorts, captureID: string): Promise<EndedJob | null> {
  const ending = jobs.ended(captureID);
  for (let waitedMs = 0; waitedMs < WAIT_MS; waitedMs += BUDGET_CHECK_MS) {
    const ended = await withTimeout(ending, BUDGET_CHECK_MS);
    if (ended !== null || jobs.overBudget !== null) return ended;
  }
  return null;
}

function checkSingle({ events }: SplitDocument): void {
  if (events.length !== 1) throw invalid(`the body has ${events.length} events`, 'send one, or use POST /capture');
}

/** Captures one event, and answers when it is recorded. It waits in the queue like any document. */
export const createEvent = (intake: IntakePorts, repository: Repository): Operation => ({
  xml: true,
  async answer(call): Promise<Answer> {
    const cbvFormat = cbvFormatOf(call.request);
    const { captureID } = await accept(intake, call, 'rollback', checkSingle);
    const ended = await endOf(intake, captureID);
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
