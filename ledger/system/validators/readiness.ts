/** The changes that have passed their vote, and wait until enough validators have declared that they are ready. */

import { entry } from '../../module/entry.ts';
import type { ModuleVersion } from '../../module/installed.ts';
import type { ChainConfig, Context } from '../../module/operation.ts';
import type { StateReader } from '../../state/overlay.ts';
import { compareText } from '../../types/bytes.ts';
import { CERTIFICATE_RULES, quorumForEngine } from '../../types/certificate.ts';
import { ascending, bool, type Codec, list, option, struct, text } from '../../types/codec.ts';
import {
  type Height,
  hash,
  height,
  type Millis,
  type NodeId,
  publicKey,
  type TransactionId,
  timestamp,
} from '../../types/ids.ts';
import { totalPower, VALIDATORS_MAX } from '../../types/validator.ts';
import { activeSet, findValidator, powerOf, type RegisteredValidator } from './active-set.ts';
import { type Change, changeConcerns } from './change.ts';
import { scheduledModules } from './module-change.ts';
import { changedAt, findOpenProposal } from './proposal.ts';
import { tallyOf } from './tally.ts';

/** Besides those of modules, which their schedule bounds. Each declaration reads and writes them all. */
export const AWAITED_MAX = 16;
const RECORDS_MAX = 128;

/** So many blocks before the height of a module, declarations begin to count. They need some to be recorded. */
const LEAD_BLOCKS = 5;

/** Under `validators/changed/`: the last block that made an awaited change. */
export const READINESS_TARGET = 'network/readiness';

export const subjectText: Codec<string> = text(100);

interface Declaration {
  readonly key: NodeId;
  /** The last block that the validator has taken into account. */
  readonly height: Height;
}

export interface Readiness {
  /** The id of the proposal, or the name of a module, a space and its hash. */
  readonly subject: string;
  /** Null for a module that was scheduled under earlier rules. */
  readonly proposal: TransactionId | null;
  /** See `validators.proposeUnchecked`. */
  readonly isUnchecked: boolean;
  /** A declaration for an earlier block does not count. */
  readonly since: Height;
  /** When the round of these declarations began. */
  readonly roundAt: Millis;
  readonly declarations: readonly Declaration[];
}

export const readiness = entry(
  list(
    struct<Readiness>({
      subject: subjectText,
      proposal: option(hash),
      isUnchecked: bool,
      since: height,
      roundAt: timestamp,
      declarations: ascending(struct<Declaration>({ key: publicKey, height }), VALIDATORS_MAX, (a, b) =>
        compareText(a.key, b.key),
      ),
    }),
    RECORDS_MAX,
  ),
  () => 'validators/readiness',
);

/** Who has to be ready for a change. */
export interface Need {
  readonly validators: readonly RegisteredValidator[];
  /** Of their power. */
  readonly needed: number;
}

export interface Awaited extends Readiness, Need {
  readonly change: Change;
}

/** It is total, unlike `validatorsAfter`: a change may have become impossible while it waited. */
function validatorsWith(set: readonly RegisteredValidator[], change: Change): readonly RegisteredValidator[] {
  if (!('key' in change)) return set;
  const changed = findValidator(set, change.key);
  const others = set.filter(validator => validator !== changed);
  if (change.type === 'add') return [...others, change];
  if (changed === null || change.type === 'remove') return others;
  return [
    ...others,
    change.type === 'power' ? { ...changed, power: change.power } : { ...changed, key: change.newKey },
  ];
}

/** Returns null for a change with which every validator can continue as it is. */
export function needOf(state: StateReader, engine: string, change: Change, isUnchecked: boolean): Need | null {
  if (change.type === 'administrator' || change.type === 'ether' || change.type === 'parameters') return null;
  const set = activeSet.get(state)!.validators;
  // With proof of work, one validator can make blocks.
  if ('key' in change && !CERTIFICATE_RULES.has(engine)) return null;
  if (change.type === 'remove' && findValidator(set, change.key) === null) return null;
  const validators = isUnchecked ? set : validatorsWith(set, change);
  const engines = change.type === 'engine' ? [engine, change.engine] : [engine];
  return { validators, needed: Math.max(...engines.map(each => quorumForEngine(each)(totalPower(validators)))) };
}

export const subjectOf = (proposal: TransactionId, change: Change): string =>
  change.type === 'module' ? changeConcerns(change) : proposal;

/** Returns the changes that wait: open proposals that have their votes, and then the scheduled modules. */
export function awaitedIn(state: StateReader, engine: string, time: Millis): Awaited[] {
  const records = readiness.get(state) ?? [];
  const awaited = (record: Readiness, change: Change, from: Height = 0): Awaited => ({
    ...record,
    ...(needOf(state, engine, change, record.isUnchecked) ?? {
      validators: activeSet.get(state)!.validators,
      needed: 1,
    }),
    change,
    since: Math.max(record.since, changedAt.get(state, READINESS_TARGET) ?? 0, from - LEAD_BLOCKS),
  });
  const passed = records.flatMap(record => {
    const open = record.subject === record.proposal ? findOpenProposal(state, record.proposal, time) : null;
    if (open === null) return [];
    const { inFavour, needed } = tallyOf(state, engine, open.change, open.votes);
    return inFavour < needed ? [] : awaited(record, open.change);
  });
  const ofModule = (version: ModuleVersion): Awaited => {
    const change = { type: 'module', ...version } as const;
    const subject = changeConcerns(change);
    const record = records.find(each => each.subject === subject);
    return awaited(record ?? { ...UNDECLARED, subject, proposal: null, isUnchecked: false }, change, version.from);
  };
  return [...passed, ...(scheduledModules.get(state) ?? []).map(ofModule)];
}

export const UNDECLARED: Pick<Readiness, 'since' | 'roundAt' | 'declarations'> = {
  since: 0,
  roundAt: 0,
  declarations: [],
};

/** Stores the record, and drops those of changes that wait no longer. */
export function putReadiness(
  { state, config, time }: Pick<Context, 'state' | 'config' | 'time'>,
  record: Readiness | null,
): void {
  const subjects = new Set(awaitedIn(state, config.engine, time).map(({ subject }) => subject));
  const others = (readiness.get(state) ?? []).filter(each => each.subject !== record?.subject);
  const kept = others.filter(({ subject }) => subjects.has(subject));
  if (record !== null) {
    const { subject, proposal, isUnchecked, since, roundAt, declarations } = record;
    kept.push({ subject, proposal, isUnchecked, since, roundAt, declarations });
  }
  readiness.set(state, kept.length === 0 ? null : kept);
}

/** Whether a declaration can count that has taken the blocks up to `height` into account. */
export const isDue = ({ change }: Awaited, height: Height): boolean =>
  change.type !== 'module' || height >= change.from - LEAD_BLOCKS;

/** The validators whose declarations count. */
export const readyKeys = ({ declarations, since }: Awaited): NodeId[] =>
  declarations.filter(({ height }) => height >= since).map(({ key }) => key);

export const areEnough = ({ validators, needed }: Need, keys: readonly NodeId[]): boolean =>
  powerOf(validators, ({ key }) => keys.includes(key)) >= needed;

/** Whether enough validators have declared in this round, although some may have to repeat it for a later block. */
export const isImminent = (awaited: Awaited): boolean =>
  areEnough(
    awaited,
    awaited.declarations.map(({ key }) => key),
  );

/** Whether a validator that is ready has anything to declare. So nothing is recorded while a change only waits. */
export function lacksDeclaration(awaited: Awaited, key: NodeId, height: Height): boolean {
  if (!isDue(awaited, height) || findValidator(awaited.validators, key) === null) return false;
  const declared = awaited.declarations.find(each => each.key === key);
  return declared === undefined || (declared.height < awaited.since && height >= awaited.since && isImminent(awaited));
}

/**
 * A validator can fail after its declaration, so only those of one round count together. A round has to outlast a few
 * blocks, and under `pow` the deepest finality twice: validators answer only what is final.
 */
export function roundMsOf({ engine, consensus }: ChainConfig): Millis {
  const blocks = CERTIFICATE_RULES.has(engine) ? 4 : 64;
  return 30_000 + blocks * Math.max(consensus.blockIntervalMinMs, consensus.viewTimeoutMs);
}
