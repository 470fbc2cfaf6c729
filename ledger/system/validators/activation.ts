/**
 * What comes into force for the next block. Only at the end of one, so that none has two values or versions of
 * anything.
 */

import type { BlockContext } from '../../module/module.ts';
import { CONFIG_VOTED, MODULES_INSTALLED, PROPOSALS_OUTDATED, READINESS_DECLARED } from '../../rules-version.ts';
import { Overlay } from '../../state/overlay.ts';
import { assert } from '../../types/assert.ts';
import type { NodeId } from '../../types/ids.ts';
import { type Change, changeTargets } from './change.ts';
import { activateModules, type ModuleChange } from './module-change.ts';
import { activateParameters } from './parameter-change.ts';
import { changedAt, endProposalsOn } from './proposal.ts';
import { type Awaited, areEnough, awaitedIn, isDue, putReadiness, READINESS_TARGET, readyKeys } from './readiness.ts';

/** Ends the proposals that were made while something else was in force, such as one to call off this change. */
function outdateProposals(context: BlockContext, change: Change): void {
  const targets = changeTargets(change);
  for (const target of targets) changedAt.set(context.state, context.height, target);
  endProposalsOn(context, targets);
}

/** No validator has tried an upgrade on what the running version has written in this block. */
function hasUntriedWrites({ state }: BlockContext, { isUnchecked }: Awaited, { name }: ModuleChange): boolean {
  assert(state instanceof Overlay, 'a block is executed on an overlay');
  return (
    !isUnchecked &&
    state
      .writes()
      .keys()
      .some(key => key.startsWith(`${name}/`))
  );
}

/** Returns the modules that can run from the next block on. One quorum has to be ready for all of them. */
function readyModules(context: BlockContext): ModuleChange[] {
  const { state, height, time, config } = context;
  const ready: ModuleChange[] = [];
  let readyForAll: readonly NodeId[] | null = null;
  for (const awaited of awaitedIn(state, config.engine, time)) {
    const { change } = awaited;
    if (change.type !== 'module' || !isDue(awaited, height)) continue;
    if (hasUntriedWrites(context, awaited, change)) {
      putReadiness(context, { ...awaited, since: height });
      continue;
    }
    const keys: NodeId[] = readyKeys(awaited).filter(key => readyForAll?.includes(key) ?? true);
    if (change.from > height + 1 || !areEnough(awaited, keys)) continue;
    ready.push(change);
    readyForAll = keys;
  }
  return ready;
}

function activateReadyModules(context: BlockContext): void {
  const { state, height } = context;
  const ready = readyModules(context);
  if (ready.length === 0) return;
  activateModules(state, height, ({ name }) => ready.some(each => each.name === name));
  changedAt.set(state, height, READINESS_TARGET);
  for (const change of ready) outdateProposals(context, change);
  putReadiness(context, null);
}

export function activateScheduled(context: BlockContext): void {
  const { state, height, rulesVersion } = context;
  const values = rulesVersion >= CONFIG_VOTED ? activateParameters(state, height) : [];
  if (rulesVersion >= PROPOSALS_OUTDATED && values.length > 0)
    outdateProposals(context, { type: 'parameters', values, from: 0 });
  if (rulesVersion >= READINESS_DECLARED) activateReadyModules(context);
  else if (rulesVersion >= MODULES_INSTALLED) activateModules(state, height, ({ from }) => from === height + 1);
}
