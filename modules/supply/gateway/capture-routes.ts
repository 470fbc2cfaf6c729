/** The resources `/capture` and `/capture/ID`. */
import type { ErrorBehaviour } from './accepted-documents.ts';
import { checkRollback } from './document-limits.ts';
import { invalid, jsonAnswer, notFound } from './http/answer.ts';
import { headerOf } from './http/negotiation.ts';
import type { Pages } from './http/pages.ts';
import { type Call, existing, type Route } from './http/route.ts';
import { accept, type IntakePorts } from './intake.ts';
import type { CaptureJob } from './job-records.ts';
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
      path: '/capture/:id',
      discover: existing(jobOf),
      GET: {
        xml: true,
        answer: call => (call.wantsXml ? { status: 200, text: jobXml(jobOf(call)) } : jsonAnswer(jobOf(call))),
      },
    },
  ];
}
