/** When a subscription reports, and from which time on. */
import { Cron } from 'croner';
import * as v from 'valibot';
import type { Millis } from '../../../../ledger/types/ids.ts';
import { Refusal } from '../http/answer.ts';
import { checked } from '../http/body.ts';
import type { Target } from './webhook.ts';

/** The fields of a schedule, in the order of a cron pattern, with their ranges. */
const RANGES = {
  second: [0, 59],
  minute: [0, 59],
  hour: [0, 23],
  dayOfMonth: [1, 31],
  month: [1, 12],
  dayOfWeek: [1, 7],
} as const;
type Unit = keyof typeof RANGES;
const UNITS = Object.keys(RANGES) as readonly Unit[];
export type Schedule = Readonly<Partial<Record<Unit, string>>>;

export interface Controls {
  /** Null: events are reported as they come. */
  readonly schedule: Schedule | null;
  readonly reportIfEmpty: boolean;
  readonly initialRecordTime: string | null;
}

export const badControls = (title: string, hint: string): Refusal =>
  new Refusal(400, 'SubscriptionControls', title, hint);

/** Times of day below the smallest given unit are 0, so that `{hour: 1, minute: 5}` is once a day. */
function patternOf(schedule: Schedule): string {
  const smallest = Math.min(
    UNITS.findIndex(unit => unit in schedule),
    UNITS.indexOf('dayOfMonth'),
  );
  return UNITS.map((unit, i) => schedule[unit]?.replace(/[[\]]/g, '') ?? (i < smallest ? '0' : '*')).join(' ');
}

/** The first time of a schedule after `time`, in UTC; null if there is none. */
export const nextRun = (schedule: Schedule, time: Millis): Millis | null =>
  new Cron(patternOf(schedule), { utcOffset: 0, domAndDow: true }).nextRun(new Date(time))?.getTime() ?? null;

function checkSchedule(schedule: Schedule): void {
  for (const [unit, text] of Object.entries(schedule)) {
    const [min, max] = RANGES[unit as Unit];
    for (const element of text.split(',')) {
      const [, single, low = single, high = single] = /^(?:(\d\d?)|\[(\d\d?)-(\d\d?)\])$/.exec(element) ?? [];
      if (!(min <= Number(low) && Number(low) <= Number(high) && Number(high) <= max))
        throw badControls(`${unit} is not valid`, `write numbers from ${min} to ${max}, or ranges, like 1,[3-5]`);
    }
  }
  if (nextRun(schedule, Date.now()) === null)
    throw badControls('no day fits the schedule', 'check dayOfMonth and month');
}

const field = v.optional(v.pipe(v.union([v.string(), v.number()]), v.transform(String)));
const CONTROLS = {
  stream: v.optional(v.boolean()),
  schedule: v.optional(v.strictObject(Object.fromEntries(UNITS.map(unit => [unit, field])))),
  reportIfEmpty: v.optional(v.boolean(), false),
  initialRecordTime: v.optional(
    v.pipe(
      v.string(),
      v.isoTimestamp(),
      v.check(text => !Number.isNaN(Date.parse(text))),
    ),
  ),
};
const controlsObject = v.strictObject(CONTROLS);

function controlsOf(given: v.InferOutput<typeof controlsObject>): Controls {
  const { stream = false, reportIfEmpty, initialRecordTime = null } = given;
  const schedule = Object.keys(given.schedule ?? {}).length > 0 ? (given.schedule as Schedule) : null;
  if (stream === (schedule !== null))
    throw badControls(
      'a subscription needs either stream or a schedule',
      'set stream to true, or times such as hour and minute',
    );
  if (schedule !== null) checkSchedule(schedule);
  return { schedule, reportIfEmpty, initialRecordTime };
}

/** Reads the parameters of a WebSocket. */
export function controlsInUrl(params: URLSearchParams): Controls {
  const isUnit = ([name]: readonly string[]): boolean => UNITS.includes(name as Unit);
  const flags: Readonly<Record<string, boolean>> = { true: true, false: false };
  const others = [...params].filter(entry => !isUnit(entry)).map(([name, text]) => [name, flags[text] ?? text]);
  const given = { ...Object.fromEntries(others), schedule: Object.fromEntries([...params].filter(isUnit)) };
  const hint =
    'add ?stream=true or a schedule such as ?hour=1&minute=5, and maybe initialRecordTime=2026-06-01T00:00:00Z';
  return controlsOf(checked(controlsObject, given, hint));
}

const token = v.optional(v.pipe(v.string(), v.nonEmpty()));
const webhookObject = v.strictObject({
  ...CONTROLS,
  '@context': v.optional(v.unknown()),
  dest: v.pipe(
    v.string(),
    v.check(text => /^https?:$/.test(URL.parse(text)?.protocol ?? '')),
  ),
  signatureToken: token,
  // The standard's schema demands the token under this name.
  secret: token,
});

export function parseWebhook(body: unknown): { readonly target: Target; readonly controls: Controls } {
  const hint = 'send {"dest": "https://erp.example/events", "signatureToken": "a secret", "stream": true}';
  const { dest, secret = null, signatureToken = secret, ...given } = checked(webhookObject, body, hint);
  return { target: { dest, signatureToken }, controls: controlsOf(given) };
}
