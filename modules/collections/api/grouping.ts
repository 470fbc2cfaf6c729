/**
 * Joins the questions of concurrent writes to one peer. A request takes far longer than answering it, and the versions
 * of one offer share a fetch and a sync.
 */

import type { Bytes } from '../../../ledger/types/bytes.ts';
import type { Millis } from '../../../ledger/types/ids.ts';
import { IDS_MAX, KEYS_MAX } from '../replication/messages.ts';
import { type Ask, type Asker, timeLimitOf } from './requests.ts';

/** The requests that may be open to a peer. Further questions wait for a group. */
const OPEN_MAX = 2;
/** A small write must not wait for many large ones. */
const GROUP_BYTES_MAX = 256 * 1024;

interface Waiting extends PromiseWithResolvers<readonly Bytes[]> {
  readonly effect: Ask;
  readonly deadline: Millis;
}

interface Line {
  readonly waiting: Waiting[];
  open: number;
}

const idsOf = ({ effect: { question } }: Waiting) => (question.type === 'offer' ? question.ids : []);
const keysOf = ({ effect: { question } }: Waiting) => (question.type === 'current' ? [question.key] : []);

function takeGroup(waiting: Waiting[]): Waiting[] {
  let ids = 0;
  let keys = 0;
  let bytes = 0;
  const end = waiting.findIndex((each, at) => {
    ids += idsOf(each).length;
    keys += keysOf(each).length;
    bytes += each.effect.bytes ?? 0;
    return at > 0 && (ids > IDS_MAX || keys > KEYS_MAX || bytes > GROUP_BYTES_MAX);
  });
  return waiting.splice(0, end < 0 ? waiting.length : end);
}

/** Returns the answer to each question of a group, which are all of one type. */
async function askTogether(ask: Asker, group: readonly Waiting[]): Promise<(readonly Bytes[])[]> {
  const { effect } = group[0]!;
  const { type, collection } = effect.question;
  if (group.length === 1) return [await ask(effect)];
  if (type === 'current') {
    const frames = await ask({ ...effect, question: { type: 'currents', collection, keys: group.flatMap(keysOf) } });
    return group.map((_, at) => frames.slice(at, at + 1));
  }
  const bytes = group.reduce((sum, each) => sum + (each.effect.bytes ?? 0), 0);
  const frames = await ask({ ...effect, bytes, question: { type: 'offer', collection, ids: group.flatMap(idsOf) } });
  return group.map(() => frames);
}

/** `knowsCurrents` tells whether all nodes answer that question. */
export function withGroups(ask: Asker, knowsCurrents: () => boolean): Asker {
  const lines = new Map<string, Line>();

  async function serve(name: string, line: Line): Promise<void> {
    line.open++;
    while (line.waiting.length > 0) {
      const group = takeGroup(line.waiting);
      const answers = askTogether(ask, group);
      for (const [at, { resolve }] of group.entries()) resolve(answers.then(all => all[at]!));
      await answers.catch(() => {});
      // Otherwise those for a silent peer would pile up.
      while (line.waiting[0] !== undefined && line.waiting[0].deadline < performance.now())
        line.waiting.shift()!.resolve([]);
    }
    if (--line.open === 0) lines.delete(name);
  }

  return effect => {
    const { type, collection } = effect.question;
    if (effect.isRepair || !(type === 'offer' || (type === 'current' && knowsCurrents()))) return ask(effect);
    const name = `${type} ${effect.peer} ${collection}`;
    const line = lines.getOrInsertComputed(name, () => ({ waiting: [], open: 0 }));
    const deadline = performance.now() + timeLimitOf(effect);
    const waiting = { effect, deadline, ...Promise.withResolvers<readonly Bytes[]>() };
    line.waiting.push(waiting);
    if (line.open < OPEN_MAX) void serve(name, line);
    return waiting.promise;
  };
}
