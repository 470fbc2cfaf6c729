/** The recalls of a thing under one key, for rules that ask about it: they cannot list the index of recalls. */
import { entry } from '../../../../ledger/module/entry.ts';
import type { ModuleState } from '../../../../ledger/module/operation.ts';
import type { StateReader } from '../../../../ledger/state/overlay.ts';
import { bool, list, struct } from '../../../../ledger/types/codec.ts';
import { type Hash, hash, type MemberId, type Millis, memberId, timestamp } from '../../../../ledger/types/ids.ts';
import { isVoidedByRecorder } from '../error-declarations.ts';
import { attestations, vouchesFor } from '../record.ts';
import { segment } from '../state-keys.ts';

const STATEMENTS_MAX = 64;

interface Statement {
  readonly member: MemberId;
  readonly event: Hash;
  readonly time: Millis;
  /** Whether the event ends a recall. */
  readonly isEnd: boolean;
}

export const recallStatements = entry(
  list(struct<Statement>({ member: memberId, event: hash, time: timestamp, isEnd: bool }), STATEMENTS_MAX),
  (uri: string) => `supply/recallStatements/${segment(uri)}`,
);

/** If there are too many, the member with the most loses its first: nobody can crowd out the recall of another. */
export function addStatement(state: ModuleState, uri: string, added: Statement): void {
  const earlier = recallStatements.get(state, uri) ?? [];
  const all = [...earlier.filter(({ member, event }) => member !== added.member || event !== added.event), added];
  if (all.length > STATEMENTS_MAX) {
    const counts = all.map(one => all.filter(({ member }) => member === one.member).length);
    all.splice(counts.indexOf(Math.max(...counts)), 1);
  }
  recallStatements.set(state, all, uri);
}

const stillStates = (state: StateReader, { member, event }: Statement): boolean =>
  vouchesFor(state, member, event) ||
  (isVoidedByRecorder(state, event) && attestations.get(state, event, null, member) !== null);

/** The members that state that exactly this thing is recalled. */
export function membersRecalling(state: StateReader, uri: string): MemberId[] {
  const valid = (recallStatements.get(state, uri) ?? []).filter(statement => stillStates(state, statement));
  const stands = (recall: Statement): boolean =>
    !recall.isEnd && !valid.some(end => end.isEnd && end.member === recall.member && end.time > recall.time);
  return valid.filter(stands).map(({ member }) => member);
}
